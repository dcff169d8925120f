# Raspberry Pi Zero 2 W.
board: pi-zero-2-w
title: Raspberry Pi Zero 2 W
debian: { suite: bookworm }
kernel:
  package: linux-image-arm64
  modules: [bcm2835, sdhci_iproc]
boot:
  method: raspberry-pi
  uBoot: rpi_3
  firmwareFiles: [bootcode.bin, start.elf, fixup.dat, start_cd.elf, fixup_cd.dat]
  deviceTrees: [bcm2837-rpi-zero-2-w.dtb]
  # No picture is drawn by the graphics processor, which otherwise keeps 64 MB.
  config: [gpu_mem=16]
firmwarePackages: [firmware-brcm80211]
packages: [wpasupplicant, wireless-regdb]
consoles: ["ttyS1,115200", tty0]
commandLine: [cgroup_enable=memory, cgroup_memory=1, cma=16M, rootwait]
partitions: { table: dos, bootMib: 256, rootMib: 2048, dataMib: 192 }
root:
  readMostly: true
  why: Its card is the weakest part of the board, and power goes without notice.
caveats:
  - >-
    Wi-Fi is its only network, and Debian has firmware for one of the two radios that were built in: boards with the
    other one (BCM43436) need brcmfmac43436-sdio.bin and .txt of the Raspberry Pi's own distribution in
    /usr/lib/firmware/brcm, or a USB network adapter.
  - 512 MB of memory, which is enough for an agent and a few pods, not for a voter.
  - Not built yet, and not seen on a board. What it is made from is that of pi-4.
  - U-Boot and its two slots were tried under QEMU only. Try a system upgrade on a board within reach first.
