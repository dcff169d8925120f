/** The permanent part of the Services' table: its maps, and the chains that use them. */
import type { TableChain, TableMap, TableShape } from "../element-table/ports.ts";
import { bridgeName, tunnelName } from "../ports.ts";
import { gatewayOf } from "../render/links.ts";
import { serviceMark } from "./connection-mark.ts";

export const serviceTableName = "ip bramble-services";

export interface ShapeRequest {
  /** The board's own pod prefix. */
  readonly podCidr: string;
  /** The range of all boards' pod prefixes, `10.42.0.0/16`. */
  readonly podCidrFleet: string;
  /** `10.43.0.0/16` */
  readonly serviceCidr: string;
}

// Not `meta l4proto`: in the key of a set with intervals, nft 1.0 adds a conversion of one byte that Linux 7.3 refuses.
const servicePort = "ip daddr . ip protocol . th dport";
const nodePort = "fib daddr type local ct mark set meta l4proto . th dport";
const withPorts = "meta l4proto { tcp, udp, sctp }";
const isService = `ct mark & ${serviceMark.mask} == ${serviceMark.value}`;

const maps: readonly TableMap[] = [
  { name: "addresses", kind: "map", type: "type ipv4_addr . inet_proto . inet_service : mark" },
  { name: "ports", kind: "map", type: "type inet_proto . inet_service : mark" },
  { name: "outer-addresses", kind: "map", type: "type ipv4_addr . inet_proto . inet_service : mark" },
  { name: "outer-ports", kind: "map", type: "type inet_proto . inet_service : mark" },
  { name: "pools", kind: "map", type: "type mark : verdict" },
  { name: "kept", kind: "map", type: "type mark : verdict" },
  {
    name: "clients",
    kind: "map",
    type: "type ipv4_addr . mark : ipv4_addr . inet_service; size 65536; flags dynamic,timeout",
  },
  { name: "selves", kind: "set", type: "type ipv4_addr . ipv4_addr" },
  { name: "guarded", kind: "set", type: "type ipv4_addr . inet_proto . inet_service" },
  { name: "admitted", kind: "set", type: "type ipv4_addr . ipv4_addr . inet_proto . inet_service; flags interval" },
];

export function serviceTableShape({ podCidr, podCidrFleet, serviceCidr }: ShapeRequest): TableShape {
  const gateway = gatewayOf(podCidr).address;
  return {
    maps,
    chains: [
      { name: "refuse", rules: ["meta l4proto tcp reject with tcp reset", "reject"] },
      {
        name: "lead",
        rules: [
          `${servicePort} @guarded ip saddr . ${servicePort} != @admitted drop`,
          `ct mark set ${servicePort} map @addresses ct mark vmap @pools`,
          `${nodePort} map @ports ct mark vmap @pools`,
        ],
      },
      {
        // Packets from outside the board. Services with `externalTrafficPolicy: Local` lead them only to endpoints on
        // this board.
        name: "lead-outer",
        rules: [
          `${servicePort} @guarded ip saddr . ${servicePort} != @admitted drop`,
          `ct mark set ${servicePort} map @outer-addresses ct mark vmap @pools`,
          `${nodePort} map @outer-ports ct mark vmap @pools`,
          "goto lead",
        ],
      },
      // Before Docker's own port rules, which have the priority -100.
      {
        name: "prerouting",
        hook: "type nat hook prerouting priority -105",
        rules: [`iifname "${bridgeName}" goto lead`, "goto lead-outer"],
      },
      { name: "output", hook: "type nat hook output priority -105", rules: ["goto lead"] },
      // After the rules for the API and the name server.
      { name: "stray", rules: [`ip daddr ${serviceCidr} ${withPorts} goto refuse`, `ip daddr ${serviceCidr} drop`] },
      { name: "stray-prerouting", hook: "type nat hook prerouting priority -95", rules: ["goto stray"] },
      { name: "stray-output", hook: "type nat hook output priority -95", rules: ["goto stray"] },
      {
        name: "postrouting",
        hook: "type nat hook postrouting priority 95",
        rules: [
          `ct mark & ${serviceMark.mask} != ${serviceMark.value} return`,
          "ct mark vmap @kept",
          // A pod that reaches itself would drop a packet with its own address as source.
          `ip saddr . ip daddr @selves snat to ${gateway}`,
          `ip saddr 127.0.0.0/8 oifname != "lo" snat to ${gateway}`,
          // Replies from this board's pods return through the board anyway, so that these pods can see the client's own
          // address.
          `oifname "${bridgeName}" return`,
          `ip saddr != ${podCidrFleet} oifname "${tunnelName}" snat to ${gateway}`,
          `ip saddr != ${podCidrFleet} masquerade`,
        ],
      },
      // Packets to endpoints on the board's own network are not forwarded, and so pass this hook.
      { name: "input", hook: "type nat hook input priority 95", rules: [`${isService} ct mark vmap @kept`] },
    ],
  };
}

/**
 * The chains for choosing an endpoint. `pick-3` chooses one of `slot-0` to `slot-2` at random; each of these has a map
 * with one endpoint for each pool. `keep-3` first looks up the client's previous endpoint.
 */
export function chainsFor(verdicts: Iterable<string>): ReadonlySet<string> {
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
export function declareChains(names: Iterable<string>): TableShape {
  const chains = Array.from(names, chainOf);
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

function chainOf(name: string): TableChain {
  const [kind = "", count = ""] = name.split("-");
  const slots = Array.from({ length: Number(count) }, (_, slot) => `${slot} : goto slot-${slot}`);
  switch (kind) {
    case "pick":
      return { name, rules: [`numgen random mod ${count} vmap { ${slots.join(", ")} }`] };
    case "slot":
      return { name, rules: [`${withPorts} dnat ip to ct mark map @endpoint-${count}`] };
    case "keep":
      return { name, rules: [`${withPorts} dnat ip to ip saddr . ct mark map @clients`, `goto pick-${count}`] };
    case "remember":
      return {
        name,
        rules: [`${withPorts} update @clients { ip saddr . ct mark timeout ${count}s : ip daddr . th dport }`],
      };
    default:
      throw new Error(`no chain of Services has the name ${name}`);
  }
}

export function joinShapes(one: TableShape, other: TableShape): TableShape {
  return { maps: [...one.maps, ...other.maps], chains: [...one.chains, ...other.chains] };
}
