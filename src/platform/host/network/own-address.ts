import type { NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { UsageError } from "#lib/errors.ts";
import { type Prefix, parseAddress } from "#lib/ipv4.ts";

type InterfaceAddress = Pick<NetworkInterfaceInfo, "address" | "family" | "internal"> &
  Partial<Pick<NetworkInterfaceInfo, "cidr">>;
export type Interfaces = Readonly<Record<string, readonly InterfaceAddress[] | undefined>>;

/** Matches the interfaces for local containers and tunnels, through which other boards cannot reach this one. */
const inward = /^(lo|docker|br-|veth|virbr|cni|podman|bramble|wg|tun|tap)/;

/** Addresses by which other boards may reach this one, each with its interface. */
export function outwardAddresses(interfaces: Interfaces): { readonly link: string; readonly address: string }[] {
  return Object.entries(interfaces)
    .filter(([link]) => !inward.test(link))
    .flatMap(([link, addresses = []]) => addresses.map((each) => ({ link, ...each })))
    .filter(({ family, internal, address }) => family === "IPv4" && !internal && !address.startsWith("169.254."))
    .map(({ link, address }) => ({ link, address }));
}

/** Whether the board has the address as one of a range. That of a VPN usually stands alone. */
export function isOnLan(address: string, interfaces: Interfaces): boolean {
  return Object.values(interfaces).some((addresses) =>
    addresses?.some((each) => each.address === address && each.cidr !== `${address}/32`),
  );
}

/** The interfaces by which this board is on a LAN, each with the LAN's range. */
export function lanLinks(
  interfaces: ReturnType<typeof networkInterfaces>,
): { name: string; address: string; prefix: Prefix }[] {
  return outwardAddresses(interfaces).flatMap(({ link, address }) => {
    const { cidr } = interfaces[link]?.find((each) => each.address === address) ?? {};
    const base = parseAddress(address);
    const bits = Number(cidr?.split("/")[1]);
    if (base === undefined || !(bits > 0 && bits < 32)) return [];
    return [{ name: link, address, prefix: { base: base - (base % 2 ** (32 - bits)), bits } }];
  });
}

/**
 * Returns the only address at which other boards can reach this one. If there is none or more than one, throws a
 * `UsageError` that asks for `--address`.
 */
export function ownAddress(interfaces: Interfaces): string {
  const [address, ...others] = new Set(outwardAddresses(interfaces).map((each) => each.address));
  if (address === undefined) {
    throw new UsageError(
      "this board has no IPv4 address that other boards can reach: connect it to a network, or give an address with --address",
    );
  }
  if (others.length > 0) {
    throw new UsageError(
      `this board has several addresses (${[address, ...others].join(", ")}): choose the one that other boards reach with --address`,
    );
  }
  return address;
}
