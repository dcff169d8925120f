/** Reads lists of addresses and networks as people write them into annotations. */

import { isIpAddress } from "#api/validation/network.ts";
import { formatPrefix, parseNetwork } from "#lib/ipv4.ts";

/** Returns the networks in canonical form, or why the text is invalid. */
export function readAddressList(text: string): readonly string[] | string {
  const entries = text.split(/[\s,;]+/).filter((entry) => entry !== "");
  const networks = entries.map(canonicalNetwork);
  const wrong = entries[networks.indexOf(undefined)];
  if (wrong === undefined) return networks.filter((network) => network !== undefined);
  return `${JSON.stringify(wrong.slice(0, 64))} is neither an address nor a network such as 192.168.1.0/24`;
}

export function isIpv6Network(network: string): boolean {
  return network.includes(":");
}

function canonicalNetwork(entry: string): string | undefined {
  if (!isIpv6Network(entry)) {
    const network = parseNetwork(entry.includes("/") ? entry : `${entry}/32`);
    return network && formatPrefix(network);
  }
  const [, address = "", bits = "128"] = /^([^/]*)(?:\/(\d{1,3}))?$/.exec(entry) ?? [];
  return isIpAddress(address) && Number(bits) <= 128 ? `${address.toLowerCase()}/${Number(bits)}` : undefined;
}
