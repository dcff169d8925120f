# Who reaches whom, and by which names.
x-comparison:
  stages: [crash, second apply, reboot]
  crash: [my-db]
  reach:
    proxy: [app, APP, app.front, networks-app-1, my_db, "@my-db", broker]
    app: [proxy, my_db, database, the-db, db-host, linked]
    my-db: [app, proxy, "@proxy"]
    broker: [app, "@proxy", guest]
x-probe: &probe { image: "probe:plain", restart: always }

services:
  proxy: { <<: *probe, networks: [front] }
  app:
    <<: *probe
    command: [run, remember my_db]
    links: ["my_db:linked"]
    networks: { front: { priority: 10 }, back: {} }
  my_db:
    <<: *probe
    container_name: the-db
    hostname: db-host
    environment: [EDITION]
    networks: { back: { aliases: [database] } }
  broker: { <<: *probe, container_name: the-broker, networks: [iot] }

networks:
  front: { name: front, driver: bridge, attachable: true, enable_ipv4: true, labels: { example.com/label: "yes" } }
  back: { internal: true }
  iot: { name: iot }
