/** What the board's own boot program reads: which kernel to start, and what to tell it. Pure. */
import { hasSlots, type Recipe } from "./recipe.ts";

/** Names on the boot partition, or in a slot's `slotBootDirectory`. */
export const kernelName = "kernel.img";
/** For a Raspberry Pi's firmware, `kernel.img` is the name of a 32-bit kernel. */
export const piKernelName = "kernel8.img";
export const initrdName = "initrd.img";
export const uBootName = "u-boot.bin";
/** Where `boot.cmd` looks in a slot. */
export const slotBootDirectory = "boot/bramble";

export interface BootText {
  readonly path: string;
  readonly text: string;
}

/** The texts of the boot partition. */
export function bootTexts(recipe: Recipe): BootText[] {
  const { boot } = recipe;
  if (boot.method === "u-boot") return [];
  if (boot.method === "raspberry-pi") {
    const [start, words] = hasSlots(recipe)
      ? [[`kernel=${uBootName}`], consoleWords(recipe).join(" ")]
      : [[`kernel=${piKernelName}`, `initramfs ${initrdName} followkernel`], commandLine(recipe)];
    return [
      { path: "config.txt", text: firmwareConfig([...start, ...boot.config]) },
      { path: "cmdline.txt", text: `${words}\n` },
    ];
  }
  return [
    { path: "loader/loader.conf", text: "timeout 0\nconsole-mode keep\neditor no\n" },
    {
      path: "loader/entries/bramble.conf",
      text: `title Bramble\nlinux /${kernelName}\ninitrd /${initrdName}\noptions ${commandLine(recipe)}\n`,
    },
  ];
}

/** A slot's own arguments for its kernel, which U-Boot adds to the firmware's. */
export function slotArguments(recipe: Recipe): BootText {
  const consoles = recipe.boot.method === "raspberry-pi" ? [] : consoleWords(recipe);
  const words = [...consoles, ...systemWords(recipe), `bramble.trial_seconds=${recipe.trialSeconds}`];
  return { path: "args.env", text: `slot_args=${words.join(" ")}\n` };
}

export function commandLine(recipe: Recipe): string {
  return [...consoleWords(recipe), ...systemWords(recipe)].join(" ");
}

function consoleWords({ consoles }: Recipe): string[] {
  return consoles.map((console) => `console=${console}`);
}

/** The words with `bramble.` are read by the first program of `firmware-images/initrd`. */
function systemWords({ commandLine: words, root }: Recipe): string[] {
  return [
    `bramble.root=${root.readMostly ? "read-mostly" : "writable"}`,
    // eth0 and wlan0, whatever bus they are on: the files of this image name them so.
    "net.ifnames=0",
    "panic=10",
    ...words,
  ];
}

function firmwareConfig(more: readonly string[]): string {
  return `${[
    "# Written with the image. See docs/design/firmware-images.md.",
    "arm_64bit=1",
    "enable_uart=1",
    // Device trees under the names that the kernel's own sources give them.
    "upstream_kernel=1",
    ...more,
  ].join("\n")}\n`;
}
