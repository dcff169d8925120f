# The tests' application: each board is a shop. shop-image.ts makes the image from the scripts in this folder.
name: shop

x-on-each-board: &on-each-board
  image: shop:1
  restart: unless-stopped
  deploy: { mode: global }
  environment:
    BOARD: "{{.Node.Hostname}}"
    VERSION: ${VERSION:-1}

services:
  till:
    <<: *on-each-board
    command: [sh, -c, "trap exit TERM; busybox httpd -f -p 8080 -h /www & wait"]
    ports: ["8080:8080"]
    volumes: [receipts:/receipts]
    depends_on:
      db: { condition: service_healthy }
      sensor: { condition: service_started }

  db:
    <<: *on-each-board
    command: [sh, /db.sh]
    stop_signal: SIGINT
    volumes: [data:/data]
    healthcheck:
      test: [CMD, psql, --host=127.0.0.1, --command=SELECT]
      interval: 30s
      start_period: 2m
      start_interval: 1s

  sensor:
    <<: *on-each-board
    command: [sh, /sensor.sh]

volumes:
  data:
  receipts:
