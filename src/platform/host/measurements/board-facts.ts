/** Reads a board's hardware and operating system, from files alone: no program is run. */
import { readFile, statfs } from "node:fs/promises";
import { cpus, hostname, networkInterfaces, release, totalmem } from "node:os";
import type { BoardFacts } from "#agent/ports/machine.ts";
import { isInstalled } from "../run-command.ts";

const goArchitectures: Readonly<Record<string, string>> = { x64: "amd64", arm64: "arm64", arm: "arm", ia32: "386" };

/** Reads a file of the board; empty if there is none. */
type ReadText = (path: string) => Promise<string>;

/** Reads the board's hardware and OS facts. Storage is the size of the file system of `dataDir`. */
export async function readBoardFacts(
  dataDir: string,
  read: ReadText = readText,
  hasProgram: (program: string) => boolean = isInstalled,
): Promise<BoardFacts> {
  const storage = await statfs(dataDir);
  const machineId = (await readFirstNonEmpty(read, ["/var/lib/dbus/machine-id", "/etc/machine-id"])).toLowerCase();
  const hardwareId = (await readFirstNonEmpty(read, ["/sys/class/dmi/id/product_uuid"])).toLowerCase();
  const model = await readModelName(read);
  const isAppArmorOn = (await read("/sys/module/apparmor/parameters/enabled")).startsWith("Y");
  return {
    hostname: hostname(),
    arch: goArchitectures[process.arch] ?? process.arch,
    model: model === "" ? undefined : model,
    cpuCount: cpus().length,
    memoryBytes: totalmem(),
    storageBytes: storage.blocks * storage.bsize,
    kernelVersion: release(),
    osImage: parseOsName(await readFirstNonEmpty(read, ["/etc/os-release", "/usr/lib/os-release"])),
    machineId,
    systemUuid: hardwareId || parseSerialNumber(await read("/proc/cpuinfo")) || machineId,
    bootId: (await read("/proc/sys/kernel/random/boot_id")).trim(),
    // Without the parser, Docker runs every container unconfined, and does not say so.
    hasAppArmor: isAppArmorOn && hasProgram("apparmor_parser"),
    addresses: listIpv4Addresses(await read("/proc/net/route")),
  };
}

/** Reads the model name from the device tree (`Raspberry Pi 4 Model B Rev 1.4`), or else from the firmware. */
async function readModelName(read: ReadText): Promise<string> {
  const ownName = (await read("/proc/device-tree/model")).replaceAll("\0", "").trim();
  if (ownName !== "") return ownName;
  const names = [await read("/sys/class/dmi/id/sys_vendor"), await read("/sys/class/dmi/id/product_name")];
  return names
    .map((name) => name.trim())
    .filter((name) => !/o\.e\.m\.|default string|^default$/i.test(name))
    .join(" ")
    .trim();
}

/** Returns the OS name, such as `Debian GNU/Linux 12`, without the code name in brackets. */
function parseOsName(osRelease: string): string {
  const field = (name: string) => new RegExp(`^${name}="?([^"\n]*)`, "m").exec(osRelease)?.[1] ?? "";
  const name = field("PRETTY_NAME") || `${field("NAME")} ${field("VERSION_ID")}`;
  return name.replace(/\(.*/, "").trim() || "Linux";
}

/** Extracts a Raspberry Pi's serial number from `/proc/cpuinfo`. */
function parseSerialNumber(cpuinfo: string): string {
  return /^Serial\s*:\s*(\S+)/m.exec(cpuinfo)?.[1] ?? "";
}

async function readFirstNonEmpty(read: ReadText, paths: readonly string[]): Promise<string> {
  for (const path of paths) {
    const text = (await read(path)).trim();
    if (text !== "") return text;
  }
  return "";
}

/** IPv4 addresses, those of the interface with the default route first. `routes` is `/proc/net/route`. */
function listIpv4Addresses(routes: string): string[] {
  const withDefault = routes.split("\n").find((line) => line.split(/\s+/)[1] === "00000000");
  const first = withDefault?.split(/\s+/)[0];
  const found: string[] = [];
  for (const [name, members = []] of Object.entries(networkInterfaces())) {
    if (/^(lo|docker|br-|veth|bramble)/.test(name)) continue;
    const own = members.filter(({ family, internal }) => family === "IPv4" && !internal).map(({ address }) => address);
    if (name === first) found.unshift(...own);
    else found.push(...own);
  }
  return found;
}

function readText(path: string): Promise<string> {
  return readFile(path, "utf8").catch(() => "");
}
