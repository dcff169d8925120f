/** Renders a pod's allowed traffic as nftables rules. */
import type { AllowedPort, AllowedTraffic } from "#api/rules/network-policy/pod-isolation.ts";
import { namedPortId } from "#api/rules/network-policy/policy-peers.ts";
import { contains, type Prefix, parsePrefix } from "#lib/ipv4.ts";

export type Direction = "ingress" | "egress";

/** Returns the name of the nftables set with a peer group's addresses. `portSet` does the same for a named port. */
export const groupSet = (group: string) => `peers-${group}`;
export const portSet = (id: string) => `ports-${id}`;

interface RenderedTraffic {
  readonly rules: readonly string[];
  /** The IP blocks that have no `except` list, each with the nftables match for its ports. */
  readonly blocks: readonly (Block & { readonly ports: string })[];
}

interface Block {
  readonly cidr: string;
  readonly prefix: Prefix;
}

/** Caches rendered rules, because pods with the same policies share their allowed traffic. */
const rendered = { ingress: new WeakMap<AllowedTraffic, RenderedTraffic>(), egress: new WeakMap() } satisfies Record<
  Direction,
  WeakMap<AllowedTraffic, RenderedTraffic>
>;

/**
 * Renders a chain that returns for allowed connections and drops all others. Address blocks with the same ports are
 * merged into one set, so that the lookup time does not grow with the number of policies.
 */
export function trafficRules(direction: Direction, allowed: readonly AllowedTraffic[]): readonly string[] {
  const rules = new Set<string>();
  const blocksByPorts = new Map<string, Map<string, Block>>();
  for (const traffic of allowed) {
    const known = rendered[direction].get(traffic) ?? renderTraffic(direction, traffic);
    rendered[direction].set(traffic, known);
    for (const rule of known.rules) rules.add(rule);
    for (const block of known.blocks) {
      blocksByPorts.getOrInsert(block.ports, new Map()).set(block.cidr, block);
    }
  }
  for (const [ports, blocks] of blocksByPorts) {
    const widest = dropNestedBlocks(blocks.values());
    const match = widest.length === 1 ? widest[0] : `{ ${widest.join(", ")} }`;
    rules.add(`${peerAddress(direction)} ${match} ${ports}return`);
  }
  return [...rules, "drop"];
}

const peerAddress = (direction: Direction) => (direction === "ingress" ? "ip saddr" : "ip daddr");

function renderTraffic(direction: Direction, { peers, ports }: AllowedTraffic): RenderedTraffic {
  const peer = peerAddress(direction);
  const portMatches = ports === undefined ? [""] : renderPortMatches(ports);
  if (peers === undefined) return { rules: portMatches.map((match) => `${match}return`), blocks: [] };
  const peerMatches = [
    ...peers.groups.map((group) => `${peer} @${groupSet(group)} `),
    ...peers.blocks
      .filter(({ except }) => except.length > 0)
      .map(({ cidr, except }) => [`${peer} ${cidr} `, ...except.map((prefix) => `${peer} != ${prefix} `)].join("")),
  ];
  return {
    rules: peerMatches.flatMap((who) => portMatches.map((match) => `${who}${match}return`)),
    blocks: peers.blocks
      .filter(({ except }) => except.length === 0)
      .flatMap(({ cidr }) => {
        const prefix = parsePrefix(cidr);
        return prefix === undefined ? [] : portMatches.map((match) => ({ cidr, prefix, ports: match }));
      }),
  };
}

/** Drops address blocks that lie within others, because nftables refuses overlapping intervals. */
function dropNestedBlocks(blocks: Iterable<Block>): readonly string[] {
  const sorted = Array.from(blocks).sort((a, b) => a.prefix.base - b.prefix.base || a.prefix.bits - b.prefix.bits);
  const widest: Block[] = [];
  for (const block of sorted) {
    const before = widest.at(-1);
    if (before === undefined || !contains(before.prefix, block.prefix)) widest.push(block);
  }
  return widest.map(({ cidr }) => cidr);
}

function renderPortMatches(ports: readonly AllowedPort[]): readonly string[] {
  return Array.from(
    Map.groupBy(ports, ({ protocol }) => protocol.toLowerCase()),
    ([protocol, group]) => {
      const named = group.flatMap((port) => ("name" in port ? [namedPortId(protocol, port.name)] : []));
      const ranges = mergeRanges(group.flatMap((port) => ("name" in port ? [] : [port])));
      return [
        ...named.map((id) => `ip daddr . ${protocol} dport @${portSet(id)} `),
        ...(ranges.length === 0 ? [] : [rangesMatch(protocol, ranges)]),
      ];
    },
  ).flat();
}

interface PortRange {
  readonly first: number;
  readonly last: number;
}

function rangesMatch(protocol: string, ranges: readonly PortRange[]): string {
  if (ranges.some(({ first, last }) => first === 0 && last === 65_535)) return `meta l4proto ${protocol} `;
  const texts = ranges.map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`));
  return `${protocol} dport { ${texts.join(", ")} } `;
}

/** Merges overlapping and adjacent port ranges, because nftables refuses overlaps. */
function mergeRanges(ranges: readonly PortRange[]): readonly PortRange[] {
  const merged: PortRange[] = [];
  for (const range of ranges.toSorted((a, b) => a.first - b.first)) {
    const before = merged.at(-1);
    if (before === undefined || range.first > before.last + 1) merged.push(range);
    else merged[merged.length - 1] = { first: before.first, last: Math.max(before.last, range.last) };
  }
  return merged;
}
