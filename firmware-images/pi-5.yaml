# Raspberry Pi 5, 500 and Compute Module 5.
#
# Debian 12 knows no more of this board than its processor and its card: the kernel of its backports (6.12) has a device
# tree without the chip (RP1) that network and USB hang on. Debian 13's backports have one with it, so this image is
# Debian 13 with that kernel.
board: pi-5
title: Raspberry Pi 5
debian: { suite: trixie }
kernel:
  package: linux-image-arm64
  suite: trixie-backports
  modules: [sdhci_brcmstb, sd_mod, usb_storage, uas, nvme]
boot:
  method: raspberry-pi
  # Its boot program is in a chip of its own, not on the card.
  firmwareFiles: []
  deviceTrees: [bcm2712-rpi-5-b.dtb, bcm2712-d-rpi-5-b.dtb]
firmwarePackages: [firmware-brcm80211]
packages: [wpasupplicant, wireless-regdb]
# The three-pin connector beside the video sockets.
consoles: ["ttyAMA10,115200", tty0]
commandLine: [cgroup_enable=memory, cgroup_memory=1, rootwait]
partitions: { table: dos, bootMib: 320, rootMib: 1536, dataMib: 192 }
root:
  readMostly: true
  why: Its card is the weakest part of the board, and power goes without notice.
caveats:
  - Not built yet, and not seen on a board. Update the board's own boot program (rpi-eeprom-update) before.
  - Debian 13 with a kernel of its backports, which Debian's security team does not look after.
  - The card has one slot, so bramble upgrade replaces the program but not the system.
