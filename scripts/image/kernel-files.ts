/** Finds the kernel's files in a root. Their places differ between Debian's releases. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "#lib/errors.ts";
import { parseDeviceTree, type TreeNode } from "./device-tree.ts";

export interface KernelFiles {
  readonly image: string;
  readonly modules: string;
  /** The directory of the Raspberry Pis' trees. */
  readonly deviceTrees: string;
}

/** Throws `UsageError` unless the root has exactly one kernel. */
export function kernelOf(root: string): KernelFiles {
  const [release, ...others] = readdirSync(join(root, "usr/lib/modules"));
  if (release === undefined || others.length > 0) {
    throw new UsageError(`the root has ${others.length + 1} kernels, and must have one: see the recipe's packages`);
  }
  const modules = join(root, "usr/lib/modules", release);
  const firstOf = (paths: readonly string[]) => paths.find((path) => existsSync(path)) ?? paths[0] ?? "";
  return {
    modules,
    image: firstOf([join(root, "boot", `vmlinuz-${release}`), join(modules, "vmlinuz")]),
    deviceTrees: firstOf([join(root, `usr/lib/linux-image-${release}`, "broadcom"), join(modules, "dtb/broadcom")]),
  };
}

/** Throws `UsageError` if the kernel has no tree of this name. */
export function readDeviceTree({ deviceTrees }: KernelFiles, name: string): TreeNode[] {
  const path = join(deviceTrees, name);
  if (!existsSync(path)) throw new UsageError(`the kernel has no device tree ${name}: take it out of the recipe`);
  return parseDeviceTree(readFileSync(path), name);
}
