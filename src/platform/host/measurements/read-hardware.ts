/** Reads the hardware with `systeminformation`, which runs a dozen programs. Only short-lived processes load it. */
import { readdir, readFile } from "node:fs/promises";
import { totalmem } from "node:os";
import { blockDevices, cpu, osInfo, system, usb, wifiConnections } from "systeminformation/linux";
import { oneLine } from "../../../lib/one-line.ts";
import type { BoardHardware } from "../../../protocol/board-hardware.ts";
import { isInstalled, searchPath } from "../run-command.ts";

export async function readHardware(): Promise<BoardHardware> {
  // `iw` and `dmidecode` are in /usr/sbin.
  process.env["PATH"] = searchPath();
  const [machine, processor, os, blocks, devices, connections] = await Promise.all([
    ...([system(), cpu(), osInfo(), blockDevices(), usb(), wifiConnections()] as const),
  ]);
  // Boards other than a Raspberry Pi have their model name only in the device tree.
  const ownName = (await readFile("/proc/device-tree/model", "utf8").catch(() => "")).replaceAll("\0", "");
  return {
    model: ownName || words(machine?.manufacturer, machine?.model),
    revision: machine?.raspberry ? `${machine.raspberry.revision} (${machine.version})` : words(machine?.version),
    processor: `${processor?.cores ?? "?"} × ${words(processor?.manufacturer, processor?.brand)}`,
    memoryBytes: totalmem(),
    system: words(os?.distro, os?.release, os?.codename && `(${os.codename})`),
    kernel: words(os?.kernel, os?.arch),
    disks: (blocks ?? [])
      .filter(({ type, size, name }) => type === "disk" && size > 0 && !/^(z?ram|mmcblk\d+boot)/.test(name))
      .map(({ name, model, physical, protocol, size }) => ({
        name,
        model: words(model, protocol || physical),
        sizeBytes: Number(size),
        mounts: (blocks ?? []).filter((part) => part.mount && isPartOf(part.name, name)).map(({ mount }) => mount),
      })),
    usb: (devices ?? [])
      .filter(({ id }) => !String(id).startsWith(rootHubVendor))
      .map(({ id, vendor, manufacturer, name }) => ({ id: String(id), name: words(vendor || manufacturer, name) })),
    wifi: (connections ?? []).map(({ networkInterface, ssid, signalLevel, frequency }) => ({
      interface: networkInterface,
      network: words(ssid),
      signalDbm: signalLevel ?? undefined,
      megahertz: frequency || undefined,
    })),
    notes: await missingPrograms(),
  };
}

/** The Linux Foundation's vendor id: each USB controller appears as a root hub with it. */
const rootHubVendor = "1d6b:";

function isPartOf(part: string, disk: string): boolean {
  return part.startsWith(disk) && /^(p?\d+)?$/.test(part.slice(disk.length));
}

/** Devices choose their own names, which may have control characters. */
function words(...parts: readonly (string | null | undefined)[]): string {
  return oneLine(parts.filter(Boolean).join(" ")).trim();
}

/** The library answers with an empty list if its program is missing. */
async function missingPrograms(): Promise<string[]> {
  const needs = [
    { folder: "/sys/bus/usb/devices", program: "lsusb", note: "USB devices are not listed: apt-get install usbutils" },
    { folder: "/sys/class/ieee80211", program: "iw", note: "Wi-Fi may not be listed: apt-get install iw" },
  ];
  const notes: string[] = [];
  for (const { folder, program, note } of needs)
    if (!isInstalled(program) && (await readdir(folder).catch(() => [])).length > 0) notes.push(note);
  return notes;
}
