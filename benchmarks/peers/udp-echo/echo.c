// Sends each UDP packet back: the least that answering a ping can cost. Prints its address, and ends when its standard input does.
#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

static void *end_with_input(void *unused)
{
  while (getchar() != EOF) {
  }
  exit(0);
  return unused;
}

int main(void)
{
  struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
  socklen_t size = sizeof address;
  pthread_t input;
  int udp = socket(AF_INET, SOCK_DGRAM, 0);
  if (bind(udp, (struct sockaddr *)&address, size) || getsockname(udp, (struct sockaddr *)&address, &size)
      || pthread_create(&input, NULL, end_with_input, NULL)) {
    perror("udp-echo");
    return 1;
  }

  printf("127.0.0.1:%d\n", ntohs(address.sin_port));
  fflush(stdout);
  for (;;) {
    char packet[2048];
    ssize_t length = recvfrom(udp, packet, sizeof packet, 0, (struct sockaddr *)&address, &size);
    if (length >= 0) {
      sendto(udp, packet, length, 0, (struct sockaddr *)&address, size);
    }
  }
}
