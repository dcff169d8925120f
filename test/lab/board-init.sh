#!/bin/bash
# The first process of a lab board, in namespaces and a root of its own (board-root.sh): boots the board, then reaps orphans.
#
#   board-init.sh HOSTNAME ZONE [PROGRAMS] [CLOCK]
#
# ZONE is the time zone of a new board.
# PROGRAMS is a directory with the programs of another system, which come before the machine's.
# CLOCK is the directory of a used board's clock (board-clock.ts).
# Prints "ready" once the board can run programs.
set -e
name=$1 zone=$2 programs=${3:-} clock=${4:-}
mount -t tmpfs -o mode=755 board /var/log
# For users other than root, to whom the home directory with the checkout may be closed.
mkdir /run/checkout
mount --rbind -o ro "$(dirname "$0")/../.." /run/checkout
# A sysfs of this network namespace over the machine's, with the machine's cgroups in their usual place.
mkdir /run/cgroup
mount --rbind /sys/fs/cgroup /run/cgroup
mount -t sysfs sysfs /sys
mount --rbind /run/cgroup /sys/fs/cgroup
umount -l /run/cgroup
# Power that comes back is another boot.
cat /proc/sys/kernel/random/uuid >/run/boot-id
mount --bind /run/boot-id /proc/sys/kernel/random/boot_id
if [ ! -e /etc/lab-board ]; then
  ln -sfn "/usr/share/zoneinfo/$zone" /etc/localtime
  echo "$zone" >/etc/timezone
  [ -z "$clock" ] || install -m 755 "$clock/board-clock.so" /etc
  [ -z "$clock" ] || (umask 022 && echo /etc/board-clock.so >>/etc/ld.so.preload)
  touch /etc/lab-board
fi
hostname "$name"
echo "$name" >/etc/hostname
echo "127.0.0.1 localhost $name" >/etc/hosts
# The LAN's resolver would be at its first board, where none answers: a lab asks nobody outside.
rm -f /etc/resolv.conf
ip -4 -o address show dev eth0 | sed -En 's/.* inet ([0-9.]+)\.[0-9]+\/.*/nameserver \1.1/p' >/etc/resolv.conf
ip link set lo up
mkdir -p /run/systemd/timesync
if [ -n "$clock" ]; then
  mkdir /run/clock
  mount --bind "$clock" /run/clock
  mount --bind "$clock/timesync" /run/systemd/timesync
  # The machine's clock may have a battery.
  [ ! -d /sys/class/rtc ] || mount -t tmpfs board /sys/class/rtc
  # As after a real boot, whatever the machine has. Docker then drops forwarded packets that are not its own.
  echo 0 >/proc/sys/net/ipv4/ip_forward
else
  # The machine's clock is right, whoever keeps it: CronJobs need not wait for a time server.
  touch /run/systemd/timesync/synchronized
fi
[ -z "$programs" ] || mount --bind -o ro "$programs" /usr/local/sbin
# As systemd has it: what is mounted on the board can be seen in containers that ask for that.
mount --make-rshared /
echo ready
exec >/dev/null 2>&1 </dev/null
while :; do
  sleep 86400 &
  wait
done
