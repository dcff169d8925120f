# Raspberry Pi 4 Model B, Raspberry Pi 400 and Compute Module 4.
board: pi-4
title: Raspberry Pi 4
debian: { suite: bookworm }
kernel:
  package: linux-image-arm64
  modules:
    - sdhci_iproc
    # The card's voltage.
    - gpio_regulator
    # Disks on USB, whose controller the firmware must load.
    - reset_raspberrypi
    - xhci_pci
    - uas
    - usb_storage
    - sd_mod
boot:
  method: raspberry-pi
  uBoot: rpi_4
  firmwareFiles: [start4.elf, fixup4.dat, start4cd.elf, fixup4cd.dat]
  deviceTrees: [bcm2711-rpi-4-b.dtb, bcm2711-rpi-400.dtb, bcm2711-rpi-cm4-io.dtb]
firmwarePackages: [firmware-brcm80211]
packages: [wpasupplicant, wireless-regdb]
consoles: ["ttyS1,115200", tty0]
commandLine: [cgroup_enable=memory, cgroup_memory=1, rootwait]
partitions: { table: dos, bootMib: 256, rootMib: 2048, dataMib: 192 }
root:
  readMostly: true
  why: Its card is the weakest part of the board, and power goes without notice.
caveats:
  - Built and read back only without U-Boot and the second slot, and not seen on a board.
  - U-Boot and its two slots were tried under QEMU only. Try a system upgrade on a board within reach first.
