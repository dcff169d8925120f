/** Finds the files that match a Device on this board, and their paths in a container. Pure. */
import type { DeviceSpec } from "../contract/device.ts";
import { matchesUsb } from "../contract/device-access.ts";
import type { DeviceFile, FoundDevice, PathContent } from "./ports.ts";

export interface Match {
  /** The device's files by path relative to `place` ("" is `place` itself). Empty if the board cannot offer it. */
  readonly files: ReadonlyMap<string, DeviceFile>;
  /** The device's default path inside a container. A pod may choose another. */
  readonly place: string;
  /** Why the board does not offer the device although matching hardware is present. */
  readonly unusable?: string;
  /** The files of several devices that cannot be told apart. */
  readonly rivals?: readonly DeviceFile[];
}

const nothing: Match = { files: new Map(), place: "" };

export function matchPath(path: string, content: PathContent): Match {
  if (content.type === "file") return { files: new Map([["", content.file]]), place: path };
  if (content.type === "folder") return { files: content.files, place: path };
  return content.type === "missing" ? nothing : { ...nothing, unusable: content.why };
}

/** Finds the USB device that matches. Refuses to guess between two: the wrong stick could erase a radio network. */
export function matchUsb(name: string, usb: NonNullable<DeviceSpec["usb"]>, found: readonly FoundDevice[]): Match {
  const matching = found.filter((device) => matchesUsb(usb, device));
  const ports = [...new Set(matching.map((device) => device.usb?.port))].sort();
  if (ports.length > 1) {
    const unusable = `${ports.length} devices match it, at the ports ${ports.join(" and ")}`;
    return { ...nothing, unusable, rivals: matching.flatMap(({ files }) => files) };
  }
  const [device] = matching.toSorted((a, b) => (a.usb?.interface ?? "").localeCompare(b.usb?.interface ?? ""));
  const [first] = device?.files ?? [];
  if (device === undefined || first === undefined) return nothing;
  // Raw USB and sound files keep their paths, which libusb and ALSA compute from /proc and /sys.
  if (usb.type === "usb") return { files: new Map([["", first]]), place: first.path };
  if (usb.type !== "sound") return { files: new Map([["", first]]), place: `/dev/${name}` };
  return { files: new Map(device.files.map((file) => [file.path.replace(/.*\//, ""), file])), place: "/dev/snd" };
}

/** A device file as one container sees it. */
export interface GivenFile extends DeviceFile {
  readonly target: string;
}

export function filesForContainer({ files, place }: Match, ownPlace = place): readonly GivenFile[] {
  return Array.from(files, ([below, file]) => ({ ...file, target: below === "" ? ownPlace : `${ownPlace}/${below}` }));
}
