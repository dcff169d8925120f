/** Finds the board's plugged and built-in devices in sysfs. A device that is removed during the scan is left out. */

import { readdir, readFile, readlink } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { compareNames } from "#lib/by-name.ts";
import type { DeviceFile, FoundDevice } from "../board/ports.ts";

type FileAt = (path: string) => Promise<DeviceFile | undefined>;
type Usb = NonNullable<FoundDevice["usb"]>;

const usbDeviceName = /^\d+-[\d.]+$/;
const usbInterfaceName = /^\d+-[\d.]+:\d+\.\d+$/;

/** Device types, recognized by the end of the path in sysfs. */
const types: readonly (readonly [type: string, path: RegExp])[] = [
  ["serial", /^(?!.*\/virtual\/).*\/tty\/[^/]+$/],
  ["video", /\/video4linux\/video\d+$/],
  ["sound", /\/sound\/card\d+\/[^/]+$/],
  ["graphics", /\/drm\/(card|renderD)\d+$/],
  ["gpio", /\/(gpiochip|gpiomem)\d*$/],
  ["i2c", /\/i2c-dev\/[^/]+$/],
  ["spi", /\/spidev\/[^/]+$/],
  ["hid", /\/hidraw\/[^/]+$/],
  ["usb", /\/usb\d+\/(.*\/)?\d+-[\d.]+$/],
];
const linkFolders = ["/dev/serial/by-id", "/dev/serial/by-path", "/dev/v4l/by-id", "/dev/v4l/by-path"];
/** USB interface classes whose raw device would give access to a disk, or to all devices behind a hub. */
const storageClass = "08";
const hubClass = "09";

export async function scanDevices(root: string, fileAt: FileAt): Promise<readonly FoundDevice[]> {
  const folder = join(root, "sys/dev/char");
  const links = await readLinksByTarget(root, fileAt);
  const found: FoundDevice[] = [];
  const numbers = await readdir(folder);
  const targets = await Promise.all(numbers.map((number) => readlink(join(folder, number)).catch(() => ".")));
  for (const [index, number] of numbers.entries()) {
    const directory = resolve(folder, targets[index] ?? ".");
    const type = types.find(([, path]) => path.test(directory))?.[0];
    if (type === undefined || (await shouldSkipDevice(type, directory))) continue;
    const name = /^DEVNAME=(.+)$/m.exec((await readSysfsAttribute(directory, "uevent")) ?? "")?.[1];
    const file = name === undefined ? undefined : await fileAt(`/dev/${name}`);
    if (file?.number !== `c ${number.replace(":", " ")}`) continue;
    found.push({
      type,
      path: file.path,
      links: links.get(file.path) ?? [],
      files: [file],
      ...(await readDeviceIdentity(directory)),
    });
  }
  found.sort((one, other) => compareNames(one.path, other.path));
  return Array.from(Map.groupBy(found, deviceGroupKey).values(), mergeDevices);
}

/** Returns one key for all files that programs use together, so that they count as one device. */
function deviceGroupKey({ type, path, usb }: FoundDevice): string {
  if (type === "graphics") return type;
  return type === "sound" || (type === "video" && usb !== undefined) ? `${type} ${usb?.port}` : path;
}

function mergeDevices(group: readonly FoundDevice[]): FoundDevice {
  const first = group.reduce((one) => one);
  const isFolder = first.type === "graphics" || (first.type === "sound" && first.usb === undefined);
  const { usb, ...builtIn } = first;
  const files = group.flatMap((device) => device.files);
  return isFolder ? { ...builtIn, path: dirname(first.path), files } : { ...first, files };
}

async function shouldSkipDevice(type: string, directory: string): Promise<boolean> {
  // Skip serial ports of type 0: the kernel creates their files although the hardware does not exist.
  if (type === "serial") return (await readSysfsAttribute(directory, "type")) === "0";
  if (type !== "usb") return false;
  const interfaces = (await readdir(directory).catch(() => [])).filter((name) => usbInterfaceName.test(name));
  const classes = await Promise.all(
    interfaces.map((name) => readSysfsAttribute(join(directory, name), "bInterfaceClass")),
  );
  return classes.length === 0 || classes.includes(storageClass) || classes.includes(hubClass);
}

async function readDeviceIdentity(directory: string): Promise<{ readonly description: string; readonly usb?: Usb }> {
  const parts = directory.split("/");
  const bus = parts.findIndex((part) => /^usb\d+$/.test(part));
  const device = parts.findLastIndex((part) => usbDeviceName.test(part));
  if (bus < 0 || device < bus) {
    const driver = await readlink(join(directory, "device/driver")).catch(() => "");
    const name = (await readSysfsAttribute(directory, "name")) ?? (await readSysfsAttribute(dirname(directory), "id"));
    // Newer kernels show a generic driver named `port` for each serial port, which describes nothing.
    return { description: name ?? basename(driver).replace(/^port$/, "") };
  }
  const own = parts.slice(0, device + 1).join("/");
  const [vendor = "", product = "", serial, maker, model] = await Promise.all(
    ["idVendor", "idProduct", "serial", "manufacturer", "product"].map((name) => readSysfsAttribute(own, name)),
  );
  const number = parts[device + 1]?.match(usbInterfaceName)?.[0].replace(/.*\./, "");
  // Uses the controller's name, because the bus number depends on the order in which drivers load.
  const port = `${parts[bus - 1]}/${parts[device]?.replace(/^\d+-/, "")}`;
  return {
    description: maker !== undefined && model?.startsWith(maker) ? model : [maker, model].filter(Boolean).join(" "),
    usb: {
      vendor,
      product,
      port,
      ...(serial !== undefined && { serial }),
      ...(number !== undefined && { interface: Number(number).toString(16).padStart(2, "0") }),
    },
  };
}

async function readLinksByTarget(root: string, fileAt: FileAt): Promise<ReadonlyMap<string, string[]>> {
  const links = new Map<string, string[]>();
  for (const folder of linkFolders)
    for (const name of await readdir(join(root, folder)).catch(() => [])) {
      const target = (await fileAt(join(folder, name)))?.path;
      if (target !== undefined) links.set(target, [...(links.get(target) ?? []), join(folder, name)]);
    }
  return links;
}

async function readSysfsAttribute(directory: string, name: string): Promise<string | undefined> {
  return (await readFile(join(directory, name), "utf8").catch(() => "")).trim() || undefined;
}
