/**
 * Tells a board's own address from a stopgap that it uses while a link is down. The board keeps a list of the addresses
 * to which it returns, its own first. Pure.
 */
import { isPrivate } from "#lib/ipv4.ts";
import type { KnownAddress } from "../known-addresses.ts";
import { commonPrefixLength, findCurrentAddress } from "./current-address.ts";
import { defaultLinks } from "./default-link.ts";
import { type Interfaces, isOnLan, outwardAddresses } from "./own-address.ts";

export interface Links {
  readonly interfaces: Interfaces;
  /** The text of `/proc/net/route`. */
  readonly routes: string;
}

/** The first and the latest addresses stay in a list that would be longer. */
const knownMax = 8;
/** Addresses that share so many bits count as those of one LAN. */
const lanBits = 24;

/** Makes `current` the end of the list, and so drops the stopgaps that the board has left. */
export function updateKnownAddresses(
  known: readonly KnownAddress[],
  current: string,
  links: Links,
): readonly KnownAddress[] {
  const link = linkOf(current, links.interfaces);
  if (link === undefined) return known;
  const same = known.findIndex(({ address }) => address === current);
  const sameLink = known.findLastIndex((each) => each.link === link);
  if (same >= 0) return [...known.slice(0, same), { address: current, link }];
  if (sameLink < 0 && !isWorthReturningTo(current, known, links)) return known;
  const before = sameLink < 0 ? known : known.slice(0, sameLink + 1);
  return [...before.filter((_, at) => at === 0 || at > before.length - knownMax + 1), { address: current, link }];
}

/** A tunnel's address is not, nor that of a side network without a router, such as a camera's. */
function isWorthReturningTo(address: string, known: readonly KnownAddress[], { interfaces, routes }: Links): boolean {
  if (!isOnLan(address, interfaces)) return false;
  const hasRouter = defaultLinks(routes).includes(linkOf(address, interfaces) ?? "");
  return hasRouter || known.some((each) => areOfOneLan(each.address, address));
}

/**
 * Returns the address that the board should have: the first known one that is there, or a new lease on its link. Without
 * either it takes a stopgap. Undefined if there is no address at all. `mayBeForwarded`: the board need not have its
 * address itself, because a router may forward a public one to it.
 */
export function chooseAddress(
  known: readonly KnownAddress[],
  current: string,
  links: Links,
  mayBeForwarded: boolean,
): string | undefined {
  const { interfaces, routes } = links;
  const [own = { address: current }] = known;
  const isPublic = mayBeForwarded && !isPrivate(own.address);
  if (isPublic && own.link === undefined) {
    const present = findCurrentAddress(own.address, interfaces, routes);
    return present !== undefined && isPrivate(present) ? own.address : present;
  }
  const stopgap = findCurrentAddress((known.at(-1) ?? own).address, interfaces, routes);
  const chosen = findKnownAddress(known, stopgap, links) ?? stopgap;
  return isPublic && chosen !== undefined && isPrivate(chosen) ? current : chosen;
}

function findKnownAddress(known: readonly KnownAddress[], stopgap: string | undefined, { interfaces, routes }: Links) {
  const routed = defaultLinks(routes);
  const hasRouter = (address = "") => routed.includes(linkOf(address, interfaces) ?? "");
  const outward = outwardAddresses(interfaces);
  for (const [at, { address, link }] of known.entries()) {
    const holder = linkOf(address, interfaces);
    // After a move to another LAN, a container network may get the former address.
    if (holder !== undefined && holder === (link ?? holder)) return address;
    if (outward.some((each) => each.address === address)) return address;
    if (link === undefined || at < known.findLastIndex((each) => each.link === link)) continue;
    const lease = findCurrentAddress(address, { [link]: interfaces[link] }, routes);
    // A socket that now leads to a side network must not take the board off a working link.
    if (lease !== undefined && (hasRouter(lease) || areOfOneLan(lease, address) || !hasRouter(stopgap))) return lease;
  }
  return undefined;
}

export function linkOf(address: string, interfaces: Interfaces): string | undefined {
  return Object.keys(interfaces).find((link) => interfaces[link]?.some((each) => each.address === address));
}

function areOfOneLan(one: string, other: string): boolean {
  return commonPrefixLength(one, other) >= lanBits;
}
