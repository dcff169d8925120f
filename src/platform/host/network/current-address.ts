/** Determines the board's current address, which may have changed with a lease or a cable. */
import { parseAddress } from "#lib/ipv4.ts";
import { defaultLink } from "./default-link.ts";
import { type Interfaces, isOnLan, outwardAddresses } from "./own-address.ts";

/**
 * Returns the board's current address: `former` if the board still has it, else the most similar one, preferably on the
 * default route's interface, or else on a LAN. Undefined if there is none, as when the link is down. `routes` is the
 * text of `/proc/net/route`.
 */
export function findCurrentAddress(former: string, interfaces: Interfaces, routes: string): string | undefined {
  const all = Object.values(interfaces).flatMap((addresses) => addresses ?? []);
  if (former.startsWith("127.") || all.some(({ address }) => address === former)) return former;
  const candidates = outwardAddresses(interfaces);
  const way = defaultLink(routes);
  const onTheWay = candidates.filter(({ link }) => link === way);
  const onLan = candidates.filter(({ address }) => isOnLan(address, interfaces));
  const [best] = ([onTheWay, onLan].find((some) => some.length > 0) ?? candidates)
    .map(({ address }) => ({ address, likeness: commonPrefixLength(address, former) }))
    .sort((one, other) => other.likeness - one.likeness || (one.address < other.address ? -1 : 1));
  return best?.address;
}

export function commonPrefixLength(one: string, other: string): number {
  return Math.clz32((parseAddress(one) ?? 0) ^ (parseAddress(other) ?? 0));
}
