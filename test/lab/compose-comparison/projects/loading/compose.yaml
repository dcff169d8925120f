# Variables, other files, builds and replicas.
version: "3.8"
name: loading
include:
  - { path: part/compose.yaml, project_directory: part, env_file: part/part.env }

services:
  extended:
    extends: { file: base.yaml, service: base }
    command: [replaced]
    env_file: [first.env, { path: raw.env, format: raw }, { path: missing.env, required: false }]
    environment:
      - QUOTED
      - LITERAL
      - UNSET
      - DEFAULTS=${EMPTY:-a} ${EMPTY-b} ${UNSET-${GREETING}} ${GREETING:+c}
  built:
    build:
      context: image
      dockerfile: Own.dockerfile
      target: wanted
      args: { FLAVOUR: lemon }
      labels: { example.com/label: "yes" }
      network: none
      no_cache: true
      pull: false
  scaled: { image: "probe:plain", scale: 0 }
  replicas:
    image: probe:plain
    deploy:
      mode: replicated
      replicas: 2
      endpoint_mode: dnsrr
      labels: { example.com/label: "yes" }
      placement:
        {
          constraints: [node.platform.os == linux],
          preferences: [{ spread: node.labels.room }],
          max_replicas_per_node: 2,
        }
      update_config:
        &pace { parallelism: 1, delay: 1s, failure_action: pause, monitor: 1s, max_failure_ratio: 0, order: stop-first }
      rollback_config: *pace
