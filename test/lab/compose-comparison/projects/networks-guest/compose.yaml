# A project that joins a network of the project `networks`.
x-comparison:
  needs: networks
  stages: [reboot]
  reach:
    guest: [broker, the-broker, old-name, proxy, "@networks/proxy"]
    stranger: [broker, "@networks/broker", guest]
x-probe: &probe { image: "probe:plain", restart: always }

services:
  guest: { <<: *probe, networks: [home], external_links: ["the-broker:old-name"] }
  stranger: { <<: *probe }

networks:
  home: { external: true, name: iot }
