/** The names by which pods ask for a Device, and the paths that a Device and a pod may name. */
import type { TextRule } from "#api/validation/names.ts";

/** Among a container's limits: asks for the Device of that name. On a pod: the device's path in the containers. */
export const devicePrefix = "devices.bramble.io/";

/** The wildcard in `spec.namespaces` of a Device. */
export const everyNamespace = "*";

/** The extended resource that a container asks for: `devices.bramble.io/zigbee: 1` among its limits. */
export function deviceResourceName(device: string): string {
  return `${devicePrefix}${device}`;
}

/** The pod annotation that sets the device's path in the containers. Its key equals the resource name. */
export function devicePathAnnotation(device: string): string {
  return deviceResourceName(device);
}

const pathLengthMax = 512;

/** Forbidden names below `/dev`. They are either writable by every user, or private to each container. */
const reservedNames = new Set(
  "console core fd full hugepages mqueue null ptmx pts shm stderr stdin stdout termination-log tty zero".split(" "),
);

/** Validates the path of a file or folder below `/dev`, on a board or in a container. */
export const checkDevicePath: TextRule = (text) => {
  if (text.length > pathLengthMax) return `must be no more than ${pathLengthMax} characters`;
  if (!text.startsWith("/dev/")) return "must be a path below /dev, such as /dev/ttyUSB0";
  const parts = text.split("/").slice(2);
  if (parts.some((part) => part === "" || part === "." || part === ".."))
    return "must not end with '/', or contain '//', '.' or '..'";
  if (/\p{Cc}/u.test(text)) return "must not contain control characters";
  return reservedNames.has(parts[0] ?? "")
    ? `must not be /dev/${parts[0]}, because every container has its own`
    : undefined;
};
