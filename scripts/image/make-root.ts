/** Makes a board's root file system in a directory: Debian's packages, bramble's, and the files of `firmware-images/system`. */
import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { imageLimitsPath } from "../../src/doctor/image-limits.ts";
import { runCommand } from "../../src/platform/host/run-command.ts";
import { type Recipe, recipesDirectory } from "./recipe.ts";
import { rootCommand } from "./root-packages.ts";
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

/** Debian's arm64 programs sign their return addresses on newer processors, which is very slow to emulate. */
const emulation = { QEMU_CPU: "cortex-a72" };

/**
 * Installs Debian's packages in `work`, unless an earlier run has installed the same ones there, and returns the root's
 * directory. Runs programs of the board's architecture, by emulation where that is another. Throws `UsageError`.
 */
export async function makeDebianRoot(recipe: Recipe, work: string, log: string): Promise<string> {
  const root = join(work, "root");
  const stamp = join(work, "root.complete");
  const madeFrom = JSON.stringify(rootCommand(recipe, "root"));
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === madeFrom) return root;
  mkdirSync(work, { recursive: true });
  await runProgram(["rm", "-rf", "--one-file-system", stamp, root], { log });
  // The kernel's own scripts would make an initrd, in emulation, for a quarter of an hour.
  await runProgram([...rootCommand(recipe, root), ...(await mirrorOptions())], {
    log,
    env: { ...emulation, INITRD: "No" },
  });
  writeFileSync(stamp, madeFrom);
  return root;
}

/** How this machine's apt is set up to reach its mirror: mmdebstrap does not read those settings itself. */
export async function mirrorOptions(): Promise<string[]> {
  const settings = await runCommand(["apt-config", "dump", "Acquire::Check-Valid-Until", "Acquire::http::Proxy"]);
  return settings.split("\n").flatMap((line) => (line === "" ? [] : [`--aptopt=${line}`]));
}

/** Installs bramble's package over the one that the root may have, and returns its version. */
export async function installBramble(root: string, deb: string, log: string): Promise<string> {
  const inRoot = "/tmp/bramble.deb";
  copyFileSync(deb, join(root, inRoot));
  await runProgram(["chroot", root, "dpkg", "--install", inRoot], { log, env: emulation });
  rmSync(join(root, inRoot));
  return (await runCommand(["dpkg-deb", "--field", deb, "Version"])).trim();
}

/** All that is not packages; repeating it changes nothing. */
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
