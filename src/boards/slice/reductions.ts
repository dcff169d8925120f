/** Reduces objects to the fields that boards need. Their versions change only when these fields do. */

import { lanAnnotation, siteLabel } from "#api/board-labels.ts";
import { placeLengthMax } from "#api/board-place.ts";
import type { Namespace } from "#api/kinds/namespace.ts";
import type { NetworkPolicy } from "#api/kinds/networking/network-policy.ts";
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import {
  endpointAnnotation,
  nextKeyAnnotation,
  placeAnnotation,
  publicKeyAnnotation,
  serverNamesAnnotation,
} from "#api/mesh-annotations.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { contentVersion } from "#lib/content-version.ts";
import { sameJson } from "#lib/same-json.ts";
import { abilitiesOfVoter } from "#previous-release/contract/voter-abilities.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import type { FormerVoters } from "#protocol/recovery-exchange.ts";

const meshAnnotations = [
  publicKeyAnnotation,
  nextKeyAnnotation,
  endpointAnnotation,
  lanAnnotation,
  serverNamesAnnotation,
] as const;

/** A voter and the address of its control broker, as boards see it. */
export interface FleetVoter {
  readonly node: string;
  /** The broker's address and port, such as `10.99.0.1:8883`. */
  readonly address: string;
  /** The Raft role. A learner does not serve boards yet. */
  readonly role?: "voter" | "learner";
  /** Whether the voter has the new CA after a key rotation, and serves pods at its WireGuard address. */
  readonly isRekeyed?: boolean;
  /** Whether the leader has lost the voter's board, so that other relays come first. */
  readonly isOffline?: boolean;
  /** The version of its program, if it has reported one. */
  readonly version?: string | undefined;
}

/** Converts an object for a slice, keeping all fields except `managedFields`. */
export function fullObjectForBoard(object: ApiObject): SliceObject {
  return withResourceVersion(object, object.metadata.resourceVersion ?? "0");
}

/**
 * Converts a pod for its board. Its version ignores the board's own status reports, but changes when the pod finishes
 * or a readiness gate's condition changes.
 */
export function podForBoard(pod: Pod): SliceObject {
  return reduceOnce(pod, () => withResourceVersion(pod, contentVersion(versionedPodFields(pod))));
}

/** Whether `podForBoard` would give both pods the same version. Much faster than calling it. */
export function isSameForBoard(one: Pod, other: Pod): boolean {
  return sameJson(versionedPodFields(one), versionedPodFields(other));
}

function versionedPodFields(pod: Pod): unknown {
  const { resourceVersion: _, managedFields: __, ...metadata } = pod.metadata;
  const gates = new Set((pod.spec.readinessGates ?? []).map(({ conditionType }) => conditionType));
  const conditions = pod.status.conditions?.filter(({ type }) => gates.has(type));
  const ended = pod.status.phase === "Succeeded" || pod.status.phase === "Failed" ? pod.status.phase : undefined;
  return [metadata, pod.spec, ended, conditions ?? []];
}

/** Another board's Node, reduced to the fields that the mesh and the grouping into sites need. */
export function peerNode(node: Node): SliceObject {
  return reduceOnce(node, () => {
    const annotations: Record<string, string> = {};
    for (const name of meshAnnotations) {
      const value = node.metadata.annotations?.[name];
      if (value !== undefined) annotations[name] = value;
    }
    const place = node.metadata.annotations?.[placeAnnotation];
    if (place !== undefined && place.length <= placeLengthMax) annotations[placeAnnotation] = place;
    const addresses = node.status.addresses?.filter(({ type }) => type === "InternalIP") ?? [];
    const { podCIDR } = node.spec;
    const site = node.metadata.labels?.[siteLabel];
    const labelled = site === undefined ? {} : { labels: { [siteLabel]: site } };
    const content = { ...labelled, annotations, spec: podCIDR === undefined ? {} : { podCIDR }, status: { addresses } };
    return {
      apiVersion: "v1",
      kind: "Node",
      metadata: { name: node.metadata.name, ...labelled, annotations, resourceVersion: contentVersion(content) },
      spec: content.spec,
      status: content.status,
    };
  });
}

/** Converts a volume for its board. Hides the deletion of a volume that is still bound, so that its directory stays. */
export function volumeForBoard(volume: PersistentVolume): SliceObject {
  const { deletionTimestamp, ...metadata } = volume.metadata;
  if (deletionTimestamp === undefined || volume.status.phase !== "Bound") return fullObjectForBoard(volume);
  return withResourceVersion({ ...volume, metadata }, `${volume.metadata.resourceVersion ?? "0"}-kept`);
}

export function policyForBoard(policy: NetworkPolicy): SliceObject {
  const { apiVersion, kind, metadata, spec } = policy;
  const { name, namespace } = metadata;
  return reduceOnce(policy, () => ({
    apiVersion,
    kind,
    metadata: { name, namespace, resourceVersion: contentVersion(spec) },
    spec,
  }));
}

/** Reduces a Namespace to its labels, by which NetworkPolicies select it. */
export function namespaceForBoard(namespace: Namespace): SliceObject {
  const { apiVersion, kind, metadata } = namespace;
  const { name, labels = {} } = metadata;
  return reduceOnce(namespace, () => ({
    apiVersion,
    kind,
    metadata: { name, labels, resourceVersion: contentVersion(labels) },
  }));
}

/** The voters' addresses, and those that a recovery left out, as an object of the slice: `Fleet /fleet`. */
export function fleetObject(voters: readonly FleetVoter[], former?: FormerVoters): SliceObject {
  const { ids = [], dismissed = [] } = former ?? {};
  const sorted = voters
    .map(({ node, address, isRekeyed, isOffline, version }) => ({
      node,
      address,
      ...(isRekeyed && { isRekeyed }),
      ...abilitiesOfVoter(version),
      ...(isOffline && { isOffline }),
    }))
    .sort((a, b) => (a.node < b.node ? -1 : 1));
  return {
    apiVersion: "bramble.io/v1",
    kind: "Fleet",
    metadata: { name: "fleet", resourceVersion: contentVersion([...sorted, ...ids, ...dismissed]) },
    spec: { voters: sorted, ...(ids.length > 0 && { formerVoters: ids }), ...(dismissed.length > 0 && { dismissed }) },
  };
}

function withResourceVersion(object: ApiObject, resourceVersion: string): SliceObject {
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata: { ...metadata, resourceVersion } };
}

/** Cached objects never change, so each is reduced only once, however many boards need it. */
const made = new WeakMap<ApiObject, SliceObject>();

function reduceOnce(object: ApiObject, make: () => SliceObject): SliceObject {
  return made.getOrInsertComputed(object, make);
}
