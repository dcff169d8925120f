# Raspberry Pi 4 Model B, Raspberry Pi 400 and Compute Module 4.
board: pi-4
title: Raspberry Pi 4
debian: { suite: bookworm }
kernel:
  package: linux-image-arm64
  modules:
    # First, because the board cannot restart without it.
    - bcm2835_wdt
    # The card's controller, its power and its signal voltage.
    - sdhci_iproc
    - fixed
    - gpio_regulator
    # Disks on USB, whose controller the firmware must load.
    - reset_raspberrypi
    - xhci_pci
    - uas
    - usb_storage
    - sd_mod
    # The USB ports of the Compute Module's carrier board.
    - phy_generic
    - dwc2
boot:
  method: raspberry-pi
  uBoot: rpi_4
  firmwareFiles: [start4.elf, fixup4.dat, start4cd.elf, fixup4cd.dat]
  deviceTrees: [bcm2711-rpi-4-b.dtb, bcm2711-rpi-400.dtb, bcm2711-rpi-cm4-io.dtb]
firmwarePackages: [firmware-brcm80211]
packages: [wpasupplicant, wireless-regdb, iw]
consoles: ["ttyS1,115200", tty0]
commandLine: [cgroup_enable=memory, cgroup_memory=1, rootwait]
partitions: { table: dos, bootMib: 256, rootMib: 2048, dataMib: 192 }
root:
  readMostly: true
  why: Its card is the weakest part of the board, and power goes without notice.
limits: [under-voltage, ribbon-cameras, overlays]
caveats:
  - It was never started on a real board. firmware-images/README.md says how far it was tried.
