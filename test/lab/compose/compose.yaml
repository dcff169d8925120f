name: home

x-usual: &usual
  restart: unless-stopped

services:
  mqtt_broker:
    <<: *usual
    image: mosquitto:2
    command: mosquitto -c /config/mosquitto.conf
    volumes:
      - ./mosquitto:/config
      - messages:/data
    healthcheck:
      test: mosquitto_pub -t health -n
      interval: 2s
    deploy:
      placement:
        constraints: [node.hostname == b1]

  redis:
    <<: *usual
    image: redis:7
    command: redis-server --protected-mode no --appendonly yes --appendfsync always
    volumes: [cache:/data]
    deploy:
      placement:
        constraints: [node.hostname == b2]

  first-value:
    image: redis:7
    command: sh -c 'until redis-cli -h redis incr runs; do busybox sleep 1; done'
    depends_on: [redis]

  node-red:
    <<: *usual
    image: node-red:4
    user: red
    environment:
      - TZ=${ZONE:-UTC}
    ports: ["1880:1880"]
    volumes: [flows:/data]
    depends_on:
      mqtt_broker: { condition: service_healthy }
      first-value: { condition: service_completed_successfully }

volumes:
  messages:
  cache:
  flows:
