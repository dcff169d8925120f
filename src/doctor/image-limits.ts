/** The possible limits of a board's OS image. Each image's recipe names its own. A test compares them with the guide. */

/** The file in the OS image that lists its limits, one name per line. */
export const imageLimitsPath = "/usr/lib/bramble-image/limits";

export const imageLimitNames = [
  "under-voltage",
  "fan",
  "ribbon-cameras",
  "overlays",
  "second-radio",
  "one-slot",
] as const;
export type ImageLimit = (typeof imageLimitNames)[number];

export const imageLimits: Readonly<Record<ImageLimit, { what: string; why: string; fix: string }>> = {
  "under-voltage": {
    what: "the supply voltage cannot be measured",
    why: "this kernel lacks the Raspberry Pi's voltage sensor, so a weak power supply is never reported",
    fix: "use the board's own power supply, or install Bramble on Raspberry Pi OS",
  },
  fan: {
    what: "the fan does not turn, and the temperature cannot be measured",
    why: "Debian's device tree has neither, so a busy board slows down without a warning",
    fix: "use a passive cooler or a fan that always runs, or install Bramble on Raspberry Pi OS",
  },
  "ribbon-cameras": {
    what: "cameras on the ribbon cable do not work",
    why: "Debian's kernel lacks what libcamera needs",
    fix: "use a USB camera, or install Bramble on Raspberry Pi OS",
  },
  overlays: {
    what: "dtoverlay and dtparam in config.txt have no effect",
    why: "the Raspberry Pi's overlays do not fit Debian's device trees, so SPI and hats that need an overlay stay off",
    fix: "for such hats, install Bramble on Raspberry Pi OS",
  },
  "second-radio": {
    what: "one of the two Wi-Fi chips of this model needs firmware that Debian lacks",
    why: "a board with the BCM43436 has no wlan0",
    fix: "copy brcmfmac43436-sdio.bin, .txt and .clm_blob from Raspberry Pi OS to the boot partition",
  },
  "one-slot": {
    what: "bramble upgrade replaces the program, but not the system",
    why: "the card has one slot",
    fix: "flash a newer image for a newer kernel or Debian",
  },
};
