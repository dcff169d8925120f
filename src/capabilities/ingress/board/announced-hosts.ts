/** Plans what a board announces on one of its LANs, and how soon it answers there. Pure. */
import { includesAddress, type Prefix } from "#lib/ipv4.ts";
import type { LanBoard } from "#network/lan-addresses/plan.ts";
import type { LocalSite } from "./ingress-view.ts";

/** The time in which the other boards hear a board's answer. */
const turnMs = 30;
const turnsMax = 8;

export interface BoardOnLan {
  readonly address: string;
  readonly prefix: Prefix;
}

export interface ServedPorts {
  readonly hasHttp: boolean;
  readonly hasHttps: boolean;
}

/** Lists the names that the proxy serves, with the fleet's address for sites if this LAN has it, or else the board's. */
export function planHosts(sites: readonly LocalSite[], { hasHttp, hasHttps }: ServedPorts, lan: BoardOnLan) {
  return sites
    .filter(({ hasTls }) => hasHttp || (hasTls && hasHttps))
    .map(({ name, namespace, sharedAddress }) => ({
      name,
      group: namespace,
      address: sharedAddress !== undefined && includesAddress(lan.prefix, sharedAddress) ? sharedAddress : lan.address,
    }));
}

/** Lists the names that belong to boards, whether or not those answer for them. */
export function listBoardNames(hostNames: readonly string[]): ReadonlySet<string> {
  return new Set(hostNames.map((name) => `${name.toLowerCase().replace(/\..*/, "")}.local`));
}

/** Boards take turns by name. One without a voter comes after all others, since its routes may be old. */
export function planTurnMs(self: string, boards: readonly LanBoard[], prefix: Prefix, isConnected: boolean): number {
  const before = boards.filter(({ node, address }) => node < self && includesAddress(prefix, address));
  return (Math.min(before.length, turnsMax) + (isConnected ? 0 : turnsMax + 1)) * turnMs;
}
