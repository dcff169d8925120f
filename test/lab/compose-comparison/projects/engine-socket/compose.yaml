# A service that mounts Docker's socket. On a board with Podman, it gets Podman's.
services:
  app: { image: "probe:plain", volumes: ["/var/run/docker.sock:/var/run/docker.sock"] }
