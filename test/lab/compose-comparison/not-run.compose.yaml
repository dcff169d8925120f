# Keys that Docker Compose cannot run on a board of the lab, because they need Swarm, Windows, BuildKit, a GPU, a plugin, a
# registry or a newer engine. Each service is named after a key that Bramble must refuse, or warn of.
x-probe: &probe { image: "probe:plain" }

services:
  cpu_rt_period: { <<: *probe, cpu_rt_period: 1000, cpu_rt_runtime: 100 }
  blkio_config: { <<: *probe, blkio_config: { weight: 300, weight_device: [{ path: /dev/sda, weight: 300 }] } }
  credential_spec: { <<: *probe, credential_spec: { config: a, file: b, registry: c } }
  storage_opt: { <<: *probe, storage_opt: { size: 1G } }
  pull_refresh_after: { <<: *probe, pull_policy: refresh, pull_refresh_after: 1d }
  gpus:
    <<: *probe
    gpus: [{ driver: nvidia, count: 1, capabilities: [gpu], options: { a: b } }, { device_ids: ["0"] }]
  generic_resources:
    <<: *probe
    deploy:
      resources:
        reservations:
          generic_resources: [{ discrete_resource_spec: { kind: gpu, value: 1 } }]
          devices:
            [
              { driver: nvidia, count: 1, capabilities: [gpu], options: { a: b } },
              { device_ids: ["0"], capabilities: [gpu] },
            ]
  models: { <<: *probe, models: { small: { endpoint_var: URL, model_var: MODEL } } }
  provider: { <<: *probe, provider: { type: cloud, options: { size: small } } }
  interface_name:
    <<: *probe
    networks: { default: { interface_name: lan0, gw_priority: 1 } }
    # Bramble has this mount, which needs the same newer Docker.
    volumes: [{ type: image, source: "probe:plain", target: /other, image: { subpath: www } }]
  external: { <<: *probe, volumes: ["old:/data"], configs: [old], secrets: [old], networks: [old] }
  template_driver: { <<: *probe, configs: [template], secrets: [vault] }
  additional_contexts:
    build:
      dockerfile_inline: FROM probe:plain
      additional_contexts: { other: ./other }
      cache_from: [example.com/cache]
      cache_to: [example.com/cache]
      entitlements: [network.host]
      extra_hosts: [a=192.0.2.1]
      isolation: default
      no_cache_filter: [first]
      platforms: [linux/arm64]
      privileged: true
      provenance: true
      sbom: true
      secrets: [{ source: old, target: token, uid: "1", gid: "1", mode: 0400 }]
      shm_size: 1m
      ssh: [default]
      tags: ["probe:other"]
      ulimits: { nofile: { soft: 1024, hard: 2048 } }

models:
  small: { model: ai/small, name: small, context_size: 1024, runtime_flags: [--quiet] }
networks:
  old: { external: { name: old } }
volumes:
  old: { external: { name: old } }
configs:
  old: { external: { name: old } }
  template: { content: text, template_driver: golang }
secrets:
  old: { external: { name: old } }
  vault: { external: true, driver: vault, driver_opts: { a: b }, template_driver: golang }
