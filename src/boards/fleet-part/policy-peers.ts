/** Adds the pods and proxies that NetworkPolicies name as peers to the fleet part, for the boards that have those policies. */

import { namespaceResource } from "#api/kinds/namespace.ts";
import { type NetworkPolicy, networkPolicyResource } from "#api/kinds/networking/network-policy.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import type { ApiObject, ObjectMeta } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import {
  collectAllPeers,
  describePeer,
  type NamedPeers,
  type PolicyPeer,
} from "#api/rules/network-policy/policy-peers.ts";
import { groupsOfProxies, proxyNamespaces } from "#api/rules/network-policy/proxy-peers.ts";
import type { Labels } from "#api/selectors/label-selector.ts";
import { endpointAddress } from "#api/services/service-endpoint.ts";
import type { Informer } from "#client/informer.ts";
import { versionNumber } from "#client/resource-version.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { contentVersion } from "#lib/content-version.ts";
import { addressAt, parsePrefix } from "#lib/ipv4.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { policyPeerKind } from "#protocol/policy-peer.ts";
import type { SliceHooks } from "../slice-hooks.ts";
import type { FleetStream } from "./fleet-stream.ts";

type PlacedPeer = PolicyPeer & { readonly node: string };

export interface InformedPeers {
  /** The informers from which the peers are computed, by kind. */
  readonly followed: ReadonlyMap<string, Pick<Informer<ApiObject>, "whenCaughtUp">>;
  /** Brings `stream` up to date with the informers. */
  update(): void;
}

/** The topics of the peers that a board with these policies needs: their groups and named ports. */
export function listPeerTopics(policies: readonly NetworkPolicy[]): ReadonlySet<string> {
  const { groups, ports } = collectAllPeers(policies);
  return new Set([...groups.keys(), ...ports.keys()]);
}

export function informPolicyPeers(
  stream: FleetStream,
  informers: SharedInformers,
  hooks: readonly SliceHooks[],
  onChange: () => void,
): InformedPeers {
  const pods = informers.for(podResource);
  const namespaces = informers.for(namespaceResource);
  const policies = informers.for(networkPolicyResource);
  const nodes = informers.for(nodeResource);
  const latest = new Map<string, number>();
  const unlisted = new Map<string, Pod>();
  const hasProxy = (node: Node) => hooks.some((each) => each.hasProxy?.(node));
  let named = collectAllPeers([]);
  /** Whether all pods must be compared with the policies again. */
  let isStale = false;

  const publishPeer = (place: Pick<ObjectMeta, "namespace" | "name">, peer: PlacedPeer | undefined) => {
    const audience = peer && [...peer.groups, ...Object.keys(peer.ports).sort()];
    if (!stream.set(`${policyPeerKind} ${place.namespace}/${place.name}`, peer && peerObject(place, peer), audience))
      return;
    publishRevisions();
    onChange();
  };
  const publishRevisions = () => {
    for (const [kind, version] of latest) stream.setRevision(kind, String(version));
  };
  const updatePodPeer = (pod: Pod) => {
    const labels = namespaces.cache.get(pod.metadata.namespace ?? "")?.metadata.labels;
    publishPeer(pod.metadata, podAsPeer(pod, labels, named));
  };
  const updateProxyPeer = (node: Node) =>
    publishPeer(proxyPeerName(node), hasProxy(node) ? proxyAsPeer(node, named) : undefined);
  const update = () => {
    if (!isStale) return;
    isStale = false;
    named = collectAllPeers(policies.cache.values());
    for (const pod of [...pods.cache.values(), ...unlisted.values()]) updatePodPeer(pod);
    for (const node of nodes.cache.values()) updateProxyPeer(node);
  };
  const follow = <T extends ApiObject>(
    { kind }: Resource<T>,
    informer: Informer<T>,
    react: (object: T, isGone: boolean) => void,
  ) => {
    informer.onChange(({ type, object }) => {
      latest.set(kind, Math.max(latest.get(kind) ?? 0, versionNumber(object.metadata.resourceVersion)));
      // A board's peers depend on its own pods too, so its next voter must not know fewer of them.
      if (hasNamedPeers()) publishRevisions();
      react(object, type === "deleted");
    });
  };
  /** Whether any policy names peers. Updates are batched below, as many policies or namespaces may change at once. */
  const hasNamedPeers = () => named.groups.size + named.ports.size > 0;
  const updateSoon = () => {
    if (isStale || (policies.cache.size === 0 && !hasNamedPeers())) return;
    isStale = true;
    queueMicrotask(update);
  };
  follow(networkPolicyResource, policies, updateSoon);
  follow(namespaceResource, namespaces, updateSoon);
  follow(podResource, pods, (pod, isGone) => {
    if (!hasNamedPeers()) return;
    if (isGone) publishPeer(pod.metadata, undefined);
    else if (!isStale) updatePodPeer(pod);
  });
  follow(nodeResource, nodes, (node, isGone) => {
    if (!hasNamedPeers()) return;
    if (isGone) publishPeer(proxyPeerName(node), undefined);
    else if (!isStale) updateProxyPeer(node);
  });
  const setUnlistedPod = (key: string, pod: Pod | undefined) => {
    const before = unlisted.get(key);
    if (pod !== undefined) {
      unlisted.set(key, pod);
      updatePodPeer(pod);
    } else if (before !== undefined) {
      unlisted.delete(key);
      publishPeer(before.metadata, undefined);
    }
  };
  for (const each of hooks) each.followUnlistedPods?.(setUnlistedPod);
  return {
    followed: new Map<string, Pick<Informer<ApiObject>, "whenCaughtUp">>([
      [podResource.kind, pods],
      [namespaceResource.kind, namespaces],
      [networkPolicyResource.kind, policies],
      [nodeResource.kind, nodes],
    ]),
    update,
  };
}

/** Returns the pod as a policy peer; undefined if no policy names it, or it has no address of its own. */
function podAsPeer(pod: Pod, namespaceLabels: Labels | undefined, named: NamedPeers): PlacedPeer | undefined {
  const address = endpointAddress(pod);
  const peer = describePeer(pod, namespaceLabels, named);
  if (address === undefined || peer === undefined) return undefined;
  return { node: pod.spec.nodeName ?? "", address, ...peer };
}

/** Returns the namespace and name of a board's proxy. The colon keeps it distinct from all pod names. */
function proxyPeerName({ metadata }: Node) {
  return { namespace: proxyNamespaces[0], name: `proxy:${metadata.name}` };
}

/** Returns the board's proxy as a policy peer; undefined if no policy names the proxies. */
function proxyAsPeer(node: Node, named: NamedPeers): PlacedPeer | undefined {
  const range = parsePrefix(node.spec.podCIDR ?? "");
  const groups = groupsOfProxies(named);
  if (range === undefined || groups.length === 0) return undefined;
  // Use the address of the board's bridge, because other boards see the proxy's traffic come from there.
  return { node: node.metadata.name, address: addressAt(range, 1), groups, ports: {} };
}

function peerObject({ name, namespace }: Pick<ObjectMeta, "namespace" | "name">, spec: PlacedPeer): SliceObject {
  return {
    apiVersion: "bramble.io/v1",
    kind: policyPeerKind,
    metadata: { name, namespace, resourceVersion: contentVersion(spec) },
    spec,
  };
}
