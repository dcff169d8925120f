/** Validates addresses and ports. */

import ipaddr from "ipaddr.js";
import { z } from "zod";
import { memoizeByText } from "#lib/memoize-by-text.ts";
import { type Cause, invalid } from "./cause.ts";

const addressLengthMax = 64;
const ipSchema = z.union([z.ipv4(), z.ipv6()]);
const cidrSchema = z.union([z.cidrv4(), z.cidrv6()]);

export function isIpAddress(text: string): boolean {
  return text.length <= addressLengthMax && ipSchema.safeParse(text).success;
}

export function validateIpAddress(text: string, path: string): Cause[] {
  return isIpAddress(text)
    ? []
    : [invalid(path, text, "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)")];
}

/**
 * Like `validateIpAddress`, for the target of traffic. Refuses link-local and loopback addresses: they would reach the
 * client's own node, or services that only the node may use.
 */
export function validateTargetAddress(text: string, path: string): Cause[] {
  if (!isIpAddress(text)) return validateIpAddress(text, path);
  const why = findForbiddenRange(text);
  return why === undefined ? [] : [invalid(path, text, why)];
}

const unreachableRanges = [
  { of: ["0.0.0.0/32", "::/128"], why: "may not be unspecified (0.0.0.0 or ::)" },
  { of: ["127.0.0.0/8", "::1/128"], why: "may not be in the loopback range (127.0.0.0/8, ::1/128)" },
  { of: ["169.254.0.0/16", "fe80::/10"], why: "may not be in the link-local range (169.254.0.0/16, fe80::/10)" },
  { of: ["224.0.0.0/24", "ff02::/16"], why: "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)" },
];
const parseRange = memoizeByText((text) => ipaddr.parseCIDR(text));

function findForbiddenRange(text: string): string | undefined {
  // This treats an IPv4-mapped IPv6 address as the IPv4 address.
  const address = ipaddr.process(text);
  return unreachableRanges.find(
    ({ of }) => ipaddr.subnetMatch(address, { in: of.map((range) => parseRange(range)) }) === "in",
  )?.why;
}

export function validateCidr(text: string, path: string): Cause[] {
  const isRange = text.length <= addressLengthMax && cidrSchema.safeParse(text).success;
  return isRange ? [] : [invalid(path, text, "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)")];
}

export function validatePortNumber(port: number, path: string): Cause[] {
  return port >= 1 && port <= 65535 ? [] : [invalid(path, port, "must be between 1 and 65535, inclusive")];
}
