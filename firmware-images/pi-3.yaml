# Raspberry Pi 3 Model A+, B and B+, and Compute Module 3.
board: pi-3
title: Raspberry Pi 3
debian: { suite: bookworm }
kernel:
  package: linux-image-arm64
  modules:
    # First, because the board cannot restart without it.
    - bcm2835_wdt
    # The card's controller, and the power of a Compute Module's eMMC.
    - bcm2835
    - fixed
    # Disks on USB.
    - phy_generic
    - dwc2
    - usb_storage
    - sd_mod
boot:
  method: raspberry-pi
  # The build rpi_3 would stop at its prompt for any byte on the serial pins.
  uBoot: rpi_arm64
  firmwareFiles: [bootcode.bin, start.elf, fixup.dat, start_cd.elf, fixup_cd.dat]
  deviceTrees:
    - bcm2837-rpi-3-a-plus.dtb
    - bcm2837-rpi-3-b.dtb
    - bcm2837-rpi-3-b-plus.dtb
    - bcm2837-rpi-cm3-io3.dtb
firmwarePackages: [firmware-brcm80211]
packages: [wpasupplicant, wireless-regdb, iw]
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
limits: [under-voltage, ribbon-cameras, overlays]
caveats:
  - It was never started on a real board. firmware-images/README.md says how far it was tried.
  - With 1 GB of memory, it can be a voter of a small fleet, but not of a busy one.
