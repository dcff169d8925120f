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
    # On most small boards, these switch the power of cards and USB ports.
    - fixed
    - gpio_regulator
boot:
  method: uefi
  loader: systemd-boot
firmwarePackages: [firmware-realtek]
packages: [wpasupplicant, wireless-regdb, iw]
consoles: [tty0]
partitions: { table: gpt, bootMib: 128, rootMib: 1280, dataMib: 192 }
root:
  readMostly: true
  why: Nothing in it changes between two flashings, and many of these boards boot from cards too.
limits: [one-slot]
caveats:
  - It was never started on a real board. firmware-images/README.md says how far it was tried.
  - The device tree is the firmware's own, so the build cannot check the drivers. With an old tree, devices may be missing.
