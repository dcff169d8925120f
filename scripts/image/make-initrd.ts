/** Makes a board's first file system: busybox, `firmware-images/initrd/init`, and the drivers of the card. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { gzipSync } from "node:zlib";
import { UsageError } from "#lib/errors.ts";
import { type CpioEntry, cpioArchive } from "./cpio.ts";
import { type KernelFiles, readDeviceTree } from "./kernel-files.ts";
import { moduleName, modulesToLoad } from "./kernel-modules.ts";
import { missingDrivers } from "./missing-drivers.ts";
import { type Recipe, recipesDirectory } from "./recipe.ts";

/** Without which the root cannot be laid together. */
const filesystemModules = ["ext4", "overlay"];
/** What ext4 asks for by another name; newer kernels have it built in without saying so. */
const checksumModule = "crc32c_generic";

/** `busybox` is a static one of the board's architecture. Throws `UsageError` for a driver that is missing. */
export function makeInitrd(recipe: Recipe, kernel: KernelFiles, busybox: string, target: string): void {
  requireDrivers(recipe, kernel);
  const init = join(recipesDirectory, "initrd/init");
  writeInitrd({ init, drivers: recipe.kernel.modules }, kernel.modules, busybox, target);
}

/** Throws `UsageError` unless the recipe's modules reach the storage and the watchdog in each of its device trees. */
function requireDrivers({ board, boot, kernel: { modules: wanted } }: Recipe, kernel: KernelFiles): void {
  if (boot.method !== "raspberry-pi") return;
  const text = (name: string) => readFileSync(join(kernel.modules, name), "utf8");
  const builtin = text("modules.builtin");
  const files = [...modulesToLoad(wanted, text("modules.dep"), builtin), ...builtin.split("\n")];
  const drivers = {
    aliases: text("modules.alias"),
    image: readFileSync(kernel.image),
    present: new Set(files.map(moduleName)),
  };
  const missing = [...boot.deviceTrees, ...boot.overlays.map(({ result }) => result)].flatMap((name) =>
    missingDrivers(readDeviceTree(kernel, name), drivers).map((line) => `  ${name}: ${line}`),
  );
  if (missing.length === 0) return;
  const remedy = `add the modules to kernel.modules in ${board}.yaml`;
  throw new UsageError(`the initramfs lacks drivers that ${board} needs to boot; ${remedy}:\n${missing.join("\n")}`);
}

/** The same with any script as `init`, which finds the modules to load in `/modules/order`. */
export function writeInitrd(
  { init, drivers }: { readonly init: string; readonly drivers: readonly string[] },
  modules: string,
  busybox: string,
  target: string,
): void {
  const text = (name: string) => readFileSync(join(modules, name), "utf8");
  const dependencies = text("modules.dep");
  const checksums = dependencies.includes(`/${checksumModule}.ko`) ? [checksumModule] : [];
  const wanted = [...drivers, ...checksums, ...filesystemModules];
  const files = modulesToLoad(wanted, dependencies, text("modules.builtin"));
  const loaded = files.map((file) => ({ name: basename(file, ".xz"), content: moduleContent(join(modules, file)) }));
  const entries: CpioEntry[] = [
    { kind: "directory", path: "bin" },
    { kind: "file", path: "bin/busybox", mode: 0o755, content: readFileSync(busybox) },
    { kind: "file", path: "init", mode: 0o755, content: readFileSync(init) },
    { kind: "directory", path: "dev" },
    { kind: "directory", path: "modules" },
    ...loaded.map(({ name, content }): CpioEntry => ({ kind: "file", path: `modules/${name}`, mode: 0o644, content })),
    {
      kind: "file",
      path: "modules/order",
      mode: 0o644,
      content: Buffer.from(loaded.map(({ name }) => `${name}\n`).join("")),
    },
  ];
  writeFileSync(target, gzipSync(Buffer.concat(cpioArchive(entries))));
}

/** Some releases compress modules, which the kernel takes in the clear alone. */
function moduleContent(path: string): Buffer {
  if (!path.endsWith(".xz")) return readFileSync(path);
  return execFileSync("xz", ["--decompress", "--stdout", path], { maxBuffer: Number.POSITIVE_INFINITY });
}
