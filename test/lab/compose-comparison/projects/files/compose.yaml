# Mounts of all types, and the data that lasts.
x-comparison:
  stages: [crash, second apply, reboot]
  crash: [volumes, store]
  modes: { conf: 1000 750, conf/script: 1000 750, keys/key: 1000 600, single: 1000 664 }
x-probe: &probe { image: "probe:plain", restart: always, environment: [EDITION] }

services:
  volumes:
    <<: *probe
    volumes:
      - named:/data
      - /data-anonymous
      - { type: volume, source: bound, target: /data-part, read_only: true, volume: { nocopy: true, subpath: inner } }
      - { type: tmpfs, target: /data-memory, tmpfs: { size: 2m, mode: 0770 } }
      - memory:/data-driver
  # Its image has a VOLUME and a user.
  store: { <<: *probe, image: "probe:store", healthcheck: { test: [NONE] } }
  empty:
    <<: *probe
    user: app
    volumes:
      - { type: volume, source: empty, target: /data, volume: { nocopy: true, labels: { example.com/label: "yes" } } }
      - fresh:/data-fresh
  binds:
    <<: *probe
    volumes:
      - ./conf:/conf:ro,z
      - ./single:/conf-single
      - ./missing:/data-created
      - type: bind
        source: ./keys
        target: /data-keys
        consistency: cached
        bind: { propagation: rslave, create_host_path: true, selinux: z, recursive: enabled }
    configs:
      - { source: inline, target: /conf-inline, uid: "999", gid: "999", mode: 0440 }
      - { source: variable, target: /conf-variable }
    secrets:
      - key
      - { source: edition, target: renamed, uid: "999", gid: "999", mode: 0400 }

volumes:
  named: { name: files-named, driver: local, labels: { example.com/label: "yes" } }
  empty: {}
  fresh: {}
  bound: { driver: local, driver_opts: { type: none, o: bind, device: ./shared } }
  memory: { driver_opts: { type: tmpfs, device: tmpfs, o: "size=2m,uid=999" } }
configs:
  inline: { content: "edition ${EDITION}", name: files-inline, labels: { example.com/label: "yes" } }
  variable: { environment: EDITION }
secrets:
  key: { file: keys/key, name: files-key, labels: { example.com/label: "yes" } }
  edition: { environment: EDITION }
