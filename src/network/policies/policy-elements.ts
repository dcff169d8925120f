/** Computes the elements of the policies' table: those of the board's own pods, and those of their peers. */
import type { IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import { namedPortId, type PolicyPeer } from "#api/rules/network-policy/policy-peers.ts";
import { parseAddress } from "#lib/ipv4.ts";
import type { Elements, TableMap } from "../element-table/ports.ts";
import type { PolicyChains } from "./policy-chains.ts";
import { groupSet, portSet } from "./traffic-rules.ts";

export function podElements({ address, ingress, egress }: IsolatedPod, chains: PolicyChains): Elements {
  const elements = new Map([
    [`pods ${address}`, ""],
    [`selves ${address} . ${address}`, ""],
  ]);
  if (ingress !== undefined) elements.set(`ingress ${address}`, `jump ${chains.nameFor("ingress", ingress)}`);
  if (egress !== undefined) elements.set(`egress ${address}`, `jump ${chains.nameFor("egress", egress)}`);
  return elements;
}

/** Returns a peer's nftables set elements, only for the sets that the board's rules use. */
export function peerElements({ address, groups, ports }: PolicyPeer, usedSets: ReadonlyMap<string, unknown>): Elements {
  if (parseAddress(address) === undefined) return new Map();
  const ids = [
    ...groups.map((group) => ({ set: groupSet(group), key: address })),
    ...Object.entries(ports).map(([name, port]) => ({ set: portSet(name), key: `${address} . ${port}` })),
  ];
  return new Map(ids.filter(({ set }) => usedSets.has(set)).map(({ set, key }) => [`${set} ${key}`, ""]));
}

/** The sets that the rules for these pods use. */
export function requiredSets(pods: readonly IsolatedPod[]): readonly TableMap[] {
  const allowed = pods.flatMap(({ ingress = [], egress = [] }) => [...ingress, ...egress]);
  const groups = allowed.flatMap(({ peers }) => peers?.groups ?? []);
  const ports = allowed.flatMap((each) =>
    (each.ports ?? []).flatMap((port) => ("name" in port ? [namedPortId(port.protocol, port.name)] : [])),
  );
  return [
    ...Array.from(new Set(groups), (group) => ({ name: groupSet(group), type: "type ipv4_addr" })),
    ...Array.from(new Set(ports), (name) => ({ name: portSet(name), type: "type ipv4_addr . inet_service" })),
  ].map((set): TableMap => ({ kind: "set", ...set }));
}
