#!/bin/bash
# Gives a lab board a root of its own, and runs a command in it. It runs in the board's new mount namespace.
#
#   board-root.sh DIRECTORY [--read-only PATH]… [--shared PATH]… -- CMD…
#
# The root shows the machine's files. What the board changes goes to DIRECTORY/root, and lasts through its power cuts.
# DIRECTORY is the board's own, and each PATH is the machine's: these are mounted at their usual places.
set -euo pipefail
directory=$1
shift
lab=$(dirname "$directory")
changes=$directory/root
root=/run/root
mask=$(umask)
umask 022

# overlay PLACE UPPER WORK. It is volatile, because its end at a power cut would otherwise flush the machine's whole disk.
overlay() {
  rm -rf "$3"
  mkdir -p "$2" "$3" "$root$1"
  chmod --reference="$1" "$2"
  mount -t overlay -o "noatime,lowerdir=$1,upperdir=$2,workdir=$3,index=off,volatile" board "$root$1"
}
own() { overlay "$1" "$changes$1" "$directory/work/${1//\//-}"; }
bind() {
  mkdir -p "$root$1"
  mount --rbind "$1" "$root$1"
}

if [ ! -d "$changes" ]; then
  # A new board has nothing of a Bramble on the machine, and sees no other board. An overlay takes the device 0:0 for a deleted file.
  mkdir -p "$changes$lab"
  mknod "$directory/deleted" c 0 0
  hidden=()
  for path in /etc/bramble /var/lib/bramble{,-compose,-program} "$lab"/b{1..254}; do
    [ "$path" = "$directory" ] || hidden+=("$changes$path")
  done
  mkdir "$changes/etc"
  perl -e '$file = shift; link $file, $_ or die "$_: $!" for @ARGV' "$directory/deleted" "${hidden[@]}"
  rm "$directory/deleted"
fi

mount -t tmpfs board /run
own /
# An overlay shows one file system. Some, such as the FAT of /boot, cannot be part of one: the board does without them.
for place in /* /var/*; do
  case $place in /dev | /proc | /run | /sys) continue ;; esac
  if [ -d "$place" ] && [ ! -L "$place" ] && mountpoint -q "$place"; then own "$place" || true; fi
done
# Other labs are hidden, too.
mount -t tmpfs -o mode=755 board "$root$(dirname "$lab")"
own "$lab"
bind "$directory"
# As on Raspberry Pi OS. Otherwise the kernel would count a new access time as its reader's write.
mount -o remount,bind,noatime "$root$directory"

overlay /dev /run/dev/upper /run/dev/work
bind /dev/pts
mount -t tmpfs board "$root/dev/shm"
bind /sys
mount -t proc proc "$root/proc"
mount -t tmpfs -o mode=755 board "$root/run"

while [ "$1" != -- ]; do
  mkdir -p "$2"
  bind "$2"
  [ "$1" = --shared ] || mount -o remount,bind,ro "$root$2"
  shift 2
done
shift

cd "$root"
pivot_root . .
umount --lazy .
cd /
umask "$mask"
exec "$@"
