#!/usr/bin/env bash
# Makes this machine a board of a Bramble fleet. Safe to repeat: what is done already is left as it is.
#
#   sudo ./install.sh                                              a new fleet, with this board as its first voter
#   sudo ./install.sh --join 192.168.1.11:6443 --token BR1…        a board of a fleet that exists
#
#   --join ADDRESS    BRAMBLE_JOIN      a voter of the fleet to join
#   --token TOKEN     BRAMBLE_TOKEN     what `bramble token create` printed there
#   --token-file FILE BRAMBLE_TOKEN_FILE  the same from a file, or - for standard input: other users can see command lines
#   --voter           BRAMBLE_VOTER=1   vote, too; the token must be made with --voter
#   --fleet NAME      BRAMBLE_FLEET     what a new fleet is called
#   --no-fleet        BRAMBLE_NO_FLEET=1  only install; a later run founds or joins a fleet
#   --name NAME       BRAMBLE_NAME      this board's name, its host name unless given
#   --address IP      BRAMBLE_ADDRESS   where other boards reach it, found out unless given
#   --engine NAME     BRAMBLE_ENGINE    docker, or podman, which takes less memory; a board keeps its engine unless given
#                     BRAMBLE_OR_DOCKER=1  take docker if this system's podman is too old, instead of stopping
#   --files DIR       BRAMBLE_FILES     the release's files; those beside this script unless given
#   --url URL         BRAMBLE_URL       where to download them, https://…
#   --apt-url URL     BRAMBLE_APT_URL   where apt finds newer versions; that of --url unless given
#   --sums SHA256     BRAMBLE_SUMS      what SHA256SUMS itself must be, to trust nobody on the way
#   --registry-ca HOST=FILE  BRAMBLE_REGISTRY_CA  pull images from HOST, whose certificate is of the CA in FILE
#   --no-packages     BRAMBLE_PACKAGES=0   do not install what is missing from the distribution
#   --fix             BRAMBLE_FIX=1     let `bramble doctor` mend what it safely can
#   --any-kernel      BRAMBLE_ANY_KERNEL=1  install even if the kernel cannot run pods' networks
#   --wait SECONDS    BRAMBLE_WAIT      how long to wait until the board is Ready (180)
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
join=${BRAMBLE_JOIN:-}
token=${BRAMBLE_TOKEN:-}
token_file=${BRAMBLE_TOKEN_FILE:-}
# Only `bramble join` gets the token, and no script of a package.
unset BRAMBLE_TOKEN
no_fleet=${BRAMBLE_NO_FLEET:-0}
voter=${BRAMBLE_VOTER:-0}
fleet=${BRAMBLE_FLEET:-}
name=${BRAMBLE_NAME:-}
address=${BRAMBLE_ADDRESS:-}
chosen_engine=docker
[ ! -e /etc/bramble/podman.conf ] || chosen_engine=podman
engine=${BRAMBLE_ENGINE:-$chosen_engine}
files=${BRAMBLE_FILES:-}
url=${BRAMBLE_URL:-}
apt_url=${BRAMBLE_APT_URL:-}
sums=${BRAMBLE_SUMS:-}
registry_ca=${BRAMBLE_REGISTRY_CA:-}
packages=${BRAMBLE_PACKAGES:-1}
fix=${BRAMBLE_FIX:-0}
any_kernel=${BRAMBLE_ANY_KERNEL:-0}
wait_seconds=${BRAMBLE_WAIT:-180}
data=/var/lib/bramble

# Bold on a terminal, and plain in files and pipes.
bold='' plain=''
if [ -t 1 ]; then bold=$'\033[1m' plain=$'\033[0m'; fi
step() { printf '%s▸ %s%s\n' "$bold" "$*" "$plain"; }
note() { printf '  %s\n' "$*"; }
stop() {
  printf 'install: %s\n' "$*" >&2
  exit 1
}
have() { command -v "$1" >/dev/null 2>&1; }
booted_with_systemd() { [ -d /run/systemd/system ]; }
# Another program may be installing packages, as after a system's first start: apt waits for its end in part only.
patiently() {
  local said try
  # No pipe: a service that a package starts would hold it open.
  said=$(mktemp)
  for try in $(seq 120); do
    if LC_ALL=C "$@" >"$said" 2>&1; then
      rm "$said"
      return
    fi
    grep -q 'Could not get lock\|locked by another process' "$said" || break
    [ "$try" != 1 ] || echo "another program is installing packages: waiting until it is done" >&2
    sleep 5
  done
  tail -n 5 "$said" >&2
  rm "$said"
  return 1
}

while [ $# -gt 0 ]; do
  case $1 in
    --voter) voter=1 ;;
    --no-fleet) no_fleet=1 ;;
    --no-packages) packages=0 ;;
    --fix) fix=1 ;;
    --any-kernel) any_kernel=1 ;;
    --help | -h)
      sed -n '2,/^set /{/^#/s/^# \{0,1\}//p;}' "$0"
      exit 0
      ;;
    --join | --token | --token-file | --fleet | --name | --address | --engine | --files | --url | --apt-url | --sums | --wait | --registry-ca)
      [ $# -ge 2 ] || stop "$1 needs a value: see $0 --help"
      case $1 in
        --join) join=$2 ;;
        --token) token=$2 ;;
        --token-file) token_file=$2 ;;
        --fleet) fleet=$2 ;;
        --name) name=$2 ;;
        --address) address=$2 ;;
        --engine) engine=$2 ;;
        --files) files=$2 ;;
        --url) url=$2 ;;
        --apt-url) apt_url=$2 ;;
        --sums) sums=$2 ;;
        --wait) wait_seconds=$2 ;;
        --registry-ca) registry_ca=$2 ;;
      esac
      shift
      ;;
    *) stop "unknown argument '$1': see $0 --help" ;;
  esac
  shift
done

# What a person can mend by asking again is said before anything is changed.
[ "$(id -u)" = 0 ] || stop "needs root: run it with sudo"
[ "$(uname -s)" = Linux ] || stop "boards run Linux, this is $(uname -s)"
no_32_bit="this is a 32-bit system, for which there is no Node.js of the version that bramble needs: install the 64-bit system, which every board from the Raspberry Pi 3 on runs"
case $(uname -m) in
  x86_64) arch=x64 debian=amd64 ;;
  aarch64) arch=arm64 debian=arm64 ;;
  armv7l | armv6l) stop "$no_32_bit" ;;
  *) stop "there is no release for $(uname -m): boards are x86-64 or arm64" ;;
esac
# A 64-bit kernel runs 32-bit systems too, as Raspberry Pi OS does by default.
[ "$(getconf LONG_BIT 2>/dev/null || echo 64)" = 64 ] || stop "$no_32_bit"
case $engine in docker | podman) ;; *) stop "--engine '$engine' is neither docker nor podman" ;; esac
case $wait_seconds in '' | *[!0-9]*) stop "--wait '$wait_seconds' is not a number of seconds" ;; esac
if [ -n "$registry_ca" ]; then
  registry=${registry_ca%%=*} ca_file=${registry_ca#*=}
  [[ $registry_ca =~ ^[A-Za-z0-9][A-Za-z0-9.:-]*=. ]] ||
    stop "--registry-ca '$registry_ca' names no registry and file: use HOST=FILE, as in registry.home:5000=ca.crt"
  grep -q 'BEGIN CERTIFICATE' "$ca_file" 2>/dev/null || stop "$ca_file holds no certificate in PEM format: give --registry-ca the CA's"
fi
if [ -n "$token_file" ]; then
  [ -z "$token" ] || stop "--token and --token-file are both given: use one of them"
  # Without zero bytes, UTF-16 reads as ASCII. The file may hold all that `bramble token create` printed.
  token=$(head -c 65536 -- "$token_file" | tr -d '\0' | LC_ALL=C grep -aoE 'BR1[0-9a-f]{64}::[a-z0-9.]+' | sed -n 1p) ||
    stop "--token-file $token_file has no token: save the output of 'bramble token create' in it"
fi
[ "$no_fleet" != 1 ] || [ -z "$join$fleet" ] || stop "--no-fleet cannot be combined with --join or --fleet: remove one of them"
[ -z "$join" ] || [ -n "$token" ] || [ -e "$data/identity.json" ] ||
  stop "--join needs --token: make one with 'bramble token create' on a board of the fleet"
[ -n "$join" ] || [ -z "$token" ] || stop "--token is for joining: say where with --join ADDRESS"
[ -n "$join" ] || [ "$voter" != 1 ] || stop "--voter is for joining; the first board of a fleet always votes"

# /tmp may be in memory, of which a small board has too little for the package and the program.
scratch=$(mktemp -d -p "${TMPDIR:-/var/tmp}")
trap 'rm -rf "$scratch"' EXIT

# --- The files of the release: found, or downloaded, and compared before anything of them is run or placed.

if [ -z "$files" ] && [ -z "$url" ]; then
  if [ -e "$here/SHA256SUMS" ]; then files=$here; else
    stop "there is no release beside $0: say where it is with --files DIR, or --url https://…"
  fi
fi
[ -n "$files" ] || apt_url=${apt_url:-$url}
fetch() {
  if [ -n "$files" ]; then
    [ -e "$files/$1" ] || stop "$files/$1 is missing: copy the whole release there, SHA256SUMS too"
    cp "$files/$1" "$scratch/$1"
  elif have curl; then
    curl --fail --location --silent --show-error --retry 3 --output "$scratch/$1" "${url%/}/$1" ||
      stop "could not download ${url%/}/$1: look at the address and the link, then run this again"
  elif have wget; then
    wget --quiet --tries=3 --output-document="$scratch/$1" "${url%/}/$1" ||
      stop "could not download ${url%/}/$1: look at the address and the link, then run this again"
  else
    stop "needs curl or wget to download: apt-get install curl, or copy the release here and use --files"
  fi
}
case $url in
  '' | https://*) ;;
  *) [ -n "$sums" ] || stop "$url is not https: anybody on the way could change what is installed; use https, or give --sums" ;;
esac

step "release"
fetch SHA256SUMS
if [ -n "$sums" ]; then
  echo "$sums  $scratch/SHA256SUMS" | sha256sum --check --status ||
    stop "SHA256SUMS is not the one that --sums names: do not use these files"
fi
if have dpkg; then wanted=$(sed -n "s/^[0-9a-f]\{64\}  \(bramble_.*_$debian\.deb\)\$/\1/p" "$scratch/SHA256SUMS"); else
  wanted="bramble-linux-$arch bramble-starter bramble.service bramble-pods.service config.yaml"
fi
[ -n "$wanted" ] || stop "this release has no package for $debian: use one that has"
fetch_checked() {
  fetch "$1"
  grep "  $1\$" "$scratch/SHA256SUMS" | (cd "$scratch" && sha256sum --check --status) ||
    stop "$1 is not what SHA256SUMS says: it was cut short or changed; fetch it again"
  note "$1 is as SHA256SUMS says"
}
for file in $wanted; do fetch_checked "$file"; done
if have dpkg; then dpkg-deb --fsys-tarfile "$scratch/$wanted" | tar -xO ./usr/lib/bramble/bramble >"$scratch/bramble"; else
  cp "$scratch/bramble-linux-$arch" "$scratch/bramble"
fi
chmod 755 "$scratch/bramble"
version=$("$scratch/bramble" version) || stop "the executable does not run here: it needs glibc 2.28 or newer, as in Debian 10"
note "$version"

# --- The board.

examine() {
  "$scratch/bramble" --help | grep -q '^  doctor' || return 0
  step "$1"
  if [ "$fix" = 1 ]; then set -- --fix; else set --; fi
  "$scratch/bramble" doctor "$@" || note "findings are left: see what to do about each above"
}

# The doctor tries the real rules. While nft is missing it judges by the kernel's configuration, so it is asked again then.
require_kernel() {
  [ "$any_kernel" != 1 ] || return 0
  local finding
  # A fresh Debian has no jq. The doctor prints each field on a line of its own, and a finding's check first.
  finding=$("$scratch/bramble" doctor --output json 2>/dev/null | sed -nE '/^ *"check": "nftables",$/,/^ *\}/ {
    s/^ *"what": "(.*)",$/\1/; t show
    s/^ *"(why|fix)": "(.*)",$/    \1: \2/; T
    :show
    s/\\n/ /g; s/\\(["\\])/\1/g; p
  }' || true)
  [ -z "$finding" ] || stop "$finding"$'\n'"$1. Run this again with that mended, or with --any-kernel to install anyway."
}
require_kernel "Nothing was changed"

# Its package starts a name server on port 53, where many boards have one of their own. Bramble needs the program alone.
keep_unbound_off() {
  local unit
  for unit in unbound unbound-resolvconf; do
    mkdir -p "/etc/systemd/system/$unit.service.d"
    cat >"/etc/systemd/system/$unit.service.d/bramble.conf" <<'END'
# Bramble runs unbound for its pods, and not this service. Remove this file to use the service yourself.
[Unit]
ConditionPathExists=!/
END
  done
}

# After a power cut in the middle of an installation, apt installs nothing until that one is finished.
if [ "$packages" = 1 ] && have dpkg && have apt-get &&
  { [ -n "$(ls /var/lib/dpkg/updates)" ] || dpkg-query --show --showformat='${db:Status-Abbrev}\n' | grep '^.[HUFWt]' >/dev/null; }; then
  step "an interrupted installation of packages"
  export DEBIAN_FRONTEND=noninteractive
  # It fails for a package that was only partly unpacked, which apt then installs again.
  patiently dpkg --configure --pending --force-confold 2>/dev/null || true
  patiently apt-get install -y -qq --fix-broken --no-install-recommends --no-remove -o Dpkg::Options::=--force-confold ||
    note "it could not be finished: the end of what apt said is above"
fi

lists_updated=0
update_lists() {
  [ "$lists_updated" = 1 ] || patiently apt-get update -qq ||
    stop "the distribution's packages cannot be listed: look at the link and /etc/apt, then run this again"
  lists_updated=1
}

# Looks at the Podman that is installed, or else at the one that apt would install.
check_podman() {
  local oldest=4.3 version
  if have podman; then
    version=$(podman --version | sed -nE 's/^podman version ([0-9.]+).*/\1/p')
  elif [ "$packages" = 1 ] && have apt-get; then
    update_lists
    version=$(LC_ALL=C apt-cache policy podman | sed -nE 's/^ *Candidate: ([0-9]+:)?([0-9][0-9.]*).*/\2/p')
  else
    return 0
  fi
  if printf '%s\n' "$oldest" "${version:-0}" | sort -VC; then return 0; fi
  local lack="Bramble needs Podman $oldest or newer, and this system has ${version:-none}"
  [ "${BRAMBLE_OR_DOCKER:-0}" = 1 ] || stop "$lack: use --engine docker"
  note "$lack: the board gets Docker, which takes more memory"
  engine=docker
}
if [ "$engine" = podman ] && [ "$chosen_engine" != podman ]; then check_podman; fi

missing=()
need() { have "$1" || [ -x "/usr/sbin/$1" ] || [ -x "/sbin/$1" ] || missing+=("$2"); }
if [ "$engine" = podman ]; then
  need podman podman
  need crun crun
else
  need dockerd docker.io
fi
need ip iproute2
need wg wireguard-tools
need nft nftables
need conntrack conntrack
need iptables iptables
need nsenter util-linux
need sysctl procps
need unbound unbound
modinfo wireguard >/dev/null 2>&1 || need wireguard-go wireguard-go
[ -e /etc/ssl/certs/ca-certificates.crt ] || missing+=(ca-certificates)
# An engine of another origin than Debian's is as good.
if [ -S /var/run/docker.sock ]; then
  for index in "${!missing[@]}"; do [ "${missing[$index]}" != docker.io ] || unset "missing[$index]"; done
fi
# Where the kernel has AppArmor switched on, Docker starts no container without its parser, and Podman confines none.
if grep -qs Y /sys/module/apparmor/parameters/enabled && [[ " ${missing[*]} " =~ \ (docker.io|podman)\  ]]; then
  need apparmor_parser apparmor
fi

# The client is a package of its own from Debian 13 on. Before that, and on Ubuntu, it is part of docker.io.
lacks_docker_client() {
  [ "$engine" = docker ] && ! have docker && grep -q '^Recommends:.* docker-cli' <<<"$(apt-cache show docker.io 2>/dev/null)"
}
# A package whose absence does not stop an installation, and what the board lacks without it. From the package lists that are
# there: a site may be offline.
install_if_possible() {
  if [ "$packages" != 1 ] || ! have apt-get; then return; fi
  DEBIAN_FRONTEND=noninteractive patiently apt-get install -y -qq --no-install-recommends --no-remove \
    -o Acquire::Retries=0 -o Acquire::http::Timeout=10 "$1" 2>/dev/null || note "$1 could not be installed: $2"
}
if [ ${#missing[@]} -gt 0 ]; then
  step "engine and tools from the distribution"
  [ "$packages" = 1 ] || stop "these packages are missing: ${missing[*]}"
  have apt-get || stop "knows apt only: install these yourself, then run this again: ${missing[*]}"
  have arping || missing+=(iputils-arping)
  export DEBIAN_FRONTEND=noninteractive
  if [[ " ${missing[*]} " == *" unbound "* ]]; then keep_unbound_off; fi
  update_lists
  if lacks_docker_client; then missing+=(docker-cli); fi
  note "${missing[*]}"
  patiently apt-get install -y -qq --no-install-recommends "${missing[@]}" ||
    stop "could not install ${missing[*]}: the end of what apt said is above"
  # Bramble's package keeps them for as long as it is installed; after that `apt-get autoremove` may remove them.
  if have dpkg; then apt-mark auto "${missing[@]}" >/dev/null; fi
else
  have arping || install_if_possible iputils-arping "this board answers for no Service's own address on the LAN"
  if lacks_docker_client; then install_if_possible docker-cli "this board has no docker command, as for 'docker load'"; fi
fi
if grep -qsx DEVTYPE=wlan /sys/class/net/*/uevent && ! have iw && [ ! -x /usr/sbin/iw ]; then
  install_if_possible iw "this board does not report the name and signal of its Wi-Fi"
fi
if [[ " ${missing[*]} " == *" nftables "* ]]; then require_kernel "Only the packages above were installed"; fi
if [ "$engine" = podman ] || [ "$chosen_engine" = podman ]; then
  step "engine"
  "$scratch/bramble" engine "$engine" | sed 's/^/  /' ||
    stop "the engine is not set up: see above; 'bramble engine $engine --yes' changes that of a board with pods"
fi
examine "checks by bramble doctor"

# --- The program and its service.

if [ -n "$registry_ca" ]; then
  step "registry"
  install -D -m 644 "$ca_file" "/etc/docker/certs.d/$registry/ca.crt"
  note "the engine trusts $registry by the CA in $ca_file"
fi

# The release is also an apt repository. A source that the user wrote is left as it is, and so is its key.
add_apt_source() {
  local source=/etc/apt/sources.list.d/bramble.sources keyring=/etc/apt/keyrings/bramble-keyring.asc
  local mark="# Written by Bramble's install.sh, and removed when the package is purged."
  if [ -e "$source" ] && ! grep -qxF "$mark" "$source"; then return; fi
  if grep -rqsF --exclude="${source##*/}" "$keyring" /etc/apt/sources.list /etc/apt/sources.list.d; then return; fi
  if [[ $apt_url =~ ^[^/]*//[^/]*@ ]]; then
    note "apt's sources are not changed, because every user could read the URL's password there: see 'man apt_auth.conf'"
    return
  fi
  fetch_checked bramble-keyring.asc
  install -D -m 644 "$scratch/bramble-keyring.asc" "$keyring"
  printf '%s\n' "$mark" "Types: deb" "URIs: ${apt_url%/}/" "Suites: ./" "Signed-By: $keyring" |
    install -D -m 644 /dev/stdin "$source"
  note "apt takes newer versions from ${apt_url%/}/"
}

step "program"
if have dpkg; then
  if [ "$(dpkg-query --show --showformat='${db:Status-Status} ${Version}' bramble 2>/dev/null)" = "installed $(dpkg-deb --field "$scratch/$wanted" Version)" ] &&
    cmp -s /usr/lib/bramble/bramble "$scratch/bramble"; then
    note "$version is installed already"
  else
    patiently dpkg --install --force-confold "$scratch/$wanted" ||
      stop "the package could not be installed: the end of what dpkg said is above"
    note "installed $version"
  fi
  if [ -n "$apt_url" ] && grep -q '  bramble-keyring[.]asc$' "$scratch/SHA256SUMS"; then add_apt_source; fi
  bramble=/usr/bin/bramble
else
  bramble=/usr/local/bin/bramble
  replaced=0
  # In one step each: they may be running.
  place() {
    ! cmp -s "$2" "$3" || return 0
    install -D -m "$1" "$2" "$3.new"
    sync "$3.new"
    mv "$3.new" "$3"
    replaced=1
  }
  echo "${version#bramble }" >"$scratch/version"
  place 755 "$scratch/bramble" /usr/local/lib/bramble/bramble
  place 644 "$scratch/version" /usr/local/lib/bramble/version
  place 755 "$scratch/bramble-starter" "$bramble"
  mkdir -p /etc/bramble
  [ -e /etc/bramble/config.yaml ] || cp "$scratch/config.yaml" /etc/bramble/config.yaml
  if [ -d /etc/systemd/system ]; then
    for unit in bramble.service bramble-pods.service; do
      sed 's:/usr/bin/bramble:/usr/local/bin/bramble:' "$scratch/$unit" >"/etc/systemd/system/$unit"
    done
    if booted_with_systemd; then
      systemctl daemon-reload
      systemctl enable --quiet bramble
      systemctl enable --quiet --now bramble-pods
      [ $replaced = 0 ] || systemctl try-restart bramble || stop "bramble does not start: see journalctl -u bramble"
    fi
  fi
  note "installed $version as $bramble"
fi
current=$("$bramble" version)
[ "$current" = "$version" ] || note "this board stays on $current, which its fleet installed"

# --- The fleet.

[ "$no_fleet" != 1 ] || exit 0
step "fleet"
board=()
[ -z "$name" ] || board+=(--name "$name")
[ -z "$address" ] || board+=(--address "$address")
if [ -e "$data/identity.json" ]; then
  note "this board belongs to a fleet already"
elif [ -n "$join" ]; then
  [ "$voter" != 1 ] || board+=(--voter)
  BRAMBLE_TOKEN=$token "$bramble" join "$join" "${board[@]}" | sed -n '1s/^/  /p'
else
  [ -z "$fleet" ] || board+=(--fleet "$fleet")
  "$bramble" init "${board[@]}" | sed -n '1s/^/  /p'
fi
[ -e "$data/identity.json" ] || stop "the board is part of no fleet: see above"

step "service"
if booted_with_systemd; then
  [ "$engine" = podman ] || systemctl start docker || stop "the Docker engine does not start: see journalctl -u docker"
  # Returns when the board looks after its pods.
  systemctl start bramble || stop "bramble does not start: see journalctl -u bramble"
  "$bramble" status --wait "${wait_seconds}s" || stop "the board did not become Ready within $wait_seconds s: see journalctl -u bramble"
else
  note "this system was not booted with systemd: start the engine, then run: $bramble run"
fi

step "done"
if [ -e "$data/admin.kubeconfig" ]; then
  cat <<END
  See the fleet:           $bramble get boards
  In a browser:            $bramble dashboard
  With kubectl:            kubectl --kubeconfig $data/admin.kubeconfig get nodes
  Add a board, from here:  $bramble token create     (then install.sh --join … --token … there)
END
else
  note "See the fleet from a board that votes: bramble get boards"
fi
note "What it says:            journalctl -u bramble -f"
note "Settings:                /etc/bramble/config.yaml"
note "Remove it again:         $bramble uninstall"
