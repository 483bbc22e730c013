# Three instances behind nginx, at http://localhost:8080.
services:
  web:
    image: gossip-web-app
    restart: unless-stopped
    deploy:
      replicas: 3
    environment:
      GOSSIP_KEY: ${GOSSIP_KEY:?Put the key into the file .env, and keep it for every deployment}
      # The instances find each other here. An update stops all of them together, and this folder keeps the sessions and logins meanwhile.
      Gossip__Registry: /data/gossip
      Gossip__DistributedCache__SaveTime: 40s # as stop_grace_period
    volumes:
      - data:/data
    stop_grace_period: 40s # longer than the host's ShutdownTimeout of 30 s
    depends_on:
      volume-owner:
        condition: service_completed_successfully

  # A new volume belongs to root. This gives it to the user of the .NET images.
  volume-owner:
    image: busybox:stable
    command: [chown, "1654:1654", /data]
    volumes:
      - data:/data

  balancer:
    image: nginx:stable-alpine
    restart: unless-stopped
    ports:
      - "8080:80"
    volumes:
      - ./nginx.conf:/etc/nginx/conf.d/default.conf:ro
      - dns:/dns:ro
    depends_on:
      resolver:
        condition: service_completed_successfully

  # Docker and Podman have their DNS at different addresses. This tells nginx which one it is.
  resolver:
    image: busybox:stable
    command:
      - sh
      - -c
      - sed -n 's/^nameserver \([0-9]*\.[0-9.]*\).*/resolver \1 valid=1s ipv6=off;/p' /etc/resolv.conf | head -n 1 > /dns/resolver.conf
    volumes:
      - dns:/dns

volumes:
  data:
  dns:
