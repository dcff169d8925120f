# A valid project with many kinds of settings, for compose-files.test.ts to damage.
name: home
include: [{ path: more.yaml, env_file: .env }]
x-usual: &usual
  restart: unless-stopped
services:
  web:
    <<: *usual
    image: web:${TAG:-latest}
    command: sh -c 'echo "$$HOME"'
    user: "1000:1000"
    env_file: [.env, { path: none.env, required: false }]
    environment: [A=$WORD, B]
    ports: ["127.0.0.1:8080-8081:80-81/tcp", { target: 53, published: 53, protocol: udp }]
    expose: [9000]
    volumes: ["./site:/site:ro", { type: tmpfs, target: /tmp, tmpfs: { size: 1m } }]
    labels:
      traefik.http.routers.web.rule: Host(`web.example`) && PathPrefix(`/a`)
      traefik.http.services.web.loadbalancer.server.port: 80
    depends_on: { db: { condition: service_healthy } }
    networks: { back: { aliases: [www] } }
    extra_hosts: ["nas:192.0.2.1"]
    secrets: [key]
    configs: [{ source: page, target: /page, mode: 0440 }]
    deploy:
      resources: { limits: { cpus: "0.5", memory: 64M } }
      placement: { constraints: [node.hostname == b1] }
  db:
    extends: { file: more.yaml, service: base }
    volumes: [data:/data]
    devices: [/dev/ttyUSB0:/dev/ttyUSB0]
    healthcheck: { test: [CMD, "true"], interval: 1m30s, retries: 3 }
    sysctls: { net.core.somaxconn: 1024 }
    security_opt: ["no-new-privileges:true"]
    stop_grace_period: 5s
    shm_size: 64m
    dns: 192.0.2.53
  side: { image: side, network_mode: "service:db", volumes_from: [db] }
networks: { back: { internal: true } }
volumes: { data: { name: data } }
secrets: { key: { environment: TAG } }
configs: { page: { file: site/index.html } }
