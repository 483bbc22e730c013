version: "3.8"
services:
  web:
    image: registry.example.com/shop:1
    hostname: "web-{{.Task.ID}}"
    ports:
      - "80:8080"
    environment:
      GOSSIP_KEY: ${GOSSIP_KEY:?}
      Gossip__Registry: /data/gossip
      Gossip__DistributedCache__SaveTime: 40s
      Gossip__AdvertiseEndPoint: "web-{{.Task.ID}}"
    volumes:
      - data:/data
    healthcheck:
      test:
        - CMD
        - bash
        - -c
        - exec 3<>/dev/tcp/127.0.0.1/8080 && printf 'GET /health HTTP/1.0\r\n\r\n' >&3 && grep -q '^HTTP/1.1 200' <&3
      interval: 2s
      retries: 43200
    stop_grace_period: 40s
    deploy:
      replicas: 3
      update_config: { order: start-first, parallelism: 1, failure_action: rollback }
      rollback_config: { order: start-first, parallelism: 1 }
volumes:
  data:
    driver_opts: { type: nfs, o: "addr=nfs.example.com,nfsvers=4,lookupcache=none,acdirmin=0,acdirmax=0", device: ":/shop" }
