import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { conditionSchema, findCondition } from "#api/meta/condition.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix, flag, mapList, text, textList } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { type Cause, forbidden, invalid, required } from "#api/validation/cause.ts";
import { validateEach, validateText } from "#api/validation/checks.ts";
import { dnsLabel, dnsSubdomain, type TextRule } from "#api/validation/names.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import { describeDeviceMatch, pluggedCondition, usbFileTypes } from "./device-match.ts";
import { checkDevicePath, everyNamespace } from "./device-names.ts";

const prefix = definitionPrefix.bramble;

const usbSchema = define(
  `${prefix}.UsbMatch`,
  "A USB device must meet every condition that is given.",
  {
    vendor: text,
    product: text,
    serial: text,
    port: text,
    interface: text,
    type: z.enum(usbFileTypes).default("serial"),
  },
  {
    vendor: 'Four hexadecimal digits in quotes, such as "10c4".',
    product: 'Four hexadecimal digits in quotes, such as "ea60".',
    serial: "The serial number, if the device has one.",
    port: "The socket, as `bramble devices` shows it, for devices without a serial number. It needs `nodeName`.",
    interface: 'Two hexadecimal digits in quotes, such as "01", for a stick with several serial ports.',
    type: "Which files a container gets: serial (the default), video, sound, gpio, i2c, spi, hid, or usb for libusb.",
  },
);

export const deviceSpecSchema = define(
  `${prefix}.DeviceSpec`,
  "Which device it is, and who may use it.",
  {
    usb: usbSchema.optional(),
    path: text,
    nodeName: text,
    shared: flag,
    namespaces: z.array(z.string()).default(["default"]),
  },
  {
    usb: "A USB device, under whatever name the kernel gives it.",
    path: "Instead of `usb`: a file below /dev, a link to one, or a folder of such files.",
    nodeName: "Only on this board; by default on every board that has the device.",
    shared: "Whether several pods of a board may use the device at once, as with a graphics chip.",
    namespaces: 'The namespaces whose pods may ask for the device, or "*" for all; by default only `default`.',
  },
);
export type DeviceSpec = z.infer<typeof deviceSpecSchema>;

const deviceSchema = define(
  `${prefix}.Device`,
  "Hardware of a board that containers can use without privileges, by asking for the resource devices.bramble.io/NAME.",
  {
    ...typeMeta("bramble.io/v1", "Device"),
    metadata: objectMetaSchema,
    spec: deviceSpecSchema,
    status: define(
      `${prefix}.DeviceStatus`,
      "Where the device is.",
      { nodes: textList, conditions: mapList(conditionSchema, "type").optional() },
      { nodes: "The boards that offer the device." },
    ).default({}),
  },
  { spec: "Which device it is, and who may use it.", status: "Where the device is." },
);
export type Device = z.infer<typeof deviceSchema>;

export const deviceResource: Resource<Device> = defineResource<Device>({
  ...brambleGroup,
  kind: "Device",
  plural: "devices",
  usedBy: "boards offer them as resources, and pass them to the containers that ask",
  namespaced: false,
  schema: deviceSchema,
  columns: [
    nameColumn,
    {
      name: "Nodes",
      description: "The boards that offer it.",
      cell: ({ status }) => status.nodes?.join(",") || "<none>",
    },
    {
      name: "Shared",
      description: "Whether several pods may use it.",
      cell: ({ spec }) => (spec.shared ? "yes" : "no"),
    },
    {
      name: "Namespaces",
      description: "The namespaces that may request it.",
      cell: ({ spec }) => spec.namespaces.join(",") || "<none>",
    },
    ageColumn,
    { name: "Match", description: "How boards recognize it.", cell: ({ spec }) => describeDeviceMatch(spec) },
    {
      name: "Message",
      wide: true,
      description: "Where it is, or why no board offers it.",
      cell: ({ status }) => findCondition(status.conditions, pluggedCondition)?.message ?? "",
    },
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: validateDevice,
});

const hexadecimal =
  (digits: number): TextRule =>
  (value) =>
    value.length === digits && /^[0-9a-f]+$/i.test(value) ? undefined : `must be ${digits} hexadecimal digits`;

/** A USB string descriptor holds 126 characters. */
const serialNumber: TextRule = (value) => (value.length > 126 ? "must be no more than 126 characters" : undefined);

const usbPort: TextRule = (value) =>
  /^[\x21-\x7e]{1,200}$/.test(value) ? undefined : "must be a port as `bramble devices` shows it";

function validateDevice({ metadata: { name }, spec: { usb, path, nodeName, namespaces } }: Device): Cause[] {
  const causes = [
    ...validateText(name, dnsLabel, "metadata.name"),
    ...validateText(path, checkDevicePath, "spec.path"),
    ...validateText(nodeName, dnsSubdomain, "spec.nodeName"),
    ...validateEach(namespaces, "spec.namespaces", (namespace, at) =>
      namespace === everyNamespace ? [] : validateText(namespace, dnsLabel, at),
    ),
  ];
  if (usb === undefined) return path === undefined ? [...causes, required("spec", "give `usb` or `path`")] : causes;
  if (path !== undefined) causes.push(forbidden("spec.path", "may not be given together with `usb`"));
  if (checkDevicePath(`/dev/${name}`) !== undefined && causes.length === 0)
    causes.push(invalid("metadata.name", name, `containers would see the device as /dev/${name}; choose another name`));
  if (usb.port === undefined && (usb.vendor === undefined || usb.product === undefined))
    causes.push(required("spec.usb", "give `vendor` and `product`, or `port`"));
  if (usb.port !== undefined && nodeName === undefined)
    causes.push(required("spec.nodeName", "a port belongs to one board"));
  return [
    ...causes,
    ...validateText(usb.vendor, hexadecimal(4), "spec.usb.vendor"),
    ...validateText(usb.product, hexadecimal(4), "spec.usb.product"),
    ...validateText(usb.interface, hexadecimal(2), "spec.usb.interface"),
    ...validateText(usb.serial, serialNumber, "spec.usb.serial"),
    ...validateText(usb.port, usbPort, "spec.usb.port"),
  ];
}
