/** Makes the three file systems of an image as files, without mounting any. */
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { UsageError } from "#lib/errors.ts";
import { bootTexts, initrdName, kernelName, piKernelName, uBootName } from "./boot-texts.ts";
import { overlaySource } from "./device-tree.ts";
import { type KernelFiles, kernelOf, readDeviceTree } from "./kernel-files.ts";
import { layoutOf, mibBytes } from "./layout.ts";
import { makeInitrd } from "./make-initrd.ts";
import { hasSlots, type Overlay, type Recipe, recipesDirectory } from "./recipe.ts";
import { runProgram } from "./run-program.ts";
import { fitForSlot } from "./slot-files.ts";

export interface PartitionFiles {
  readonly boot: string;
  readonly root: string;
  readonly data: string;
}

/** Throws `UsageError` where something does not fit, or is not there. */
export async function makePartitions(
  recipe: Recipe,
  version: string,
  { root, work, log }: { root: string; work: string; log: string },
): Promise<PartitionFiles> {
  const initrd = join(work, "initrd.img");
  makeInitrd(recipe, kernelOf(root), join(root, "bin/busybox"), initrd);
  if (hasSlots(recipe)) fitForSlot(recipe, version, root, initrd);
  const files = { boot: join(work, "boot.part"), root: join(work, "root.part"), data: join(work, "data.part") };
  for (const { role, sizeBytes } of layoutOf(recipe).partitions) {
    if (role === "spare") continue;
    rmSync(files[role], { force: true });
    writeFileSync(files[role], "");
    truncateSync(files[role], sizeBytes);
  }
  await makeBoot(recipe, { root, initrd, work, log }, files.boot);
  // Never written to: without a journal there is none to replay, and mounting it changes no byte.
  const settled = ["-O", "^has_journal", "-m", "0"];
  const content = (directory: string) => ["-d", directory];
  await makeExt4(files.root, "bramble-root", [...(recipe.root.readMostly ? settled : []), ...content(root)], log);
  // A journal of a size for the card that it will fill, not for the small partition that it is now.
  await makeExt4(files.data, "bramble-data", ["-J", "size=32", "-m", "1"], log);
  return files;
}

async function makeExt4(file: string, label: string, options: readonly string[], log: string): Promise<void> {
  await runProgram(
    ["mke2fs", "-q", "-F", "-t", "ext4", "-b", "4096", "-i", "16384", "-I", "256", "-L", label, ...options, file],
    { log },
  );
}

/** What lies on the boot partition: what starts the kernel, with one slot the kernel too, and the file that a person fills in. */
async function makeBoot(
  recipe: Recipe,
  { root, initrd, work, log }: { root: string; initrd: string; work: string; log: string },
  target: string,
): Promise<void> {
  const { boot } = recipe;
  const tree = mkdtempSync(join(work, "boot-"));
  const place = (from: string, path: string) => {
    mkdirSync(dirname(join(tree, path)), { recursive: true });
    copyFileSync(from, join(tree, path));
  };
  try {
    const kernel = kernelOf(root);
    if (hasSlots(recipe)) {
      const script = join(recipesDirectory, "u-boot/boot.cmd");
      await runProgram(["mkimage", "-A", "arm64", "-T", "script", "-C", "none", "-d", script, join(tree, "boot.scr")], {
        log,
      });
    } else {
      place(kernel.image, boot.method === "raspberry-pi" ? piKernelName : kernelName);
      place(initrd, initrdName);
    }
    if (boot.method === "raspberry-pi") {
      for (const name of boot.firmwareFiles) place(join(root, "usr/lib/raspi-firmware", name), name);
      for (const name of boot.deviceTrees) place(join(kernel.deviceTrees, name), name);
      for (const overlay of boot.overlays) await makeOverlay(overlay, kernel, join(tree, "overlays"), log);
      if (boot.uBoot !== undefined) {
        place(join(root, "usr/lib/u-boot", boot.uBoot, uBootName), uBootName);
        for (const name of boot.deviceTrees) await forbidPrompt(join(tree, name), log);
      }
    } else if (boot.method === "uefi") {
      place(join(root, "usr/lib/systemd/boot/efi/systemd-bootaa64.efi"), "EFI/BOOT/BOOTAA64.EFI");
    }
    for (const { path, text } of bootTexts(recipe)) {
      mkdirSync(dirname(join(tree, path)), { recursive: true });
      writeFileSync(join(tree, path), text);
    }
    place(join(recipesDirectory, "boot/bramble.example.yaml"), "bramble.example.yaml");
    requireSpace(tree, target);
    await runProgram(["mkfs.vfat", "-F", "32", "-n", "BRAMBLE", target], { log });
    await runProgram(["sh", "-c", 'mcopy -s -m -i "$0" "$1"/* ::', target, tree], { log });
  } catch (cause) {
    if (cause instanceof Error && "code" in cause && cause.code === "ENOENT" && "path" in cause) {
      throw new UsageError(`${recipe.board}: ${String(cause.path)} is in none of its packages: see its recipe`, {
        cause,
      });
    }
    throw cause;
  } finally {
    rmSync(tree, { recursive: true });
  }
}

async function makeOverlay(overlay: Overlay, kernel: KernelFiles, directory: string, log: string): Promise<void> {
  const input = overlaySource(readDeviceTree(kernel, overlay.base), readDeviceTree(kernel, overlay.result));
  mkdirSync(directory, { recursive: true });
  await runProgram(["dtc", "-q", "-O", "dtb", "-o", join(directory, `${overlay.name}.dtbo`), "-"], { input, log });
}

/**
 * U-Boot stops at its prompt for any byte on the serial pins, such as a GPS receiver's, unless its device tree forbids that.
 * The build `rpi_3` ignores this setting, because it has a tree of its own.
 */
export async function forbidPrompt(deviceTree: string, log: string): Promise<void> {
  await runProgram(["fdtput", "--auto-path", "--type", "i", deviceTree, "--", "/config", "bootdelay", "-2"], { log });
}

function requireSpace(tree: string, target: string): void {
  const bytes = treeBytes(tree);
  const bytesMax = statSync(target).size * 0.95;
  if (bytes <= bytesMax) return;
  const wantedMib = Math.ceil(bytes / 0.95 / mibBytes);
  throw new UsageError(`the boot partition is too small: give it a bootMib of ${wantedMib} in the recipe`);
}

function treeBytes(path: string): number {
  const { size } = statSync(path);
  if (!statSync(path).isDirectory()) return size;
  return readdirSync(path).reduce((sum, name) => sum + treeBytes(join(path, name)), 0);
}
