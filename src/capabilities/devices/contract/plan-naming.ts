/** Decides how a Device matches the hardware that the user has chosen. Pure. */

import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { matchingDeviceNames, type NamedDevice, type PluggedDevice } from "./board-devices.ts";
import type { DeviceSpec } from "./device.ts";
import { matchesUsb } from "./device-access.ts";
import { usbFileTypes } from "./device-match.ts";

export interface Sighting extends PluggedDevice {
  readonly board: string;
}

export interface NamingFlags {
  readonly board?: string | undefined;
  readonly anywhere?: boolean | undefined;
  /** How messages refer to the option `anywhere`. */
  readonly anywhereOption?: string;
}

export interface Naming {
  readonly spec: Pick<DeviceSpec, "usb" | "path" | "nodeName" | "shared">;
  /** The plugged device at the path; undefined if no board lists that path. */
  readonly sighting: Sighting | undefined;
  /** Explains the consequences of this choice to the user. */
  readonly note: string;
}

/** Plans the Device for `path`. `all` lists the plugged devices of the whole fleet. Throws `UsageError`. */
export function planDeviceSpec(
  path: string,
  all: readonly Sighting[],
  { board, anywhere = false, anywhereOption = "--anywhere" }: NamingFlags,
): Naming {
  const candidates = all.filter((one) => (board ?? one.board) === one.board && [one.path, ...one.links].includes(path));
  const [sighting] = candidates;
  const type = usbFileTypes.find((known) => known === sighting?.type);
  if (candidates.length > 1 && !(anywhere && candidates.every(({ usb }) => usb === undefined)))
    throw new UsageError(`${candidates.map((one) => one.board).join(" and ")} have ${path}: choose one with --board`);
  const nodeName = board ?? sighting?.board;
  if (sighting?.usb === undefined || type === undefined) {
    if (nodeName === undefined && !anywhere)
      throw new UsageError(
        `no board lists ${toOneLine(path)}: see \`bramble devices\`. To name the path anyway, add --board or --anywhere`,
      );
    const spec = { path, ...(!anywhere && { nodeName }), ...(sighting?.type === "graphics" && { shared: true }) };
    return {
      spec,
      sighting,
      note: anywhere ? "Every board that has this path offers it." : `Only ${nodeName} offers it.`,
    };
  }
  const { vendor, product, serial, port } = sighting.usb;
  const siblings = all.filter((one) => one.board === nodeName && one.usb?.port === port && one.type === type);
  const model = { vendor, product, type, ...(siblings.length > 1 && { interface: sighting.usb.interface }) };
  const usb = { ...model, ...(serial !== undefined && { serial }) };
  const twins = all.filter((one) => matchesUsb(usb, one) && !siblings.includes(one));
  if (anywhere && twins.some((twin) => twin.board === nodeName))
    throw new UsageError(
      `${nodeName} has two such devices, which differ only in their USB ports: leave out ${anywhereOption}`,
    );
  if (anywhere || (serial !== undefined && twins.length === 0))
    return { spec: { usb }, sighting, note: "It keeps this name in any port of any board." };
  const cause = serial === undefined ? "It has no serial number" : "Another device has the same serial number";
  const remedy =
    twins.length === 0 ? ` If you have only one of this model, ${anywhereOption} removes this restriction.` : "";
  return {
    spec: { usb: { ...model, port }, nodeName },
    sighting,
    note: `${cause}, so it must stay in this port of ${nodeName}.${remedy}`,
  };
}

/** Finds the Devices that a new name for the hardware at `path` would conflict with. */
export function findNameConflicts<Named extends NamedDevice>(
  name: string,
  path: string,
  sighting: Sighting | undefined,
  named: readonly Named[],
) {
  const known = named.find(({ metadata }) => metadata.name === name);
  const names = sighting === undefined ? [] : matchingDeviceNames(sighting, sighting.board, named);
  return {
    /** The Device that has this name already. */
    known,
    /** Whether `known` stands for other hardware. */
    isReplacement: known !== undefined && !names.includes(name) && known.spec.path !== path,
    /** The hardware's other names, with which a second pod could open it. */
    otherNames: names.filter((other) => other !== name),
  };
}
