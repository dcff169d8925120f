/** Computes the traffic that a pod is allowed by all NetworkPolicies that select it. */

import { formatPrefix, parseNetwork } from "#lib/ipv4.ts";
import type { Protocol } from "../../kinds/container.ts";
import { hostPortsOf } from "../../kinds/host-ports.ts";
import { findNamedPort } from "../../kinds/named-port.ts";
import type { NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from "../../kinds/networking/network-policy.ts";
import type { Pod } from "../../kinds/pod.ts";
import { matchesLabelSelector } from "../../selectors/label-selector.ts";
import { peerGroupId } from "./policy-peers.ts";

/** As the port of an ingress rule: all host ports of the receiving pod, of any protocol, except those at localhost. */
export const hostPortsName = "bramble-host";

/** Connections that one rule allows. */
export interface AllowedTraffic {
  /** The allowed peers. Undefined allows all peers. */
  readonly peers: AllowedPeers | undefined;
  /** The allowed ports. Undefined allows all ports and protocols. */
  readonly ports: readonly AllowedPort[] | undefined;
}

export interface AllowedPeers {
  /** The ids of the allowed peer groups, from `peerGroupId`. */
  readonly groups: readonly string[];
  readonly blocks: readonly AddressBlock[];
}

/** An IPv4 CIDR such as `10.0.0.0/8`, with the CIDRs that are excluded from it. */
export interface AddressBlock {
  readonly cidr: string;
  readonly except: readonly string[];
}

export type AllowedPort =
  | { readonly protocol: Protocol; readonly first: number; readonly last: number }
  /** A named port, resolved on the receiving pod. Used only for egress. */
  | { readonly protocol: Protocol; readonly name: string };

/** The allowed traffic of a pod. A direction is undefined if no policy restricts it. */
export interface PodIsolation {
  readonly ingress: readonly AllowedTraffic[] | undefined;
  readonly egress: readonly AllowedTraffic[] | undefined;
}

/** Combines the rules of all policies that select the pod. Returns undefined if there are none. */
export function podIsolation(pod: Pod, policies: readonly NetworkPolicy[]): PodIsolation | undefined {
  const selecting = policies.filter((policy) => selectsPod(policy, pod)).map(trafficAllowedBy);
  if (selecting.length === 0) return undefined;
  const together = (lists: readonly (readonly AllowedTraffic[] | undefined)[]) => {
    const restricting = lists.filter((list) => list !== undefined);
    return restricting.length === 0 ? undefined : restricting.flat();
  };
  return {
    ingress: together(selecting.map(({ ingress }) => ingress))?.map((traffic) => resolveNamedPorts(traffic, pod)),
    egress: together(selecting.map(({ egress }) => egress)),
  };
}

/** Whether the policy applies to the pod. Policies never apply to `hostNetwork` pods. */
export function selectsPod({ metadata, spec }: NetworkPolicy, pod: Pick<Pod, "metadata" | "spec">): boolean {
  return (
    pod.spec.hostNetwork !== true &&
    metadata.namespace === pod.metadata.namespace &&
    matchesLabelSelector(spec.podSelector, pod.metadata.labels)
  );
}

/** Caches the result for each policy object. Objects are immutable, and a board's pods often share policies. */
const known = new WeakMap<NetworkPolicy, PodIsolation>();

/** Returns the traffic that one policy allows. Named ports are not resolved yet. */
export function trafficAllowedBy(policy: NetworkPolicy): PodIsolation {
  const before = known.get(policy);
  if (before !== undefined) return before;
  const { metadata, spec } = policy;
  const traffic = (peers: readonly NetworkPolicyPeer[] = [], ports: readonly NetworkPolicyPort[] = []) => ({
    // An empty list means everybody and all ports, as in Kubernetes.
    peers: peers.length === 0 ? undefined : allowedPeers(metadata.namespace ?? "", peers),
    ports: ports.length === 0 ? undefined : ports.map(allowedPort),
  });
  const restricts = (type: "Ingress" | "Egress") => spec.policyTypes?.includes(type) === true;
  const allowed = {
    ingress: restricts("Ingress") ? (spec.ingress ?? []).map(({ from, ports }) => traffic(from, ports)) : undefined,
    egress: restricts("Egress") ? (spec.egress ?? []).map(({ to, ports }) => traffic(to, ports)) : undefined,
  };
  known.set(policy, allowed);
  return allowed;
}

/** Converts the peers of a rule. IPv6 blocks are dropped, so they match nothing. */
function allowedPeers(namespace: string, peers: readonly NetworkPolicyPeer[]): AllowedPeers {
  const prefixes = (texts: readonly string[]) => texts.flatMap((text) => parseNetwork(text) ?? []).map(formatPrefix);
  return {
    groups: peers.filter(({ ipBlock }) => ipBlock === undefined).map((peer) => peerGroupId(namespace, peer)),
    blocks: peers.flatMap(({ ipBlock }) =>
      prefixes(ipBlock === undefined ? [] : [ipBlock.cidr]).map((cidr) => ({
        cidr,
        except: prefixes(ipBlock?.except ?? []),
      })),
    ),
  };
}

function allowedPort({ protocol, port, endPort }: NetworkPolicyPort): AllowedPort {
  if (typeof port === "string") return { protocol, name: port };
  return { protocol, first: port ?? 0, last: port === undefined ? 65_535 : (endPort ?? port) };
}

/** Replaces port names with the pod's port numbers. A name that the pod does not have allows nothing. */
function resolveNamedPorts(traffic: AllowedTraffic, pod: Pod): AllowedTraffic {
  if (traffic.ports?.some((port) => "name" in port) !== true) return traffic;
  const ports = traffic.ports.flatMap((port): readonly AllowedPort[] => {
    if (!("name" in port)) return [port];
    if (port.name === hostPortsName)
      return hostPortsOf(pod)
        .filter(({ address }) => !address?.startsWith("127."))
        .map(({ protocol, podPort }) => ({ protocol, first: podPort, last: podPort }));
    const number = findNamedPort(pod, port.name, port.protocol);
    return number === undefined ? [] : [{ protocol: port.protocol, first: number, last: number }];
  });
  return { ...traffic, ports };
}
