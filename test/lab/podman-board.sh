#!/bin/bash
# Keeps the Podman of a lab board apart from all others; runs on that board: podman-board.sh DATA CGROUP
set -euo pipefail
data=$1 cgroup=$2
mkdir -p /etc/containers /var/lib/containers
printf '[storage]\ndriver = "overlay"\ngraphroot = "%s"\nrunroot = "/run/containers/storage"\n' "$data" >/etc/containers/storage.conf
# Podman's record of the layers that it has seen. The machine may have one, too.
mount -t tmpfs board /var/lib/containers
if [ -d /run/clock ]; then
  # Podman dates a container's end by a file here, and Go gets file times from the kernel. bindfs shows those of the board's clock.
  mkdir -p /run/podman-exits /run/libpod/exits
  bindfs /run/podman-exits /run/libpod/exits
fi

if [ -e /sys/fs/cgroup/cgroup.controllers ]; then hierarchies=(/sys/fs/cgroup/); else
  # crun refuses a machine that has controllers in both versions of cgroups, so the board sees only version 1.
  if mountpoint -q /sys/fs/cgroup/unified; then
    umount /sys/fs/cgroup/unified
    # crun still makes directories here, and systemd mounts /sys/fs/cgroup read-only.
    mount -t tmpfs board /sys/fs/cgroup/unified
  fi
  hierarchies=(/sys/fs/cgroup/*/)
fi
# Podman has no setting for the parent of its containers' cgroups.
for hierarchy in "${hierarchies[@]}"; do
  [ -e "$hierarchy/cgroup.procs" ] || continue
  parent=$hierarchy
  for name in ${cgroup//\// }; do
    mkdir -p "$parent/$name"
    # A new group has no processors or memory nodes in version 1, and no controllers in version 2.
    if [ -e "$parent/cpuset.memory_migrate" ]; then cp "$parent"/cpuset.{cpus,mems} "$parent/$name"; fi
    if [ -e "$parent/cgroup.controllers" ]; then sed 's/\</+/g' "$parent/cgroup.controllers" >"$parent/cgroup.subtree_control"; fi
    parent=$parent/$name
  done
  mkdir -p "$hierarchy/libpod_parent"
  mount --bind "$parent" "$hierarchy/libpod_parent"
done
