#!/bin/bash
# Fetches a suite's programs for boards, and makes them run on this machine: make-system.sh SYSTEM[-podman]
#
# Podman's programs are fetched apart, because few boards use them.
# The cache's SYSTEM/programs then has copies that load the suite's own libraries. A wrapper around the suite's loader would
# not do: the engine and runc start themselves again through /proc/self/exe. SYSTEM.ready appears last.
set -euo pipefail
declare -A suites=([debian-12]=bookworm [debian-13]=trixie [debian-testing]=testing)
suite=${suites[${1%-podman}]} root=/var/cache/bramble-systems/$1
packages=(
  docker.io 'docker-cli?' containerd runc nftables iptables conntrack iproute2 iputils-arping wireguard-tools unbound haproxy
  lego restic util-linux mount patchelf
)
programs=(
  dockerd docker docker-init docker-proxy containerd containerd-shim-runc-v2 ctr runc nft xtables-nft-multi conntrack ip ss
  bridge tc arping wg unbound unbound-checkconf unbound-control haproxy lego restic mount umount findmnt losetup nsenter
  unshare
)
tried=(dockerd docker containerd containerd-shim-runc-v2 runc lego) version_flag=-v
if [[ $1 == *-podman ]]; then
  packages=(podman crun conmon netavark patchelf) programs=(podman crun conmon netavark)
  tried=(podman crun conmon) version_flag=--version
fi

# Copies a program, and points the copy to the suite's loader and libraries.
adopt() {
  local original=$root/usr/sbin/$1 copy=$root/programs/$1 patchelf
  [[ -f $original && ! -L $original ]] || original=$root/usr/bin/$1
  [ -e "$original" ] || original=$root/usr/lib/podman/$1
  install -m 755 "$original" "$copy"
  patchelf=("$loader" --library-path "$libraries" "$root/usr/bin/patchelf")
  # A static program has no loader.
  "${patchelf[@]}" --print-interpreter "$copy" >/dev/null 2>&1 || return 0
  # In two steps, and in this order: patchelf breaks some programs written in Go otherwise.
  "${patchelf[@]}" --force-rpath --set-rpath "$libraries" "$copy"
  "${patchelf[@]}" --set-interpreter "$loader" "$copy"
  "$loader" --list "$copy" >/dev/null
}

wrap() {
  printf '#!/bin/sh\n%s "$@"\n' "$2" >"$root/programs/$1"
  chmod 755 "$root/programs/$1"
}

umask 022
mkdir -p "$(dirname "$root")"
exec 9>"$root.lock"
flock 9
[ ! -e "$root.ready" ] || exit 0
rm -rf "$root"
"$(dirname "$0")/../../scripts/unpack-debian" "$suite" "$root" "${packages[@]}"

libraries=$(dirname "$root"/usr/lib/*/libc.so.6)
loader=$(echo "$libraries"/ld-linux-*)
mkdir "$root/programs"
for program in "${programs[@]}"; do adopt "$program"; done
if [ -e "$root/programs/xtables-nft-multi" ]; then
  for program in ip{,6}tables{,-save,-restore}; do
    wrap "$program" "XTABLES_LIBDIR=$libraries/xtables exec $root/programs/xtables-nft-multi $program"
  done
fi
if [ "$1" = debian-testing ]; then
  # The image store of a new Docker 29.
  mkdir "$root/engine"
  mv "$root/programs/dockerd" "$root/engine"
  wrap dockerd "exec $root/engine/dockerd --feature=containerd-snapshotter=true"
fi
for program in "${tried[@]}"; do "$root/programs/$program" "$version_flag" >/dev/null; done
touch "$root.ready"
