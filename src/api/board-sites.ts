/** Groups boards into sites: by their site label, or else by their LAN. */

import { formatPrefix, includesAddress, type Prefix, parseNetwork, parsePrefix } from "#lib/ipv4.ts";
import { lanAnnotation, siteLabel } from "./board-labels.ts";

/** The fields of a Node that decide its site. A board's slice has them for the other boards too. */
export interface SiteMember {
  readonly metadata: {
    readonly name: string;
    readonly labels?: Readonly<Record<string, string>> | undefined;
    readonly annotations?: Readonly<Record<string, string>> | undefined;
  };
  readonly status: {
    readonly addresses?: readonly { readonly type: string; readonly address: string }[] | undefined;
  };
}

export interface Site<Member> {
  /** The label's value, or a LAN such as `192.168.1.0/24`. Boards without an address are in `0.0.0.0/0`. */
  readonly name: string;
  /** Whether the name comes from the label. */
  readonly isLabelled: boolean;
  /** The site's boards, sorted by name. */
  readonly boards: readonly Member[];
}

/** The prefix length that is assumed for a board that reports no LAN. */
const usualLanBits = 24;

/** Returns the sites of these Nodes, sorted by name. Every Node is in exactly one. */
export function groupIntoSites<Member extends SiteMember>(nodes: Iterable<Member>): Site<Member>[] {
  const sorted = Array.from(nodes).sort((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
  const lans = sorted.flatMap((node) => readReportedLan(node) ?? []).sort((one, other) => other.bits - one.bits);
  const groups = Map.groupBy(sorted, (node) => readLabel(node) ?? findLanName(node, lans));
  return Array.from(groups, ([name, boards]) => ({
    name,
    isLabelled: boards.some((node) => readLabel(node) !== undefined),
    boards,
  })).sort((one, other) => (one.name < other.name ? -1 : 1));
}

/** Returns the site of each Node, by the Node's name. Boards of one site get the same object. */
export function mapBoardsToSites<Member extends SiteMember>(
  nodes: Iterable<Member>,
): ReadonlyMap<string, Site<Member>> {
  return new Map(groupIntoSites(nodes).flatMap((site) => site.boards.map(({ metadata }) => [metadata.name, site])));
}

function readLabel({ metadata }: SiteMember): string | undefined {
  return metadata.labels?.[siteLabel] || undefined;
}

function readAddress({ status }: SiteMember): string {
  return status.addresses?.find(({ type }) => type === "InternalIP")?.address ?? "";
}

/** Ignores a LAN that does not include the board's address: the board has moved since it reported that LAN. */
function readReportedLan(node: SiteMember): Prefix | undefined {
  const lan = parsePrefix(node.metadata.annotations?.[lanAnnotation] ?? "");
  return lan !== undefined && includesAddress(lan, readAddress(node)) ? lan : undefined;
}

/** `lans` are the LANs that any board reports, the smallest first. */
function findLanName(node: SiteMember, lans: readonly Prefix[]): string {
  const address = readAddress(node);
  const lan =
    readReportedLan(node) ??
    lans.find((each) => includesAddress(each, address)) ??
    parseNetwork(`${address}/${usualLanBits}`);
  return formatPrefix(lan ?? { base: 0, bits: 0 });
}
