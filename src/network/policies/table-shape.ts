/** The permanent parts of the tables of NetworkPolicies. */
import type { IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import type { TableMap, TableShape } from "../element-table/ports.ts";
import { bridgeName } from "../ports.ts";
import { canaryChain } from "../render/canary.ts";
import { podLinkPrefix } from "../render/pod-link.ts";

export const policyTableName = "ip bramble-policies";
export const policyBridgeTableName = "bridge bramble-policies";

/** The effects on pods with policies when the kernel refuses a part of the rules. */
export const policyEffects = {
  closed: "NetworkPolicies cannot be enforced, so pods that they isolate get no new connections",
  bypassed: "pods on this board can bypass NetworkPolicies with frames on the bridge",
  silent: "connections that a new NetworkPolicy forbids time out instead of being reset",
} as const;

const maps: readonly TableMap[] = [
  // Pods of this board that policies select, and the chains that decide on their new connections.
  { name: "pods", kind: "set", type: "type ipv4_addr" },
  { name: "egress", kind: "map", type: "type ipv4_addr : verdict" },
  { name: "ingress", kind: "map", type: "type ipv4_addr : verdict" },
  { name: "selves", kind: "set", type: "type ipv4_addr . ipv4_addr" },
];

/** The packet mark bit that shows that the rules below have checked a packet between two pods of this board. */
const seenMark = "0x01000000";

const markAsSeen = `iifname "${bridgeName}" oifname "${bridgeName}" meta mark set meta mark | ${seenMark}`;
const forwardHook = "type filter hook forward priority 0";
const isMidstream = "ct state new tcp flags & (fin | syn | rst | ack) != syn";

export interface PolicyTableForm {
  /** False for a kernel that cannot reset connections. */
  readonly resets: boolean;
  /** Checks every packet of a client, not only the first. Used on a board that cannot cut connections. */
  readonly rechecks?: boolean;
}

/**
 * Returns the fixed sets and chains of the policy table. The `forward` hook sees all pod packets after Service DNAT,
 * even between local pods, because the board is their gateway. It does not see the board's own packets.
 */
export const policyTableShape = ({ resets, rechecks = false }: PolicyTableForm): TableShape => ({
  maps,
  chains: [
    canaryChain("policies"),
    { name: "refuse", rules: [resets ? "reject with tcp reset" : "drop"] },
    {
      name: "forward",
      hook: forwardHook,
      rules: [
        markAsSeen,
        ...(rechecks
          ? ["ct state related accept", "ct direction reply accept"]
          : ["ct state established,related accept"]),
        // Allows a pod to reach itself through a Service.
        "ip saddr . ip daddr @selves accept",
        // Refuse packets of connections whose conntrack entry was deleted because a policy forbids them. Otherwise the
        // server's next packet would count as a new connection to the client.
        `${isMidstream} ip saddr @pods goto refuse`,
        `${isMidstream} ip daddr @pods goto refuse`,
        "ip saddr vmap @egress",
        "ip daddr vmap @ingress",
      ],
    },
  ],
});

/** The fallback for a table that the kernel refuses: it drops all new connections in the isolated directions. */
export function closedTableShape(pods: readonly IsolatedPod[]): TableShape {
  const drops = pods.flatMap(({ address, ingress, egress }) => [
    ...(egress === undefined ? [] : [`ip saddr ${address} drop`]),
    ...(ingress === undefined ? [] : [`ip daddr ${address} drop`]),
  ]);
  const rules = [markAsSeen, "ct state established,related accept", ...drops];
  return { maps: [], chains: [canaryChain("policies"), { name: "forward", hook: forwardHook, rules }] };
}

/**
 * Pods send IPv4 packets to each other through the board. This keeps them from using the bridge as a shortcut past the
 * rules: with link-local IPv6, or with frames that they make themselves.
 *
 * If the module `br_netfilter` is active, packets to a Service with a pod on the same board stay on the bridge. The rules
 * above see them all the same, and before this chain, whose priority is above 0 for this reason.
 */
export const policyBridgeTableShape: TableShape = {
  maps: [],
  chains: [
    {
      name: "forward",
      hook: "type filter hook forward priority 100",
      rules: [`iifname "${podLinkPrefix}*" oifname "${podLinkPrefix}*" meta mark & ${seenMark} == 0 drop`],
    },
  ],
};
