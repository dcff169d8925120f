/** Decides what to write for each item of a board's report, and which items the board may not report. */

import { isProtectedLabel } from "#api/board-labels.ts";
import { type Event, eventSchema } from "#api/kinds/event.ts";
import { boardUidOf, isMirrorPod, mirrorAnnotation } from "#api/kinds/mirror-pod.ts";
import { type Node, nodeSchema } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { type Pod, podSchema } from "#api/kinds/pod.ts";
import { type PodStatus, podStatusSchema, resizeConditions } from "#api/kinds/pod-status.ts";
import { nextKeyAnnotation, publicKeyAnnotation } from "#api/mesh-annotations.ts";
import { referencesOf } from "#api/pod-references.ts";
import { boardsToReclaim } from "#api/rules/volumes/reclaiming.ts";
import { boardLabel, localVolumeFinalizer } from "#api/volume-names.ts";
import { sameJson } from "#lib/same-json.ts";
import type { SliceHooks } from "../slice-hooks.ts";
import { keepReportedMetadata } from "./node-metadata.ts";

export type Refusal = { readonly kind: "refused"; readonly why: string };
export type Unchanged = { readonly kind: "unchanged" };

const unchanged: Unchanged = { kind: "unchanged" };
const refused = (why: string): Refusal => ({ kind: "refused", why });

export type NodeDecision =
  | Refusal
  | Unchanged
  | { readonly kind: "create"; readonly node: Node }
  /** Keeps labels and annotations that others have set on the Node. */
  | {
      readonly kind: "update";
      readonly metadata: Node["metadata"] | undefined;
      readonly status: Node["status"] | undefined;
    };

/**
 * Decides how a board's report changes its Node. `firstLabels`, from the board's join, apply only at creation.
 */
export function planNodeReport(
  board: string,
  reported: unknown,
  current: Node | undefined,
  firstLabels: Readonly<Record<string, string>> | undefined,
  hooks: readonly SliceHooks[],
): NodeDecision {
  const parsed = nodeSchema.safeParse(reported);
  if (!parsed.success) return refused(`invalid node: ${parsed.error.message}`);
  const { metadata } = parsed.data;
  // Only the leader says how far a drain has got.
  const { drain: _drain, ...status } = parsed.data.status;
  if (metadata.name !== board) return refused(`a board cannot report for node "${metadata.name}"`);
  const own = keepReportedMetadata(metadata, hooks);
  if (current === undefined) {
    const allowed = Object.entries(firstLabels ?? {}).filter(([key]) => !isProtectedLabel(key));
    const first = { ...own, name: board, labels: { ...Object.fromEntries(allowed), ...own.labels } };
    return { kind: "create", node: { apiVersion: "v1", kind: "Node", metadata: first, spec: {}, status } };
  }
  const labels = { ...current.metadata.labels, ...own.labels };
  const annotations = { ...current.metadata.annotations, ...own.annotations };
  const nextMetadata = { ...current.metadata, labels, annotations };
  // Many scripts assume that the last condition is Ready.
  const conditions = mergeConditions(current.status.conditions, status.conditions)?.toSorted(
    (one, other) => Number(one.type === "Ready") - Number(other.type === "Ready"),
  );
  const nextStatus = {
    ...current.status,
    ...withAdvertisedResources(status, current.status.capacity, hooks),
    ...(conditions && { conditions }),
  };
  const known = {
    ...current.metadata,
    labels: current.metadata.labels ?? {},
    annotations: current.metadata.annotations ?? {},
  };
  const metadataChange = sameJson(nextMetadata, known) ? undefined : nextMetadata;
  const statusChange = sameJson(nextStatus, current.status) ? undefined : nextStatus;
  if (metadataChange === undefined && statusChange === undefined) return unchanged;
  return { kind: "update", metadata: metadataChange, status: statusChange };
}

/** Keeps resources that people advertise on the board, such as `example.com/camera`, and makes them allocatable. */
function withAdvertisedResources(
  reported: Node["status"],
  known: Node["status"]["capacity"],
  hooks: readonly SliceHooks[],
): Node["status"] {
  const isAdvertised = (name: string) => name.includes("/") && !hooks.some((each) => each.isReportedResource?.(name));
  const advertised = Object.fromEntries(Object.entries(known ?? {}).filter(([name]) => isAdvertised(name)));
  if (Object.keys(advertised).length === 0) return reported;
  const { capacity, allocatable } = reported;
  return { ...reported, capacity: { ...capacity, ...advertised }, allocatable: { ...allocatable, ...advertised } };
}

/**
 * Removes a WireGuard key from a reported Node if it is another board's: that board's packets would go to this one. Returns
 * the owner of the key as well.
 */
export function withoutForeignKey(
  board: string,
  reported: unknown,
  nodesWithKey: (key: string) => readonly Node[],
): { readonly reported: unknown; readonly owner: string | undefined } {
  const node = nodeSchema.safeParse(reported).data;
  if (node === undefined) return { reported, owner: undefined };
  const ownerOf = (key: string) => nodesWithKey(key).find(({ metadata }) => metadata.name !== board)?.metadata.name;
  const [owner] = wireGuardKeysOf(node).flatMap((key) => ownerOf(key) ?? []);
  if (owner === undefined) return { reported, owner };
  const kept = Object.entries(node.metadata.annotations ?? {}).filter(
    ([name, key]) => !keyAnnotations.includes(name) || ownerOf(key) === undefined,
  );
  return { reported: { ...node, metadata: { ...node.metadata, annotations: Object.fromEntries(kept) } }, owner };
}

const keyAnnotations = [publicKeyAnnotation, nextKeyAnnotation];

/** Returns the WireGuard keys that peers accept from the Node: its current one, and the one that it has announced. */
export function wireGuardKeysOf({ metadata }: Node): readonly string[] {
  return [...new Set(keyAnnotations.flatMap((name) => metadata.annotations?.[name] || []))];
}

export type MirrorDecision =
  | Refusal
  | Unchanged
  /** Creates the mirror pod. `outdated` is the uid of an older mirror pod, which must be removed first. */
  | { readonly kind: "create"; readonly pod: Pod; readonly outdated: string | undefined };

/**
 * Decides whether to create the mirror pod of a static pod. `owner` is the board's Node. As in Kubernetes, the pod may
 * not refer to other objects, because their content would then be sent to the board.
 */
export function planMirrorPod(board: string, reported: unknown, current: Pod | undefined, owner: Node): MirrorDecision {
  const parsed = podSchema.safeParse(reported);
  if (!parsed.success) return refused(`invalid static pod: ${parsed.error.message}`);
  const { apiVersion, kind, metadata, spec } = parsed.data;
  const { name, namespace, labels, annotations, uid = "" } = metadata;
  if (spec.nodeName !== board) return refused(`static pod "${name}" is not on this board`);
  if (spec.serviceAccountName || referencesOf(parsed.data).length > 0)
    return refused(`static pod "${name}" refers to other objects of the API`);
  if (current !== undefined && !(isMirrorPod(current) && current.spec.nodeName === board))
    return refused(`another pod has the name of static pod "${name}"`);
  if (current !== undefined && boardUidOf(current) === uid) return unchanged;
  const node = { apiVersion: "v1", kind: "Node", name: board, uid: owner.metadata.uid ?? "", controller: true };
  const pod = {
    apiVersion,
    kind,
    metadata: {
      name,
      ...(namespace !== undefined && { namespace }),
      ...(labels && { labels }),
      annotations: { ...annotations, [mirrorAnnotation]: uid },
      ownerReferences: [node],
    },
    spec,
    status: {},
  };
  return { kind: "create", pod, outdated: current?.metadata.uid };
}

export type PodStatusDecision = Refusal | Unchanged | { readonly kind: "update"; readonly status: PodStatus };

/** Decides how a report changes a pod's status. Ignores a pod with the same name but another `uid`. */
export function planPodStatusReport(
  board: string,
  uid: string,
  reported: unknown,
  current: Pod | undefined,
  hooks: readonly SliceHooks[],
): PodStatusDecision {
  if (current === undefined || boardUidOf(current) !== uid) return unchanged;
  if (current.spec.nodeName !== board) return refused(`pod "${current.metadata.name}" is not on this board`);
  const parsed = podStatusSchema.safeParse(reported);
  if (!parsed.success) return refused(`invalid pod status: ${parsed.error.message}`);
  const { qosClass, nominatedNodeName } = current.status;
  const passing = [...resizeConditions, ...hooks.flatMap((each) => each.passingConditions ?? [])];
  const conditions = mergeConditions(current.status.conditions, parsed.data.conditions, passing);
  const status = {
    ...(qosClass && { qosClass }),
    ...(nominatedNodeName && { nominatedNodeName }),
    ...parsed.data,
    ...(conditions && { conditions }),
  };
  return sameJson(status, current.status) ? unchanged : { kind: "update", status };
}

export type PodGoneDecision = Refusal | Unchanged | { readonly kind: "remove"; readonly uid: string };

/**
 * Decides whether to delete a pod that its board has removed. Only a terminating pod or a mirror pod may be deleted. If
 * `current` comes from a cache, only a removal of that very version is safe.
 */
export function planPodGoneReport(board: string, uid: string, current: Pod | undefined): PodGoneDecision {
  if (current === undefined || boardUidOf(current) !== uid) return unchanged;
  if (current.spec.nodeName !== board) return refused(`pod "${current.metadata.name}" is not on this board`);
  if (current.metadata.deletionTimestamp === undefined && !isMirrorPod(current))
    return refused(`pod "${current.metadata.name}" is not being deleted`);
  return { kind: "remove", uid: current.metadata.uid ?? "" };
}

export type VolumeGoneDecision =
  | Refusal
  | Unchanged
  | { readonly kind: "release"; readonly finalizers: readonly string[] }
  /** `boards` lists the boards that must still reclaim the volume. */
  | { readonly kind: "reclaimed"; readonly boards: readonly string[] };

export function planVolumeGoneReport(
  board: string,
  uid: string,
  current: PersistentVolume | undefined,
): VolumeGoneDecision {
  if (current === undefined || current.metadata.uid !== uid) return unchanged;
  const boards = boardsToReclaim(current);
  if (boards.includes(board)) return { kind: "reclaimed", boards: boards.filter((other) => other !== board) };
  const { name, labels, deletionTimestamp, finalizers = [] } = current.metadata;
  if (labels?.[boardLabel] !== board) return refused(`volume "${name}" is not on this board`);
  if (deletionTimestamp === undefined) return refused(`volume "${name}" is not being deleted`);
  if (!finalizers.includes(localVolumeFinalizer)) return unchanged;
  return { kind: "release", finalizers: finalizers.filter((finalizer) => finalizer !== localVolumeFinalizer) };
}

/** The kinds of objects about which a board may report events. */
const eventKinds = new Set(["Node", "Pod", "Service", "Ingress", "PersistentVolume", "PersistentVolumeClaim"]);

export type EventDecision = Refusal | { readonly kind: "record"; readonly event: Event };

/** Validates a reported event. Its source is always set to the board, whatever the report contains. */
export function planEventReport(board: string, reported: unknown, furtherKinds: readonly string[] = []): EventDecision {
  const parsed = eventSchema.safeParse(reported);
  if (!parsed.success) return refused(`invalid event: ${parsed.error.message}`);
  const event = parsed.data;
  const { name, namespace = "default" } = event.metadata;
  const { kind = "", name: subject } = event.involvedObject;
  if (!(eventKinds.has(kind) || furtherKinds.includes(kind)) || (kind === "Node" && subject !== board))
    return refused(`a board cannot report events of ${kind} "${subject}"`);
  return {
    kind: "record",
    event: { ...event, metadata: { name, namespace }, source: { ...event.source, host: board } },
  };
}

/** Merges the reported conditions with those that others set. A board removes a `passing` type by not reporting it. */
function mergeConditions<C extends { type: string }>(
  current: readonly C[] | undefined,
  reported: readonly C[] | undefined,
  passing: readonly string[] = [],
): C[] | undefined {
  if (reported === undefined) return current === undefined ? undefined : [...current];
  const types = new Map(reported.map((condition) => [condition.type, condition]));
  const kept = (current ?? [])
    .filter(({ type }) => types.has(type) || !passing.includes(type))
    .map((condition) => types.get(condition.type) ?? condition);
  const known = new Set(kept.map(({ type }) => type));
  return [...kept, ...reported.filter(({ type }) => !known.has(type))];
}
