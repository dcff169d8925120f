# Bramble gets this project from a laptop, so it must send the files to the board.
x-comparison:
  isFromLaptop: true
  stages: [second apply]
  modes: { conf: 1000 755, conf/settings: 1000 644, conf/script: 1000 755, keys/key: 0 600, single: 0 644 }
  reach:
    lan: ["LAN.1:8091"]
    board: ["127.0.0.1:8091"]

services:
  app:
    image: probe:plain
    environment: [EDITION]
    ports: ["8091:8000"]
    volumes: ["./conf:/data-conf", "./keys:/conf-keys:ro", "./single:/conf-single", "./missing:/data-created"]
