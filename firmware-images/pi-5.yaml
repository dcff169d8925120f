# Raspberry Pi 5. Debian's kernel has no device tree for the Pi 500 or the Compute Module 5.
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
  modules:
    # First, because the board cannot restart without it.
    - bcm2835_wdt
    # The card's controller, its pins, its power and its signal voltage.
    - pinctrl_brcmstb_bcm2712
    - gpio_brcmstb
    - fixed
    - gpio_regulator
    - sdhci_brcmstb
    # Disks on PCIe.
    - irq_bcm2712_mip
    - nvme
    # Disks on USB, which is part of the chip RP1.
    - rp1_pci
    - clk_rp1
    - pinctrl_rp1
    - dwc3
    - xhci_plat_hcd
    - uas
    - usb_storage
    - sd_mod
boot:
  method: raspberry-pi
  # Its boot program is in a chip of its own, not on the card.
  firmwareFiles: []
  deviceTrees: [bcm2712-rpi-5-b.dtb]
  # On newer boards (D0 chip), the firmware loads the same tree and then this overlay. The board keeps its name, by which the
  # radio's settings are found.
  overlays:
    - { name: bcm2712d0, base: bcm2712-rpi-5-b.dtb, result: bcm2712-d-rpi-5-b.dtb }
firmwarePackages: [firmware-brcm80211]
packages: [wpasupplicant, wireless-regdb, iw]
# The three-pin connector beside the video sockets.
consoles: ["ttyAMA10,115200", tty0]
commandLine: [cgroup_enable=memory, cgroup_memory=1, rootwait]
partitions: { table: dos, bootMib: 320, rootMib: 1536, dataMib: 192 }
root:
  readMostly: true
  why: Its card is the weakest part of the board, and power goes without notice.
limits: [under-voltage, ribbon-cameras, overlays, fan, one-slot]
caveats:
  - It was never started on a real board. firmware-images/README.md says how far it was tried.
  - Update the board's own boot program first, with rpi-eeprom-update.
  - Its kernel comes from Debian 13's backports, which Debian's security team does not maintain.
