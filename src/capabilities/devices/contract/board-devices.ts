/** A board's list of its plugged devices. Its strings come from the devices, and must not be trusted. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { matchesUsb, type UsbMatch } from "./device-access.ts";

const pluggedDeviceSchema = z.object({
  /** serial, video, sound, graphics, gpio, i2c, spi, hid or usb; later releases may add others. */
  type: z.string(),
  /** The current path of the device's file, or of the folder with its files. */
  path: z.string(),
  /** Other names of `path`, such as those in `/dev/serial/by-id`. */
  links: z.array(z.string()),
  description: z.string(),
  usb: z
    .object({
      vendor: z.string(),
      product: z.string(),
      serial: z.string().optional(),
      port: z.string(),
      interface: z.string().optional(),
    })
    .optional(),
});
export type PluggedDevice = z.infer<typeof pluggedDeviceSchema>;

export const boardDevicesSchema = z.object({ devices: z.array(pluggedDeviceSchema) });

export function devicesPath(board: string): string {
  return apiPath({ resource: "nodes", name: board }, "proxy/devices");
}

/** A Device's name, and the fields that identify its hardware. */
export interface NamedDevice {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly usb?: UsbMatch | undefined;
    readonly path?: string | undefined;
    readonly nodeName?: string | undefined;
  };
}

/** The names of the Devices that match this plugged device. */
export function matchingDeviceNames(
  plugged: PluggedDevice,
  board: string,
  devices: readonly NamedDevice[],
): readonly string[] {
  return devices.flatMap(({ metadata, spec: { usb, path = "", nodeName = board } }) => {
    const isMatch =
      usb === undefined
        ? [plugged.path, ...plugged.links].some((own) => `${own}/`.startsWith(`${path}/`))
        : matchesUsb(usb, plugged);
    return isMatch && nodeName === board ? metadata.name : [];
  });
}

/** Whether to list a device. Hides a raw USB device that also has a serial, video or similar file. */
export function isWorthListing({ type, usb }: PluggedDevice, onBoard: readonly PluggedDevice[]): boolean {
  const isBetter = (other: PluggedDevice) => other.usb?.port === usb?.port && !["usb", "hid"].includes(other.type);
  return type !== "usb" || !onBoard.some(isBetter);
}

/** Returns `10c4:ea60, serial number 0001`, with the port if there is no serial number; "" for a built-in device. */
export function formatUsbIdentity({ usb }: PluggedDevice): string {
  if (usb === undefined) return "";
  return `${usb.vendor}:${usb.product}, ${usb.serial === undefined ? `port ${usb.port}` : `serial number ${usb.serial}`}`;
}
