# Boards and servers that start by UEFI: with firmware of their own, or with a U-Boot that offers it.
board: generic-arm64
title: Generic arm64 with UEFI
debian: { suite: bookworm }
kernel:
  package: linux-image-arm64
  modules:
    - virtio_pci
    - virtio_blk
    - nvme
    - ahci
    - sd_mod
    - xhci_pci
    - uas
    - usb_storage
    - sdhci_pci
    - sdhci_acpi
    - dw_mmc_pltfm
boot:
  method: uefi
  loader: systemd-boot
firmwarePackages: [firmware-realtek]
packages: [wpasupplicant, wireless-regdb]
consoles: [tty0]
partitions: { table: gpt, bootMib: 128, rootMib: 1280, dataMib: 192 }
root:
  readMostly: true
  why: Nothing in it changes between two flashings, and many of these boards boot from cards too.
caveats:
  - The device tree is the firmware's own; a board whose firmware has none or an old one may lack devices.
  - Not built yet, and not seen on a board of any maker. Its way of starting is tried under QEMU, with a tiny root.
  - The card has one slot, so bramble upgrade replaces the program but not the system.
