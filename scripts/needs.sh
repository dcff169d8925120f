# shellcheck shell=bash
# The needs of each purpose of scripts/setup, which sources this file and calls `for_PURPOSE`.
#
#   need PROGRAM PACKAGE              a Debian package, unless the program is in the path; or a file's pattern, '/usr/…'
#   need_tool PROGRAM PACKAGE SUITE   one program of a Debian suite, in .tools
#   need_system SYSTEM                the programs of another system (docs/lab.md)
#   need_step FUNCTION                a function of scripts/setup, called once Debian's packages are installed
#   need_build                        the program, in dist
#   need_root                         root, even if nothing is missing
#
# Every purpose gets the Node packages.

for_check() {
  node_packages
}

for_unit() {
  program
  apt_repository
  current_kubectl
  # Debian 12 has no Kustomize. Debian 13's program runs on both.
  need_tool kustomize kustomize trixie
  need git git
  need python3 python3
  need mandoc mandoc
  need minisign minisign
  need shellcheck shellcheck
  need systemd-analyze systemd
  need zstd zstd
  need xz xz-utils
}

for_run() {
  board
  need busybox busybox-static
  need curl curl
  command -v kubectl >/dev/null || current_kubectl
}

for_lab() {
  board
  current_kubectl
  need busybox busybox-static
  need curl curl
  need docker-registry docker-registry
  need mkfs.ext4 e2fsprogs
  need /usr/bin/python3 python3
  need '/usr/lib/python3.*/ctypes' python3
  # For the boards' clocks.
  need gcc gcc
  need /usr/include/elf.h libc6-dev
  # A real board gets these when it needs them. A lab's board reaches no mirror.
  need git git
  need haproxy haproxy
  need lego lego
  need openssl openssl
  need restic restic
  need ssh openssh-client
  need wireguard-go wireguard-go
}

for_podman() {
  need podman podman
  need crun crun
  need bindfs bindfs
}

for_test() {
  for_unit
  for_lab
  for_podman
  if grep -qsx VERSION_CODENAME=trixie /etc/os-release; then need_system debian-12; else need_system debian-13; fi
  need_system debian-testing
  need avahi-daemon avahi-daemon
  need '/usr/lib/*/libnss_mdns4_minimal.so.2' libnss-mdns
  need chromium-headless-shell chromium-headless-shell
  need dig bind9-dnsutils
  need getfattr attr
  need mosquitto mosquitto
  need mosquitto_sub mosquitto-clients
  need pebble pebble
  need redis-cli redis-tools
  need rsync rsync
  need rsyslogd rsyslog
  need setfacl acl
  need sqlite3 sqlite3
  need sshd openssh-server
  need strip binutils
  need tinyproxy tinyproxy-bin
  need '/usr/lib/postgresql/*/bin/initdb' postgresql
  need /usr/lib/python3/dist-packages/kubernetes python3-kubernetes
  need /usr/lib/python3/dist-packages/paho/mqtt python3-paho-mqtt
  # The module is asyncio_mqtt in Debian 12, and aiomqtt in Debian 13.
  need '/usr/lib/python3/dist-packages/a*io*mqtt' python3-asyncio-mqtt
}

for_bench() {
  for_lab
  for_podman
  need dnsperf dnsperf
  need etcd etcd-server
  need iperf3 iperf3
  need rsync rsync
  need sqlite3 sqlite3
  need wrk wrk
  need xdelta3 xdelta3
}

for_release() {
  program
  apt_repository
  need xz xz-utils
  # The other architecture's Node compiles the program for it, emulated.
  case $(uname -m) in
    x86_64)
      need qemu-aarch64 qemu-user
      need /usr/aarch64-linux-gnu/lib/libstdc++.so.6 libstdc++6-arm64-cross
      ;;
    aarch64)
      need qemu-x86_64 qemu-user
      need /usr/x86_64-linux-gnu/lib/libstdc++.so.6 libstdc++6-amd64-cross
      ;;
    *) stop "can make releases on x86-64 and arm64 machines only, this is $(uname -m)" ;;
  esac
}

for_install() {
  for_release
  for_lab
  need dpkg-scanpackages dpkg-dev
  need mmdebstrap mmdebstrap
  need systemd-nspawn systemd-container
}

for_firmware() {
  arm64_disks
  node_packages
  need bmaptool bmap-tools
  need faketime faketime
  need fdtput device-tree-compiler
  need mkimage u-boot-tools
  need mksquashfs squashfs-tools
  need openssl openssl
  need rauc rauc
  need zstd zstd
}

for_image() {
  for_firmware
  for_release
  for_lab
  need qemu-system-aarch64 qemu-system-arm
  need /usr/lib/u-boot/qemu_arm64/u-boot.bin u-boot-qemu
  need /usr/share/qemu-efi-aarch64/QEMU_EFI.fd qemu-efi-aarch64
  need_step install_pi_4_emulator
}

for_systems() {
  for_release
  for_lab
  arm64_disks
  need dpkg-scanpackages dpkg-dev
  need qemu-system-aarch64 qemu-system-arm
  need qemu-system-x86_64 qemu-system-x86
  need update-binfmts binfmt-support
}

# Needs that several purposes share.

node_packages() {
  need npm npm
  # The pinned Node needs it. Other systems than Debian have no folder for each architecture.
  compgen -G '/usr/lib*/libatomic.so.1' >/dev/null || need '/usr/lib/*/libatomic.so.1' libatomic1
}

program() {
  node_packages
  need_build
}

board() {
  need_root
  program
  need dockerd docker.io
  need docker docker-cli
  need containerd containerd
  # Where the kernel has AppArmor switched on, the engine starts no container without its parser.
  if grep -qs Y /sys/module/apparmor/parameters/enabled; then need apparmor_parser apparmor; fi
  need arping iputils-arping
  need conntrack conntrack
  need ip iproute2
  need iptables iptables
  need nft nftables
  need nsenter util-linux
  need sysctl procps
  need unbound unbound
  need wg wireguard-tools
  modinfo wireguard >/dev/null 2>&1 || need wireguard-go wireguard-go
}

# Debian 12's kubectl asks for API versions that Kubernetes has removed. Debian 13's runs on both, and keeps its version.
current_kubectl() {
  need_tool kubectl kubectl trixie
}

apt_repository() {
  need apt-ftparchive apt-utils
  need gpg gpg
  need gpg-agent gpg-agent
}

arm64_disks() {
  need_root
  need arch-test arch-test
  need depmod kmod
  need mcopy mtools
  need mke2fs e2fsprogs
  need mkfs.vfat dosfstools
  need mmdebstrap mmdebstrap
  need sfdisk fdisk
  need xz xz-utils
  if [ "$(uname -m)" != aarch64 ]; then
    need /usr/lib/binfmt.d/qemu-aarch64.conf qemu-user-static
    need_step emulate_arm64
  fi
}
