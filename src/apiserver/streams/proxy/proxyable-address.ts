/** The addresses that the API server never connects to for any user: they reach a board's own programs or secrets. */
import { BlockList, isIP } from "node:net";
import { ApiError } from "#api/api-error.ts";

/** Throws `ApiError` (400) for an address that must not be proxied to, such as loopback or link-local. */
export function requireProxyable(address: string): void {
  if (!isProxyable(address)) throw ApiError.badRequest(`address not allowed: nothing is proxied to ${address}`);
}

const refused = new BlockList();
for (const [network, bits] of [
  ["0.0.0.0", 8],
  ["127.0.0.0", 8],
  ["169.254.0.0", 16],
  ["224.0.0.0", 4],
  ["240.0.0.0", 4],
] as const) {
  refused.addSubnet(network, bits, "ipv4");
}
for (const [network, bits] of [
  ["::", 128],
  ["::1", 128],
  ["fe80::", 10],
  ["ff00::", 8],
  // The metadata address of some clouds, which returns a machine's secrets.
  ["fd00:ec2::254", 128],
] as const) {
  refused.addSubnet(network, bits, "ipv6");
}

/** Whether the proxy may connect to an IP address. IPv4-mapped IPv6 addresses are checked as IPv4. */
export function isProxyable(address: string): boolean {
  const family = isIP(address);
  return family !== 0 && !refused.check(address, family === 4 ? "ipv4" : "ipv6");
}
