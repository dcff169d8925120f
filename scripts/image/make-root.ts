/** Makes a board's root file system in a directory: Debian's packages, bramble's, and the files of `firmware-images/system`. */
import { createHash } from "node:crypto";
import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { imageLimitsPath } from "#doctor/image-limits.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { type Recipe, recipesDirectory } from "./recipe.ts";
import { listPackageLayers, rootCommand } from "./root-packages.ts";
import { runProgram } from "./run-program.ts";

const units = "etc/systemd/system";
/** Enabled by hand: whoever builds may have no systemd. */
const enabled: readonly (readonly [unit: string, target: string, from: string])[] = [
  ["bramble-grow.service", "multi-user.target.wants", "/etc/systemd/system"],
  ["bramble-radio-firmware.service", "multi-user.target.wants", "/etc/systemd/system"],
  ["bramble-first-boot.service", "multi-user.target.wants", "/etc/systemd/system"],
  ["systemd-networkd.service", "multi-user.target.wants", "/lib/systemd/system"],
];
/** What would write to the card by and by, or wait for what need not be there; of unbound, Bramble runs its own. */
const masked = [
  "apt-daily.timer",
  "apt-daily-upgrade.timer",
  "dpkg-db-backup.timer",
  "e2scrub_all.timer",
  "e2scrub_reap.service",
  "systemd-networkd-wait-online.service",
  "systemd-random-seed.service",
  "unbound.service",
  "unbound-resolvconf.service",
];

/** mmdebstrap creates these at each run, and fails or keeps old settings if it finds them. */
const madeByMmdebstrap = [
  "dev",
  "etc/resolv.conf",
  "etc/apt/sources.list",
  "etc/apt/sources.list.d",
  "etc/apt/apt.conf.d/99mmdebstrap",
];

/** Debian's arm64 programs sign their return addresses on newer processors, which is very slow to emulate. */
const emulation = { QEMU_CPU: "cortex-a72" };

/**
 * Returns the directory of a new root in `work` that has the recipe's Debian packages. Their installation is slow, because it runs
 * arm64 programs, usually in emulation. So each layer of packages stays in `work` for later builds, also of other recipes.
 * Throws `UsageError`.
 */
export async function makeDebianRoot(recipe: Recipe, work: string, log: string): Promise<string> {
  const root = join(work, "root");
  const remove = (...paths: string[]) => runProgram(["rm", "-rf", "--one-file-system", ...paths], { log });
  const startFrom = async (layer: string | undefined) => {
    await remove(root);
    if (layer !== undefined) await runProgram(["cp", "--archive", "--reflink=auto", layer, root], { log });
  };
  const commands = createHash("sha256");
  let below: string | undefined;
  for (const packages of listPackageLayers(recipe)) {
    commands.update(JSON.stringify(rootCommand(recipe, packages, "root")));
    const layer = join(work, `${recipe.debian.suite}-${commands.copy().digest("hex").slice(0, 12)}`);
    if (!existsSync(layer)) {
      await startFrom(below);
      await remove(...madeByMmdebstrap.map((path) => join(root, path)));
      // The kernel's own scripts would make an initrd, in emulation, for a quarter of an hour.
      const env = { ...emulation, INITRD: "No" };
      await runProgram([...rootCommand(recipe, packages, root), ...(await mirrorOptions())], { log, env });
      renameSync(root, layer);
    }
    below = layer;
  }
  await startFrom(below);
  return root;
}

/** How this machine's apt is set up to reach its mirror: mmdebstrap does not read those settings itself. */
export async function mirrorOptions(): Promise<string[]> {
  const settings = await runCommand(["apt-config", "dump", "Acquire::Check-Valid-Until", "Acquire::http::Proxy"]);
  return settings.split("\n").flatMap((line) => (line === "" ? [] : [`--aptopt=${line}`]));
}

/** Installs bramble's package, and returns its version. */
export async function installBramble(root: string, deb: string, log: string): Promise<string> {
  const inRoot = "/tmp/bramble.deb";
  copyFileSync(deb, join(root, inRoot));
  await runProgram(["chroot", root, "dpkg", "--install", inRoot], { log, env: emulation });
  rmSync(join(root, inRoot));
  return (await runCommand(["dpkg-deb", "--field", deb, "Version"])).trim();
}

/** Adds all that does not come from packages. */
export function dressRoot(recipe: Recipe, root: string): void {
  cpSync(join(recipesDirectory, "system"), root, { recursive: true });
  for (const directory of ["boot/firmware", "data", "system"]) mkdirSync(join(root, directory), { recursive: true });
  for (const [unit, target, from] of enabled) {
    link(join(from, unit), join(root, units, target, unit));
  }
  for (const unit of masked) link("/dev/null", join(root, units, unit));
  link("/run/systemd/resolve/resolv.conf", join(root, "etc/resolv.conf"));
  // Empty, so that every board makes one of its own and keeps it.
  write(join(root, "etc/machine-id"), "");
  write(join(root, "etc/hostname"), "bramble\n");
  for (const name of readdirSync(join(root, "etc/ssh"))) {
    if (name.startsWith("ssh_host_")) rmSync(join(root, "etc/ssh", name));
  }
  for (const directory of ["var/cache/apt", "var/lib/apt/lists", "var/log"]) emptyDirectory(join(root, directory));
  write(join(root, "etc/bramble-image"), `${recipe.board}: ${recipe.title}\n`);
  write(join(root, imageLimitsPath), recipe.limits.map((limit) => `${limit}\n`).join(""));
  chmodSync(join(root, "root"), 0o700);
}

function link(target: string, path: string): void {
  mkdirSync(join(path, ".."), { recursive: true });
  rmSync(path, { force: true });
  symlinkSync(target, path);
}

function write(path: string, text: string): void {
  // A link would be followed, out of the root.
  rmSync(path, { force: true });
  writeFileSync(path, text);
}

function emptyDirectory(path: string): void {
  mkdirSync(path, { recursive: true });
  for (const name of readdirSync(path)) rmSync(join(path, name), { recursive: true });
}
