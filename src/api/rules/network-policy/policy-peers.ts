/**
 * Sorts pods into peer groups: each group is the pods that one `from` or `to` entry of a NetworkPolicy selects. Voters
 * and boards compute the same groups, so a board does not need the labels of other boards' pods.
 */
import { contentVersion } from "#lib/content-version.ts";
import type { Protocol } from "../../kinds/container.ts";
import { findNamedPort } from "../../kinds/named-port.ts";
import type { NetworkPolicy, NetworkPolicyPeer } from "../../kinds/networking/network-policy.ts";
import type { Pod } from "../../kinds/pod.ts";
import { type Labels, matchesLabelSelector } from "../../selectors/label-selector.ts";

/** A pod that some policy names as a peer. */
export interface PolicyPeer {
  /** The pod's IPv4 address. */
  readonly address: string;
  /** The sorted ids of the peer groups that contain the pod. */
  readonly groups: readonly string[];
  /** The numbers of the pod's named ports that egress rules refer to, keyed by `namedPortId`. */
  readonly ports: Readonly<Record<string, number>>;
}

interface PeerGroup {
  readonly namespace: string;
  readonly peer: NetworkPolicyPeer;
}

/** All peer selectors and named ports that a set of policies refers to. */
export interface NamedPeers {
  readonly groups: ReadonlyMap<string, PeerGroup>;
  readonly ports: ReadonlyMap<string, { readonly name: string; readonly protocol: Protocol }>;
}

/**
 * Returns an id that is the same for equal selectors within a namespace. The id includes the namespace, so that a
 * crafted hash collision cannot match a group of another namespace.
 */
export function peerGroupId(namespace: string, { podSelector, namespaceSelector }: NetworkPolicyPeer): string {
  return `${namespace}.${contentVersion({ podSelector, namespaceSelector })}`;
}

/** Returns the id of a named port, such as `tcp.http`. */
export function namedPortId(protocol: string, name: string): string {
  return `${protocol.toLowerCase()}.${name}`;
}

/** Caches the result for each policy object. Objects are immutable, and all are read again when one policy changes. */
const known = new WeakMap<NetworkPolicy, NamedPeers>();

export function collectAllPeers(policies: Iterable<NetworkPolicy>): NamedPeers {
  const groups = new Map<string, PeerGroup>();
  const ports = new Map<string, { readonly name: string; readonly protocol: Protocol }>();
  for (const policy of policies) {
    const named = known.getOrInsertComputed(policy, () => collectPolicyPeers(policy));
    for (const [id, group] of named.groups) groups.set(id, group);
    for (const [id, port] of named.ports) ports.set(id, port);
  }
  return { groups, ports };
}

function collectPolicyPeers({ metadata: { namespace = "" }, spec }: NetworkPolicy): NamedPeers {
  const ingress = spec.policyTypes?.includes("Ingress") === true ? (spec.ingress ?? []) : [];
  const egress = spec.policyTypes?.includes("Egress") === true ? (spec.egress ?? []) : [];
  const peers = [...ingress.flatMap(({ from = [] }) => from), ...egress.flatMap(({ to = [] }) => to)];
  return {
    groups: new Map(
      peers
        .filter(({ ipBlock }) => ipBlock === undefined)
        .map((peer) => [peerGroupId(namespace, peer), { namespace, peer }]),
    ),
    // Only egress needs the named ports of peers. For ingress, the port belongs to the board's own pod.
    ports: new Map(
      egress
        .flatMap((rule) => rule.ports ?? [])
        .flatMap(({ port, protocol }) =>
          typeof port === "string" ? [[namedPortId(protocol, port), { name: port, protocol }]] : [],
        ),
    ),
  };
}

/**
 * Returns a pod's peer groups and named ports; undefined if no policy refers to it. `hostNetwork` pods are never peers,
 * because they have their board's address.
 */
export function describePeer(
  pod: Pick<Pod, "metadata" | "spec">,
  namespaceLabels: Labels | undefined,
  named: NamedPeers,
): Omit<PolicyPeer, "address"> | undefined {
  if (pod.spec.hostNetwork === true) return undefined;
  const groups = Array.from(named.groups)
    .filter(([, group]) => isInGroup(group, pod, namespaceLabels))
    .map(([id]) => id)
    .sort();
  const ports: Record<string, number> = {};
  for (const [id, { name, protocol }] of named.ports) {
    const number = findNamedPort(pod, name, protocol);
    if (number !== undefined) ports[id] = number;
  }
  return groups.length === 0 && Object.keys(ports).length === 0 ? undefined : { groups, ports };
}

/** Whether a peer selects the pod. The defaults are the policy's own namespace, and all pods in it. */
function isInGroup(
  { namespace, peer: { podSelector, namespaceSelector } }: PeerGroup,
  { metadata }: Pick<Pod, "metadata">,
  namespaceLabels: Labels | undefined,
): boolean {
  const isInNamespace =
    namespaceSelector === undefined
      ? metadata.namespace === namespace
      : matchesLabelSelector(namespaceSelector, namespaceLabels);
  return isInNamespace && (podSelector === undefined || matchesLabelSelector(podSelector, metadata.labels));
}
