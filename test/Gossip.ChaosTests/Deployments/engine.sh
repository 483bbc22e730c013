#!/bin/bash
# Runs Podman until the standard input ends. Call it as the first process of new namespaces for network, mounts, processes and cgroups.
#   engine.sh FOLDER APPLICATION DOTNET
# It pulls nothing. The images of the template's compose.yaml are made from this machine's programs.
set -euo pipefail
folder=$1 application=$2 dotnet=$3

# Podman must see none of this machine's containers, settings or name servers, and must leave nothing behind.
isolate() {
  local path kind options
  while read -r _ path kind options _; do
    if [[ $kind == cgroup || $kind == cgroup2 ]]; then
      umount "$path"
      mount -t "$kind" -o "$options" "$kind" "$path"
    fi
  done <<<"$(cat /proc/mounts)"

  for path in /etc/containers /run /var/lib /var/cache /var/tmp /dev/shm; do
    mkdir -p "$folder/machine$path"
    mount --bind "$folder/machine$path" "$path"
  done

  ip link set lo up
  echo 'nameserver 127.0.0.1' >"$folder/resolv.conf"
  mount --bind "$folder/resolv.conf" /etc/resolv.conf
}

configure() {
  local files processes
  files=$(ulimit -Hn)
  processes=$(ulimit -Hu | sed s/unlimited/-1/)
  echo '{ "default": [{ "type": "insecureAcceptAnything" }] }' >/etc/containers/policy.json
  cat >/etc/containers/storage.conf <<END
[storage]
driver = "overlay"
runroot = "/run/containers"
graphroot = "/var/lib/containers"
END
  cat >/etc/containers/containers.conf <<END
[containers]
log_driver = "k8s-file"
default_ulimits = ["nofile=$files:$files", "nproc=$processes:$processes"]
[network]
network_backend = "netavark"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
END
}

# begin_image FILE...: goes to a new root with a shell, the user of the .NET images, and these programs with their libraries.
begin_image() {
  local file tool
  mkdir "$folder/image"
  cd "$folder/image"
  mkdir -p bin etc tmp
  chmod 1777 tmp
  cp "$(command -v busybox)" bin
  for tool in sh chown head sed; do ln -s busybox "bin/$tool"; done
  printf 'root:x:0:0::/root:/bin/sh\napp:x:1654:1654::/home/app:/bin/sh\n' >etc/passwd
  printf 'root:x:0:\napp:x:1654:\n' >etc/group
  for file in "$@" $(ldd "$@" 2>/dev/null | grep -oP '\s\K/(usr/)?lib\S+(?= \()' | sort -u); do
    cp --dereference --parents "$file" .
  done
}

# end_image NAME INSTRUCTION...
end_image() {
  local name=$1
  shift
  tar -c . | podman import --quiet --change 'ENV PATH=/bin' "${@/#/--change=}" - "docker.io/library/$name"
  cd "$folder"
  rm -r image
}

make_images() {
  begin_image
  end_image busybox:stable

  begin_image /usr/sbin/nginx
  mkdir -p etc/nginx/conf.d var/lib/nginx var/log/nginx run
  echo 'user app; daemon off; error_log stderr; events {} http { access_log off; include conf.d/*.conf; }' >etc/nginx/nginx.conf
  end_image nginx:stable-alpine 'CMD ["/usr/sbin/nginx"]' 'STOPSIGNAL SIGQUIT'

  begin_image "$dotnet/dotnet" "$dotnet"/shared/Microsoft.NETCore.App/*/*.so /usr/lib/*/libssl.so.3
  cp --recursive --parents "$dotnet/host" "$dotnet/shared" .
  cp --recursive --dereference "$application" app
  chmod -R a+rX app
  install -d -o 1654 -g 1654 home/app
  end_image gossip-web-app 'USER 1654' 'WORKDIR /app' 'ENV ASPNETCORE_HTTP_PORTS=8080' 'ENV DOTNET_RUNNING_IN_CONTAINER=true' \
    'ENV DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=true' "ENTRYPOINT [\"$dotnet/dotnet\",\"/app/Site.dll\"]"
}

# Control groups outlast their namespace. Only empty ones can be removed.
clean_up() {
  podman rm --all --force --time 0 >/dev/null || true
  kill "$service" || true
  wait
  find /sys/fs/cgroup -depth -type d -path '*/libpod_parent*' -exec rmdir {} + 2>/dev/null || true
}

# Otherwise, this would change the machine itself.
if [[ $$ != 1 ]]; then
  echo 'engine.sh must be the first process of its own namespaces.' >&2
  exit 2
fi

umask 022
isolate
configure
make_images
podman system service --time 0 "unix://$folder/engine.sock" &
service=$!
trap clean_up EXIT
until [[ -e $folder/engine.sock ]]; do sleep 0.1; done
echo ready
read -r _ || true
