# QEMU's machine `virt`: what the tests boot, and a board to try things on without one.
board: virt
title: QEMU virt (arm64)
debian: { suite: bookworm }
kernel:
  package: linux-image-arm64
  modules: [virtio_pci, virtio_mmio, virtio_blk]
boot:
  # Start QEMU with -bios /usr/lib/u-boot/qemu_arm64/u-boot.bin, of the package u-boot-qemu.
  method: u-boot
# Not used here: with it, the tests boot a tiny root as generic-arm64 is booted.
packages: [systemd-boot-efi]
consoles: ["ttyAMA0"]
# An emulated boot takes many minutes.
trialSeconds: 900
partitions: { table: dos, bootMib: 64, rootMib: 1280, dataMib: 192 }
root:
  readMostly: true
  why: The tests are to meet what the other boards have.
caveats:
  - Not for a board. It has drivers for QEMU's disks and cards alone in its first file system.
