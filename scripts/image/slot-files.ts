/** What a root needs to run in a slot: its own kernel, its description, and RAUC's settings. */
import { copyFileSync, cpSync, linkSync, mkdirSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { descriptionPath, keyringPath, type SystemDescription } from "#capabilities/upgrades/linux/system-files.ts";
import { initrdName, kernelName, slotArguments, slotBootDirectory } from "./boot-texts.ts";
import { kernelOf } from "./kernel-files.ts";
import { type Recipe, recipesDirectory } from "./recipe.ts";

export function fitForSlot(recipe: Recipe, version: string, root: string, initrd: string): void {
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  cpSync(join(recipesDirectory, "slots"), root, { recursive: true });
  write(descriptionPath, JSON.stringify({ compatible: recipe.board, version } satisfies SystemDescription));
  write("etc/rauc/system.conf", raucSettings(recipe.board));

  const boot = join(root, slotBootDirectory);
  rmSync(boot, { recursive: true, force: true });
  const { path, text } = slotArguments(recipe);
  write(join(slotBootDirectory, path), text);
  linkSync(realpathSync(kernelOf(root).image), join(boot, kernelName));
  copyFileSync(initrd, join(boot, initrdName));
}

export function raucSettings(compatible: string): string {
  return `[system]
compatible=${compatible}
bootloader=custom
bundle-formats=verity
# Bramble starts the trial, when it is this board's turn.
activate-installed=false
statusfile=/data/slots/rauc.status

[handlers]
bootloader-custom-backend=/usr/lib/bramble-image/slots

[keyring]
# Exists only while Bramble installs a bundle that the owner has signed for.
path=${keyringPath}
# The board's clock may be years behind.
use-bundle-signing-time=true

[slot.rootfs.0]
device=/dev/bramble/A
type=raw
bootname=A

[slot.rootfs.1]
device=/dev/bramble/B
type=raw
bootname=B
`;
}
