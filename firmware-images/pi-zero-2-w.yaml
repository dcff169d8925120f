# Raspberry Pi Zero 2 W.
board: pi-zero-2-w
title: Raspberry Pi Zero 2 W
debian: { suite: bookworm }
kernel:
  package: linux-image-arm64
  modules:
    # First, because the board cannot restart without it.
    - bcm2835_wdt
    # The card's controller.
    - bcm2835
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
  deviceTrees: [bcm2837-rpi-zero-2-w.dtb]
  # No picture is drawn by the graphics processor, which otherwise keeps 64 MB.
  config: [gpu_mem=16]
firmwarePackages: [firmware-brcm80211]
packages: [wpasupplicant, wireless-regdb, iw]
consoles: ["ttyS1,115200", tty0]
commandLine: [cgroup_enable=memory, cgroup_memory=1, cma=16M, rootwait]
partitions: { table: dos, bootMib: 256, rootMib: 2048, dataMib: 192 }
root:
  readMostly: true
  why: Its card is the weakest part of the board, and power goes without notice.
limits: [under-voltage, ribbon-cameras, overlays, second-radio]
caveats:
  - It was never started on a real board. firmware-images/README.md says how far it was tried.
  - 512 MB of memory are enough for an agent and a few pods, but not for a voter.
