# Each board is a shop, with its own till, database and sensor. A till reaches only the database of its own board.
#
#   DB_PASSWORD=letters-and-digits bramble compose up -f config/samples/shop --wait
#   curl -d item=tea -d cents=250 http://BOARD:3000/sales     # makes a sale
#   curl http://BOARD:3000/sales                              # lists that board's sales
#   mosquitto_sub -h BOARD -t shop/load                       # follows its sensor
#
# Everybody on a board's network can do this, so keep the sample on a network that you trust.
name: shop

services:
  till:
    image: postgrest/postgrest:v14.18
    environment:
      PGRST_DB_URI: postgres://postgres:${DB_PASSWORD:?choose a password for the database}@db/postgres
      PGRST_DB_ANON_ROLE: customer
    ports: ["3000:3000"]
    depends_on:
      db: { condition: service_healthy }
    restart: unless-stopped
    deploy: { mode: global }

  db:
    image: postgres:18-alpine
    environment:
      POSTGRES_PASSWORD: ${DB_PASSWORD:?choose a password for the database}
    # Each board has a volume of its own.
    volumes: [data:/var/lib/postgresql]
    configs: [{ source: schema, target: /docker-entrypoint-initdb.d/schema.sql }]
    healthcheck:
      # Over TCP, because the server that fills a new database listens only on its socket.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=postgres]
      interval: 30s
      start_period: 2m
      start_interval: 2s
    restart: unless-stopped
    deploy: { mode: global }

  # An MQTT broker, to which a loop publishes the board's load.
  sensor:
    image: eclipse-mosquitto:2
    command:
      - sh
      - -c
      - |
        while sleep 10; do mosquitto_pub -r -t shop/load -m "$$(cut -d ' ' -f 1 /proc/loadavg)"; done &
        exec mosquitto -c /mosquitto-no-auth.conf
    ports: ["1883:1883"]
    restart: unless-stopped
    deploy: { mode: global }

configs:
  schema:
    content: |
      CREATE TABLE sales (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), item text NOT NULL, cents integer NOT NULL);
      CREATE ROLE customer;
      GRANT SELECT, INSERT ON sales TO customer;

volumes:
  data:
