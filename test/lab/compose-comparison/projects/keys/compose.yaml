# Each service uses one key, or a few that only work together. pack-pairs.ts merges them into the project `pairs`.
x-comparison:
  reach:
    "*": [peer]
    dns: [printer.lan.test]
    extra-hosts: [extra.test]
x-probe: &probe { image: "probe:plain" }
x-network-keys:
  &network-keys [
    dns,
    dns_opt,
    dns_search,
    domainname,
    extra_hosts,
    hostname,
    links,
    mac_address,
    networks,
    ports,
    sysctls,
  ]

services:
  peer: { <<: *probe, x-alone: true, ipc: shareable, volumes: ["shared:/data-peer"] }

  # The process
  command: { <<: *probe, command: 'one "two words" $$HOME $$(three)' }
  entrypoint: { <<: *probe, entrypoint: [/probe, first] }
  environment:
    <<: *probe
    environment:
      { PLAIN: 1, EMPTY: "", FROM_IMAGE: null, DB_PASSWORD: "a$$b $$(PLAIN)", with.dot: "two\nlines", HOME: /tmp }
  env-file: { <<: *probe, env_file: variables.env }
  working-dir: { <<: *probe, working_dir: /not/in/the/image }
  user: { <<: *probe, user: "1234" }
  user-name: { <<: *probe, user: app, x-alone: true }
  group-add: { <<: *probe, group_add: [audio, guests, "4321"] }
  init: { <<: *probe, init: true }
  tty: { <<: *probe, tty: true }
  stdin-open: { <<: *probe, stdin_open: true }
  post-start: { <<: *probe, post_start: [{ command: [sh, -c, "echo $$FROM_IMAGE >/tmp/hook || true"] }] }
  healthcheck: { <<: *probe, healthcheck: { test: "true", interval: 1h, timeout: 20s, retries: 2 } }
  restart: { <<: *probe, restart: unless-stopped }

  # Privileges
  cap-add: { <<: *probe, cap_add: [NET_ADMIN, CAP_SYS_NICE] }
  cap-drop: { <<: *probe, cap_drop: [NET_RAW, mknod] }
  # This key would hide the effect of the others.
  privileged: { <<: *probe, privileged: true, x-alone: true }
  security-opt: { <<: *probe, security_opt: ["no-new-privileges:true", seccomp=unconfined] }
  read-only: { <<: *probe, read_only: true }
  devices: { <<: *probe, devices: [{ source: /dev/fuse, target: /dev/own, permissions: r }] }
  device-cgroup-rules:
    { <<: *probe, device_cgroup_rules: ["c 10:229 rwm"], volumes: ["/dev/fuse:/dev/fuse"], x-not-with: [devices] }
  use-api-socket: { <<: *probe, use_api_socket: true, x-not-with: [read_only] }

  # Namespaces
  pid: { <<: *probe, pid: host }
  ipc: { <<: *probe, ipc: host, x-not-with: [sysctls, shm_size] }
  uts: { <<: *probe, uts: host, x-not-with: [hostname, domainname] }
  namespaces-of-peer: { <<: *probe, pid: "service:peer", ipc: "service:peer", x-alone: true }
  sysctls: { <<: *probe, sysctls: { net.core.somaxconn: 777, kernel.msgmax: 7777 } }

  # Limits
  mem-limit: { <<: *probe, mem_limit: 64m }
  mem-reservation: { <<: *probe, mem_reservation: 16m }
  memswap-limit: { <<: *probe, mem_limit: 64m, memswap_limit: 96m, mem_swappiness: 7 }
  oom: { <<: *probe, oom_score_adj: 77, oom_kill_disable: true }
  cpus: { <<: *probe, cpus: 0.9, x-not-with: [cpu_quota] }
  cpu-quota: { <<: *probe, cpu_quota: 40000, cpu_period: 50000 }
  cpu-shares: { <<: *probe, cpu_shares: 512 }
  cpuset: { <<: *probe, cpuset: "0" }
  pids-limit: { <<: *probe, pids_limit: 200 }
  ulimits: { <<: *probe, ulimits: { nofile: { soft: 1024, hard: 2048 }, nproc: 9000 } }
  blkio-config:
    <<: *probe
    blkio_config:
      device_read_bps: [{ path: /dev/loop0, rate: 1mb }]
      device_write_bps: [{ path: /dev/loop0, rate: 1mb }]
      device_read_iops: [{ path: /dev/loop0, rate: 100 }]
      device_write_iops: [{ path: /dev/loop0, rate: 100 }]
  deploy:
    <<: *probe
    x-alone: true
    deploy:
      resources: { limits: { cpus: "0.9", memory: 64m, pids: 200 }, reservations: { cpus: "0.1", memory: 16m } }

  # Files
  shm-size: { <<: *probe, shm_size: 16m }
  tmpfs: { <<: *probe, tmpfs: [/data-memory, "/data-options:size=2m,mode=0770,uid=999,gid=999,exec"] }
  volumes: { <<: *probe, volumes: ["./conf:/conf:ro", "own:/data"] }
  volumes-from: { <<: *probe, volumes_from: ["peer:ro"] }
  configs: { <<: *probe, configs: [conf-file] }
  secrets: { <<: *probe, secrets: [token] }

  # Names and networks
  hostname: { <<: *probe, hostname: kitchen }
  domainname: { <<: *probe, domainname: home.test }
  dns: { <<: *probe, dns: "${LAN}.254" }
  dns-search: { <<: *probe, dns_search: [lan.test] }
  dns-opt: { <<: *probe, dns_opt: ["attempts:1", "ndots:2"] }
  extra-hosts: { <<: *probe, extra_hosts: ["extra.test=${LAN}.254"] }
  mac-address: { <<: *probe, mac_address: "02:00:5e:00:00:77", x-alone: true }
  links: { <<: *probe, links: [peer] }
  networks: { <<: *probe, networks: [default, second] }
  ports: { <<: *probe, ports: ["8000"] }
  host-network: { <<: *probe, network_mode: host, x-not-with: *network-keys }
  no-network: { <<: *probe, network_mode: none, x-not-with: *network-keys }

  # A container cannot observe these keys, so they share a service.
  unobserved:
    <<: *probe
    annotations: { example.com/note: "yes" }
    attach: false
    cgroup: host
    cgroup_parent: ${CGROUP}/own
    cpu_count: 1
    cpu_percent: 50
    develop:
      watch:
        - { path: ./conf, target: /conf, action: sync, ignore: [old], include: ["*"], initial_sync: true }
        - path: ./labels
          target: /labels
          action: sync+exec
          exec: { command: "true", user: root, privileged: false, working_dir: /, environment: [A=b] }
    expose: ["8000"]
    isolation: default
    label_file: labels
    labels: { example.com/label: "yes" }
    logging: { driver: json-file, options: { max-size: 1m } }
    platform: linux
    pull_policy: never
    runtime: runc
    stop_grace_period: 5s
    userns_mode: host

networks:
  second: {}
volumes:
  own: {}
  shared: {}
configs:
  conf-file: { file: conf/settings }
secrets:
  token: { file: conf/settings }
