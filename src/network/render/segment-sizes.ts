/**
 * Lowers the segment size that TCP connections agree on, for pods and for the board itself. Without that, a download hangs
 * wherever a link with a small MTU drops large packets and tells nobody, as those of mobile networks do.
 */
import { formatPrefix, parseNetwork } from "#lib/ipv4.ts";
import { bridgeName, type InterfaceAddress } from "../ports.ts";
import { routedMtuBytes } from "./path-mtu.ts";

/** The headers of IP and TCP. */
const headerBytes = 40;

/** The networks that the board reaches without a router, apart from the fleet's own. */
export function attachedNetworks(addresses: readonly InterfaceAddress[]): string[] {
  const networks = addresses
    .filter(({ link, bits }) => link !== bridgeName && bits < 32)
    .flatMap(({ address, bits }) => parseNetwork(`${address}/${bits}`) ?? []);
  return [...new Set(networks.map(formatPrefix))].sort();
}

/**
 * Every connection fits its route. One whose other end is not in `nearCidrs` passes a router, beyond which the board knows
 * no MTU, so it gets a size that fits everywhere. The kernel only ever lowers a size.
 */
export function renderSegmentChains(nearCidrs: readonly string[]): string {
  const chain = (name: string, rules: readonly string[]) =>
    `\tchain ${name} {\n${rules.map((rule) => `\t\t${rule}\n`).join("")}\t}\n`;
  // One rule for each range, because older versions of nft refuse a set of ranges that overlap.
  const lowerIfFar = (address: "saddr" | "daddr") => [
    ...nearCidrs.map((cidr) => `ip ${address} ${cidr} return`),
    `tcp option maxseg size set ${routedMtuBytes - headerBytes}`,
  ];
  const opening = "tcp flags & (syn | rst) == syn";
  return [
    chain("segments_from", lowerIfFar("saddr")),
    chain("segments_to", ["tcp option maxseg size set rt mtu", ...lowerIfFar("daddr")]),
    chain("segments_in", [
      "type filter hook prerouting priority mangle; policy accept;",
      `${opening} jump segments_from`,
    ]),
    chain("segments_out", [
      "type filter hook postrouting priority mangle; policy accept;",
      `${opening} jump segments_to`,
    ]),
  ].join("");
}
