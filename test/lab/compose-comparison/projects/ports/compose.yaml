# Published ports and fixed addresses.
x-comparison:
  stages: [reboot]
  reach:
    lan: ["LAN.1:8081", "LAN.1:8082", "LAN.1:8083", "LAN.1:8084", LAN.77]
    board: ["127.0.0.1:8081", "127.0.0.1:8082", "LAN.1:8081"]
    web: ["LAN.1:8081"]
    fixed: ["LAN.1:8081", "host.docker.internal:8081", "host.docker.internal:8082"]
    neighbour: [172.28.0.77]
x-probe: &probe { image: "probe:plain", restart: always }

services:
  web:
    <<: *probe
    ports: ["8081:8000", "127.0.0.1:8082:8000", "8081:8000/udp", "8083:8000"]
  neighbour:
    <<: *probe
    networks: [numbered]
    ports:
      - {
          name: web,
          target: 8000,
          published: "8084",
          host_ip: "${LAN}.1",
          protocol: tcp,
          app_protocol: http,
          mode: host,
        }
  fixed:
    <<: *probe
    extra_hosts: ["host.docker.internal:host-gateway"]
    networks:
      numbered:
        ipv4_address: 172.28.0.77
        ipv6_address: fd00:28::77
        link_local_ips: [169.254.7.77]
        mac_address: "02:00:5e:00:01:77"
        driver_opts: { example: "yes" }
  on-lan: { <<: *probe, networks: { lan: { ipv4_address: "${LAN}.77" } } }

networks:
  numbered:
    enable_ipv6: true
    driver_opts: { com.docker.network.driver.mtu: 1300 }
    ipam:
      driver: default
      options: { example: "yes" }
      config:
        - {
            subnet: 172.28.0.0/24,
            ip_range: 172.28.0.0/28,
            gateway: 172.28.0.1,
            aux_addresses: { printer: 172.28.0.5 },
          }
        - { subnet: "fd00:28::/64" }
  lan:
    driver: macvlan
    driver_opts: { parent: eth0 }
    ipam: { config: [{ subnet: "${LAN}.0/24", gateway: "${LAN}.254" }] }
