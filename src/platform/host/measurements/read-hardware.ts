/** Reads the hardware with `systeminformation`, which runs a dozen programs. Only short-lived processes load it. */
import { readdir, readFile } from "node:fs/promises";
import { totalmem } from "node:os";
import { blockDevices, cpu, osInfo, system, usb } from "systeminformation/linux";
import { toOneLine } from "#lib/one-line.ts";
import type { BoardHardware } from "#protocol/board-hardware.ts";
import { isRadio } from "../network/promiscuous-radios.ts";
import { isInstalled, searchPath } from "../run-command.ts";
import { listKernelDirectory } from "./kernel-text.ts";
import { readWifi } from "./read-wifi.ts";

export async function readHardware(): Promise<BoardHardware> {
  // `dmidecode` is in /usr/sbin.
  process.env["PATH"] = searchPath();
  const [machine, processor, os, blocks, devices, wifi] = await Promise.all([
    ...([system(), cpu(), osInfo(), blockDevices(), usb(), listWifi()] as const),
  ]);
  // Boards other than a Raspberry Pi have their model name only in the device tree.
  const ownName = (await readFile("/proc/device-tree/model", "utf8").catch(() => "")).replaceAll("\0", "");
  return {
    model: ownName || joinWords(machine?.manufacturer, machine?.model),
    revision: machine?.raspberry ? `${machine.raspberry.revision} (${machine.version})` : joinWords(machine?.version),
    processor: `${processor?.cores ?? "?"} × ${joinWords(processor?.manufacturer, processor?.brand)}`,
    memoryBytes: totalmem(),
    system: joinWords(os?.distro, os?.release, os?.codename && `(${os.codename})`),
    kernel: joinWords(os?.kernel, os?.arch),
    disks: (blocks ?? [])
      .filter(({ type, size, name }) => type === "disk" && size > 0 && !/^(z?ram|mmcblk\d+boot)/.test(name))
      .map(({ name, model, physical, protocol, size }) => ({
        name,
        model: joinWords(model, protocol || physical),
        sizeBytes: Number(size),
        mounts: (blocks ?? []).filter((part) => part.mount && isPartitionOf(part.name, name)).map(({ mount }) => mount),
      })),
    usb: (devices ?? [])
      .filter(({ id }) => !String(id).startsWith(rootHubVendor))
      .map(({ id, vendor, manufacturer, name }) => ({ id: String(id), name: joinWords(vendor || manufacturer, name) })),
    wifi,
    notes: await missingPrograms(),
  };
}

async function listWifi(): Promise<BoardHardware["wifi"]> {
  const joined: BoardHardware["wifi"] = [];
  for (const name of listKernelDirectory("/sys/class/net").filter(isRadio)) {
    const { network, signalDbm, megahertz } = await readWifi(name);
    if (network !== undefined) joined.push({ interface: name, network, signalDbm, megahertz });
  }
  return joined;
}

/** The Linux Foundation's vendor id: each USB controller appears as a root hub with it. */
const rootHubVendor = "1d6b:";

function isPartitionOf(part: string, disk: string): boolean {
  return part.startsWith(disk) && /^(p?\d+)?$/.test(part.slice(disk.length));
}

/** Joins the parts into one line. Device names may contain control characters. */
function joinWords(...parts: readonly (string | null | undefined)[]): string {
  return toOneLine(parts.filter(Boolean).join(" ")).trim();
}

/** Lists notes about missing programs, without which the library silently returns empty lists. */
async function missingPrograms(): Promise<string[]> {
  const needs = [
    { folder: "/sys/bus/usb/devices", program: "lsusb", note: "USB devices are not listed: apt-get install usbutils" },
    { folder: "/sys/class/ieee80211", program: "iw", note: "Wi-Fi is not listed: apt-get install iw" },
  ];
  const notes: string[] = [];
  for (const { folder, program, note } of needs)
    if (!isInstalled(program) && (await readdir(folder).catch(() => [])).length > 0) notes.push(note);
  return notes;
}
