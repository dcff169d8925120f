# The order of starts, restart policies and stops. Services write to a journal, which `reader` shows.
x-comparison:
  stages: [crash, second apply, reboot]
  crash: [always, never, no-policy, on-failure, vpn]
x-probe: &probe { image: "probe:plain", volumes: ["journal:/journal"] }
x-server: &server { <<: *probe, restart: always }

services:
  reader: { <<: *server, volumes: ["journal:/data-journal:ro"] }

  always: { <<: *server, command: [run, count_runs always] }
  never: { <<: *probe, restart: "no", command: [run, count_runs never] }
  no-policy: { <<: *probe }
  on-failure:
    <<: *probe
    deploy: { restart_policy: { condition: on-failure, delay: 1s, max_attempts: 5, window: 10s } }
  seed: { <<: *probe, command: [run, "count_runs seed; exit 0"] }

  migrate: { <<: *probe, command: [run, "sleep 2; touch /journal/migrated; exit 0"] }
  # Its image has a health check and a stop signal.
  store:
    <<: *server
    image: probe:store
    user: root
    environment: [EDITION]
    command: [run, "(sleep 4; touch /journal/stored /tmp/up) &"]
  app:
    <<: *server
    command: [run, '[ -e /journal/migrated ] && [ -e /journal/stored ] && saw="its dependencies"']
    depends_on:
      migrate: { condition: service_completed_successfully }
      store: { condition: service_healthy, restart: true }
      optional: { condition: service_started, required: false }
  optional: { <<: *probe, profiles: [unchosen] }

  vpn:
    <<: *server
    command: [run, "(sleep 4; touch /journal/tunnel) &"]
    healthcheck: { test: [CMD, cat, /journal/tunnel], interval: 10s, start_period: 1m, start_interval: 2s }
  client:
    <<: *server
    network_mode: service:vpn
    command: [run, '[ -e /journal/tunnel ] && saw="the tunnel"']
    healthcheck: { disable: true }
    depends_on: { vpn: { condition: service_healthy } }

  hooks:
    <<: *server
    environment: [EDITION]
    volumes: ["hooks:/journal", "hooks:/data-journal"]
    stop_signal: SIGUSR1
    pre_start:
      - command: [run, "journal pre-start $$(id -u)-$$PWD-$$HOOK; exit 0"]
        image: probe:plain
        user: root
        working_dir: /www
        environment: [HOOK=yes]
        privileged: false
        per_replica: false
    post_start:
      - command: [sh, -c, "echo $$(id -u) $$PWD $$HOOK >/tmp/post-start"]
        user: app
        working_dir: /www
        environment: [HOOK=yes]
        privileged: false
    pre_stop:
      - command: [sh, -c, "echo $$(id -u) $$PWD $$HOOK >>/journal/pre-stop"]
        user: root
        working_dir: /www
        environment: [HOOK=yes]
        privileged: false

volumes:
  journal: {}
  hooks: {}
