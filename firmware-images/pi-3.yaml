# Raspberry Pi 3 Model A+, B and B+, and Compute Module 3.
board: pi-3
title: Raspberry Pi 3
debian: { suite: bookworm }
kernel:
  package: linux-image-arm64
  # The card's controller is the SoC's own; the other one reaches the radio.
  modules: [bcm2835, sdhci_iproc]
boot:
  method: raspberry-pi
  uBoot: rpi_3
  firmwareFiles: [bootcode.bin, start.elf, fixup.dat, start_cd.elf, fixup_cd.dat]
  deviceTrees:
    - bcm2837-rpi-3-a-plus.dtb
    - bcm2837-rpi-3-b.dtb
    - bcm2837-rpi-3-b-plus.dtb
    - bcm2837-rpi-cm3-io3.dtb
firmwarePackages: [firmware-brcm80211]
packages: [wpasupplicant, wireless-regdb]
consoles: ["ttyS1,115200", tty0]
commandLine:
  # The Raspberry Pi's own kernels leave memory out of what containers are limited by; Debian's does not, and heeds both.
  - cgroup_enable=memory
  - cgroup_memory=1
  - cma=64M
  - rootwait
partitions: { table: dos, bootMib: 256, rootMib: 2048, dataMib: 192 }
root:
  readMostly: true
  why: Its card is the weakest part of the board, and power goes without notice.
caveats:
  - Not built yet, and not seen on a board. What it is made from is that of pi-4.
  - 1 GB of memory; it can be a voter of a small fleet, better not of a busy one.
  - U-Boot and its two slots were tried under QEMU only. Try a system upgrade on a board within reach first.
