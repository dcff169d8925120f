/** Debian's arm64 kernel, boot loaders and busybox, unpacked without running anything. That takes seconds, not minutes. */
import { existsSync, mkdirSync, readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { mirrorOptions } from "#scripts/image/make-root.ts";
import type { Recipe } from "#scripts/image/recipe.ts";
import { initrdProgram, kernelPackageOf, sourcesOf } from "#scripts/image/root-packages.ts";
import { runProgram } from "#scripts/image/run-program.ts";
import { imagesDirectory } from "./image-work.ts";

const bootPackages = [initrdProgram, "busybox-static", "raspi-firmware", "u-boot-rpi", "systemd-boot-efi"];

/** Returns the root's directory. It is kept for other recipes with the same kernel, and for the next run. */
export async function unpackDebian(recipe: Recipe, log: string): Promise<string> {
  const { debian, kernel } = recipe;
  const root = join(imagesDirectory, `unpacked-${kernel.package}-${kernel.suite ?? debian.suite}`);
  if (existsSync(root)) return root;
  const partial = `${root}.partial`;
  mkdirSync(imagesDirectory, { recursive: true });
  await runProgram(["rm", "-rf", "--one-file-system", partial], { log });
  const options = ["--arch=arm64", "--variant=extract", "--mode=root", "--skip=check/qemu", ...(await mirrorOptions())];
  const include = `--include=${[kernelPackageOf(recipe), ...bootPackages].join(",")}`;
  await runProgram(["mmdebstrap", ...options, include, debian.suite, partial, ...sourcesOf(recipe)], { log });
  // Debian 12's packages rely on the installer's links from / to /usr.
  for (const path of ["lib/modules", "bin/busybox"]) {
    if (existsSync(join(partial, path))) renameSync(join(partial, path), join(partial, "usr", path));
  }
  const [release = ""] = readdirSync(join(partial, "usr/lib/modules"));
  await runProgram(["depmod", "--basedir", join(partial, "usr"), release], { log });
  renameSync(partial, root);
  return root;
}
