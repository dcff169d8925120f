/** The maps of the Services' table and the chains that use them, for the features that are in use. */

import { hotspotCidr, mayHaveHotspot } from "#lib/hotspot-range.ts";
import type { TableChain, TableMap, TableShape } from "../element-table/ports.ts";
import { bridgeName, tunnelName } from "../ports.ts";
import { canaryChain } from "../render/canary.ts";
import { gatewayOf } from "../render/links.ts";
import { serviceMark } from "./connection-mark.ts";
import { fixedAddressChain, fixedAddressLookups, fixedAddressMaps, fixedSourceRule } from "./fixed-addresses.ts";
import type { ServiceFeature, ServiceFeatures } from "./service-features.ts";

export const serviceTableName = "ip bramble-services";

export interface ShapeRequest {
  /** The board's own pod prefix. */
  readonly podCidr: string;
  /** The range of all boards' pod prefixes, `10.42.0.0/16`. */
  readonly podCidrFleet: string;
  /** The range of Service addresses, such as `10.43.0.0/16`. */
  readonly serviceCidr: string;
}

// Uses `ip protocol`: with `meta l4proto` in an interval set's key, nft 1.0 adds a conversion that Linux 7.3 refuses.
const servicePort = "ip daddr . ip protocol . th dport";
const nodePort = "fib daddr type local ct mark set meta l4proto . th dport";
const forwardAllPorts = "ct mark set ip daddr map @all-ports dnat ip to ct mark map @all-ports-endpoint";
const isService = `ct mark & ${serviceMark.mask} == ${serviceMark.value}`;

const addressMap = "type ipv4_addr . inet_proto . inet_service : mark";
const portMap = "type inet_proto . inet_service : mark";

/** A map exists only while all features in its `needs` are in use. */
const maps: readonly (TableMap & { readonly needs: readonly ServiceFeature[] })[] = [
  { name: "addresses", kind: "map", type: addressMap, needs: [] },
  { name: "pools", kind: "map", type: "type mark : verdict", needs: [] },
  { name: "selves", kind: "set", type: "type ipv4_addr . ipv4_addr", needs: [] },
  { name: "ports", kind: "map", type: portMap, needs: ["boardPorts"] },
  { name: "outer-addresses", kind: "map", type: addressMap, needs: ["externalLocal"] },
  { name: "outer-ports", kind: "map", type: portMap, needs: ["externalLocal", "boardPorts"] },
  { name: "kept", kind: "map", type: "type mark : verdict", needs: ["affinity"] },
  {
    name: "clients",
    kind: "map",
    type: "type ipv4_addr . mark : ipv4_addr . inet_service; size 65536; flags dynamic,timeout",
    needs: ["affinity"],
  },
  { name: "all-ports", kind: "map", type: "type ipv4_addr : mark", needs: ["allPorts"] },
  { name: "all-ports-endpoint", kind: "map", type: "type mark : ipv4_addr", needs: ["allPorts"] },
  { name: "guarded", kind: "set", type: "type ipv4_addr . inet_proto . inet_service", needs: ["sourceRanges"] },
  {
    name: "admitted",
    kind: "set",
    type: "type ipv4_addr . ipv4_addr . inet_proto . inet_service; flags interval",
    needs: ["sourceRanges"],
  },
  ...fixedAddressMaps.map((map) => ({ ...map, needs: ["fixedAddresses" as const] })),
];

/** Returns all maps and chains of the Services' table. `chains` names the needed endpoint-selection chains. */
export function fullTableShape(request: ShapeRequest, features: ServiceFeatures, chains: Iterable<string>): TableShape {
  const chosen = declareChains(chains, features);
  return {
    maps: [...maps.filter(({ needs }) => needs.every((feature) => features.has(feature))), ...chosen.maps],
    chains: [
      ...lookupChains(request, features),
      ...sourceNatChains(request, features),
      ...chosen.chains,
      canaryChain("services"),
    ],
  };
}

/** Whether this is the name of one of Bramble's maps or sets. */
export function isServiceMap(name: string): boolean {
  return /^endpoint-\d+$/.test(name) || maps.some((map) => map.name === name);
}

/** Whether this is the name of a chain that Bramble creates and deletes on demand. */
export function isServiceChain(name: string): boolean {
  return /^(lead-outer|lead-fixed|input|(pick|slot|keep|remember)-\d+)$/.test(name);
}

function includeIf<T>(isUsed: boolean, ...items: readonly T[]): readonly T[] {
  return isUsed ? items : [];
}

function portProtocolsMatch(features: ServiceFeatures): string {
  return features.has("sctp") ? "meta l4proto { tcp, udp, sctp }" : "meta l4proto { tcp, udp }";
}

/** The chains that find the pool for a packet's destination. */
function lookupChains({ serviceCidr }: ShapeRequest, features: ServiceFeatures): readonly TableChain[] {
  const hasFixed = features.has("fixedAddresses");
  const lookups = (prefix: string) => [
    // These rules come first, because NodePorts and host ports would also match an address that the board holds.
    ...includeIf(hasFixed, ...fixedAddressLookups),
    ...includeIf(features.has("sourceRanges"), `${servicePort} @guarded ip saddr . ${servicePort} != @admitted drop`),
    `ct mark set ${servicePort} map @${prefix}addresses ct mark vmap @pools`,
    ...includeIf(features.has("boardPorts"), `${nodePort} map @${prefix}ports ct mark vmap @pools`),
  ];
  const hasOuter = features.has("externalLocal");
  return [
    {
      name: "refuse",
      rules: features.has("rejection") ? ["meta l4proto tcp reject with tcp reset", "reject"] : ["drop"],
    },
    ...includeIf(hasFixed, fixedAddressChain),
    { name: "lead", rules: [...lookups(""), ...includeIf(features.has("allPorts"), forwardAllPorts)] },
    // Packets from outside the board. Services with `externalTrafficPolicy: Local` route them only to endpoints on
    // this board.
    ...includeIf(hasOuter, { name: "lead-outer", rules: [...lookups("outer-"), "goto lead"] }),
    // Priority -105 runs before Docker's own port rules, which have -100.
    {
      name: "prerouting",
      hook: "type nat hook prerouting priority -105",
      rules: hasOuter ? [`iifname "${bridgeName}" goto lead`, "goto lead-outer"] : ["goto lead"],
    },
    { name: "output", hook: "type nat hook output priority -105", rules: ["goto lead"] },
    // Refuses packets to unused Service addresses. Runs after the rules for the API and the name server.
    {
      name: "stray",
      rules: [`ip daddr ${serviceCidr} ${portProtocolsMatch(features)} goto refuse`, `ip daddr ${serviceCidr} drop`],
    },
    { name: "stray-prerouting", hook: "type nat hook prerouting priority -95", rules: ["goto stray"] },
    { name: "stray-output", hook: "type nat hook output priority -95", rules: ["goto stray"] },
  ];
}

/** Returns the chains that run after an endpoint is chosen: they record session affinity and apply source NAT. */
function sourceNatChains({ podCidr, podCidrFleet }: ShapeRequest, features: ServiceFeatures): readonly TableChain[] {
  const gateway = gatewayOf(podCidr).address;
  const remembers = features.has("affinity");
  const outsiders = [`!= ${podCidrFleet}`, ...includeIf(mayHaveHotspot(podCidrFleet, podCidr), hotspotCidr)];
  return [
    {
      name: "postrouting",
      hook: "type nat hook postrouting priority 95",
      rules: [
        ...includeIf(remembers, `${isService} ct mark vmap @kept`),
        ...includeIf(features.has("fixedAddresses"), fixedSourceRule),
        `ct mark & ${serviceMark.mask} != ${serviceMark.value} return`,
        // Use source NAT when a pod reaches itself, because it would drop a packet from its own address.
        `ip saddr . ip daddr @selves snat to ${gateway}`,
        `ip saddr 127.0.0.0/8 oifname != "lo" snat to ${gateway}`,
        // No source NAT for local pods, so that they see the client's address. Their replies pass through this board
        // anyway.
        `oifname "${bridgeName}" return`,
        ...outsiders.flatMap((sources) => [
          `ip saddr ${sources} oifname "${tunnelName}" snat to ${gateway}`,
          `ip saddr ${sources} masquerade`,
        ]),
      ],
    },
    // Packets to endpoints on the host network are not forwarded, so they need this input hook.
    ...includeIf(remembers, {
      name: "input",
      hook: "type nat hook input priority 95",
      rules: [`${isService} ct mark vmap @kept`],
    }),
  ];
}

/**
 * The chains for choosing an endpoint. `pick-3` chooses one of `slot-0` to `slot-2` at random; each of these has a map
 * with one endpoint for each pool. `keep-3` first looks up the client's previous endpoint.
 */
export function neededChainNames(verdicts: Iterable<string>): ReadonlySet<string> {
  const names = new Set<string>();
  for (const verdict of verdicts) {
    const [, name = "", kind, count] = /^(?:goto|jump) ((\w+)-(\d+))$/.exec(verdict) ?? [];
    if (name === "" || names.has(name)) continue;
    names.add(name);
    if (kind === "remember") continue;
    names.add(`pick-${count}`);
    for (let slot = 0; slot < Number(count); slot += 1) names.add(`slot-${slot}`);
  }
  return names;
}

/** Declares chains by name, and the maps that they use. */
export function declareChains(names: Iterable<string>, features: ServiceFeatures): TableShape {
  const chains = Array.from(names, (name) => buildChain(name, features));
  const slots = chains.flatMap(({ name }) => (name.startsWith("slot-") ? [name.slice("slot-".length)] : []));
  return {
    chains,
    maps: slots.map((slot) => ({
      name: `endpoint-${slot}`,
      kind: "map",
      type: "type mark : ipv4_addr . inet_service",
    })),
  };
}

function buildChain(name: string, features: ServiceFeatures): TableChain {
  const [kind = "", count = ""] = name.split("-");
  const ported = portProtocolsMatch(features);
  switch (kind) {
    case "pick": {
      if (!features.has("balancing")) return { name, rules: ["goto slot-0"] };
      const slots = Array.from({ length: Number(count) }, (_, slot) => `${slot} : goto slot-${slot}`);
      return { name, rules: [`numgen random mod ${count} vmap { ${slots.join(", ")} }`] };
    }
    case "slot":
      return { name, rules: [`${ported} dnat ip to ct mark map @endpoint-${count}`] };
    case "keep":
      return { name, rules: [`${ported} dnat ip to ip saddr . ct mark map @clients`, `goto pick-${count}`] };
    case "remember":
      return {
        name,
        rules: [`${ported} update @clients { ip saddr . ct mark timeout ${count}s : ip daddr . th dport }`],
      };
    default:
      throw new Error(`no chain of Services has the name ${name}`);
  }
}
