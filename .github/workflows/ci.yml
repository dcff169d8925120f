name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The tests install Debian's packages, and make network namespaces and container engines of their own.
    container:
      image: debian:12
      options: --privileged --init
      volumes:
        # An engine cannot keep its layers on the container's own overlay file system.
        - /tmp
        - /var/lib/bramble-lab
        - /var/lib/containers
        - /var/lib/docker
        - /var/tmp
    steps:
      # Without git, the next step would download an archive.
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v5
        with:
          # Some tests build earlier releases.
          fetch-depth: 0
          persist-credentials: false
      # The checkout belongs to the runner's user, and the tests run as root.
      - run: git config --system --add safe.directory '*'
      - run: .ci/run
