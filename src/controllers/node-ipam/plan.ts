/** Assigns each board its own range of pod addresses: a /24 while most of the network is free, then smaller ones. */
import type { Node } from "#api/kinds/node.ts";
import type { NodeCondition } from "#api/kinds/node-status.ts";
import { findCondition } from "#api/meta/condition.ts";
import { networkUnavailable, noPodAddresses } from "#api/rules/scheduling/board-taints.ts";
import { AddressMap } from "#lib/address-map.ts";
import { hotspotRange } from "#lib/hotspot-range.ts";
import { formatPrefix, type Prefix, parsePrefix } from "#lib/ipv4.ts";

export interface CidrAssignment {
  readonly node: Node;
  /** The board's range of pod addresses, such as `10.42.7.0/24`. */
  readonly podCIDR: string;
}

export interface ConditionChange {
  readonly node: Node;
  readonly condition: NodeCondition;
}

export interface IpamPlan {
  readonly assign: readonly CidrAssignment[];
  /** New conditions of boards for which no range is left, and of boards that have one again. */
  readonly conditions: readonly ConditionChange[];
}

/**
 * The prefix length of a board's range, by how full the fleet's network is. In a /16, the first 256 boards get enough
 * addresses for the most pods a board can run, and 1,024 boards get at least 29 each.
 */
const sizes = [
  { bits: 24, takenShareMax: 2 / 16 },
  { bits: 25, takenShareMax: 9 / 16 },
  { bits: 26, takenShareMax: 11 / 16 },
  { bits: 27, takenShareMax: 1 },
] as const;
const smallestBits = 27;

/**
 * Assigns free ranges of `fleet`, to the oldest boards first. The search starts after the highest range in use: other
 * boards may still have routes to the range of a deleted board.
 */
export function planNodeIpam(fleet: Prefix, nodes: readonly Node[]): IpamPlan {
  const map = new AddressMap(fleet, smallestBits);
  for (const { spec } of nodes) {
    const range = parsePrefix(spec.podCIDR ?? "");
    if (range !== undefined) map.markAllocated(range);
  }
  const waiting = nodes
    .filter((node) => node.spec.podCIDR === undefined && node.metadata.deletionTimestamp === undefined)
    .sort((a, b) => (ageSortKey(a) < ageSortKey(b) ? -1 : 1));
  const assign: CidrAssignment[] = [];
  const exhausted: Node[] = [];
  for (const node of waiting) {
    const range = nextRange(map);
    if (range === undefined) {
      exhausted.push(node);
      continue;
    }
    map.markAllocated(range);
    assign.push({ node, podCIDR: formatPrefix(range) });
  }
  const isMarked = ({ status }: Node) =>
    findCondition(status.conditions, networkUnavailable)?.reason === noPodAddresses;
  const served = nodes.filter((node) => node.spec.podCIDR !== undefined && isMarked(node));
  const unmarked = exhausted.filter((node) => !isMarked(node));
  return {
    assign,
    conditions: [...unmarked.map((node) => noRangeCondition(node, fleet)), ...served.map(rangeAvailableCondition)],
  };
}

/** The range of hotspots is given out only when nothing else is left. */
function nextRange(map: AddressMap): Prefix | undefined {
  for (const { bits, takenShareMax } of sizes) {
    const range = map.takenShare < takenShareMax ? map.find(bits, hotspotRange) : undefined;
    if (range !== undefined) return range;
  }
  return map.find(smallestBits);
}

function noRangeCondition(node: Node, fleet: Prefix): ConditionChange {
  const message =
    `the fleet has no pod addresses left in ${formatPrefix(fleet)}: delete the Nodes of boards that are gone, ` +
    "or drain a board that has a /24 and delete its Node, which then returns with a smaller range";
  return { node, condition: { type: networkUnavailable, status: "True", reason: noPodAddresses, message } };
}

function rangeAvailableCondition(node: Node): ConditionChange {
  const message = `the board's pods have ${node.spec.podCIDR}`;
  return { node, condition: { type: networkUnavailable, status: "False", reason: "CIDRAvailable", message } };
}

function ageSortKey(node: Node): string {
  return `${node.metadata.creationTimestamp ?? ""} ${node.metadata.name}`;
}
