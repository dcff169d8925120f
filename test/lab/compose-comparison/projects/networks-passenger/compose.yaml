# A service in the network namespace of a container of the project `networks`.
x-comparison:
  needs: networks
  reach:
    passenger: [localhost, broker]

services:
  passenger: { image: "probe:plain", network_mode: "container:the-broker" }
