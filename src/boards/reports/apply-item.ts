/** Writes one item of a board's report through the API. */

import { type Node, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { formatTime } from "#api/meta/time.ts";
import { usedOnAnnotation } from "#api/volume-names.ts";
import type { ApiClient } from "#client/api-client.ts";
import { isConflict, isNotFound } from "#client/refusal.ts";
import { unreachable } from "#lib/assert.ts";
import { contentVersion } from "#lib/content-version.ts";
import type { ReportItem } from "#protocol/board-link.ts";
import type { SliceHooks } from "../slice-hooks.ts";
import {
  planEventReport,
  planMirrorPod,
  planNodeReport,
  planPodGoneReport,
  planPodStatusReport,
  planVolumeGoneReport,
  type Refusal,
  withoutForeignKey,
} from "./plan.ts";

export interface ItemContext {
  readonly client: ApiClient;
  readonly board: string;
  /** Returns the pod from this voter's cache, which saves a read. */
  readonly cachedPod: (namespace: string, name: string) => Pod | undefined;
  readonly nodesWithKey: (key: string) => readonly Node[];
  readonly hooks: readonly SliceHooks[];
  readonly nowMs: number;
  readonly signal: AbortSignal;
}

/**
 * Writes one item of a board's report to the API. Returns the reason if the board may not report it. Throws `ApiError`;
 * after a conflict, call it again.
 */
export async function applyItem(context: ItemContext, item: ReportItem): Promise<Refusal | undefined> {
  switch (item.type) {
    case "node": {
      const { reported, owner } = withoutForeignKey(context.board, item.node, context.nodesWithKey);
      const refusal = await applyNode(context, { ...item, node: reported });
      if (refusal !== undefined || owner === undefined) return refusal;
      return { kind: "refused", why: `its WireGuard key is that of node "${owner}"` };
    }
    case "podStatus":
      return applyPodStatus(context, item);
    case "podGone":
      return applyPodGone(context, item);
    case "volumeGone":
      return applyVolumeGone(context, item);
    case "event":
      return applyEvent(context, item.event);
    default:
      return unreachable(item);
  }
}

async function applyNode(
  { client, board, hooks, signal }: ItemContext,
  {
    node: reported,
    firstLabels,
  }: Pick<Extract<ReportItem, { type: "node" }>, "firstLabels"> & {
    readonly node: unknown;
  },
): Promise<Refusal | undefined> {
  const current = await client.find(nodeResource, { name: board }, signal);
  const decision = planNodeReport(board, reported, current, firstLabels, hooks);
  switch (decision.kind) {
    case "refused":
      return decision;
    case "unchanged":
      return undefined;
    case "create": {
      // The status of a new Node needs a second request, as for every kind with a status subresource.
      const created = await client.create(nodeResource, decision.node, signal);
      await client.updateStatus(nodeResource, { ...created, status: decision.node.status }, signal);
      return undefined;
    }
    case "update": {
      if (current === undefined) return undefined;
      const { metadata, status } = decision;
      const written =
        metadata === undefined ? current : await client.update(nodeResource, { ...current, metadata }, signal);
      if (status !== undefined) await client.updateStatus(nodeResource, { ...written, status }, signal);
      return undefined;
    }
    default:
      return unreachable(decision);
  }
}

async function applyPodStatus(
  context: ItemContext,
  { namespace, name, uid, status, mirror }: Extract<ReportItem, { type: "podStatus" }>,
): Promise<Refusal | undefined> {
  const { client, board, signal } = context;
  const refusal = mirror && (await applyMirrorPod(context, mirror, { namespace, name }));
  if (refusal !== undefined) {
    await applyEvent(context, mirrorRefusedEvent(context, `${namespace}/${name}`, refusal.why));
    return refusal;
  }
  return withPod(context, { namespace, name }, async (pod) => {
    const decision = planPodStatusReport(board, uid, status, pod, context.hooks);
    if (decision.kind === "update" && pod !== undefined)
      await ignoreNotFound(
        client.withParsedBodies().updateStatus(podResource, { ...pod, status: decision.status }, signal),
      );
    return decision.kind === "refused" ? decision : undefined;
  });
}

/**
 * Tries `apply` with the cached pod, which saves a read. If the cache lacks the pod, or may be the cause of a refusal or a
 * conflict, the pod is read from the API.
 */
async function withPod(
  { client, cachedPod, signal }: ItemContext,
  place: { readonly namespace: string; readonly name: string },
  apply: (pod: Pod | undefined) => Promise<Refusal | undefined>,
): Promise<Refusal | undefined> {
  const cached = cachedPod(place.namespace, place.name);
  try {
    if (cached !== undefined && (await apply(cached)) === undefined) return undefined;
  } catch (error) {
    if (!isConflict(error)) throw error;
  }
  return apply(await client.find(podResource, place, signal));
}

/** Creates the API's copy of a static pod, unless it is there. */
async function applyMirrorPod(
  { client, board, signal }: Pick<ItemContext, "client" | "board" | "signal">,
  reported: unknown,
  place: { readonly namespace: string; readonly name: string },
): Promise<Refusal | undefined> {
  const owner = await client.find(nodeResource, { name: board }, signal);
  if (owner === undefined) return { kind: "refused", why: "its node does not exist" };
  const decision = planMirrorPod(board, reported, await client.find(podResource, place, signal), owner);
  if (decision.kind === "refused") return decision;
  if (decision.kind === "unchanged") return undefined;
  const { pod, outdated: uid } = decision;
  if (uid !== undefined) {
    const options = { gracePeriodSeconds: 0, preconditions: { uid } };
    await ignoreNotFound(client.delete(podResource, place, options, signal));
  }
  try {
    await client.create(podResource, pod, signal);
    return undefined;
  } catch (error) {
    if (!isNotFound(error)) throw error;
    return { kind: "refused", why: `the namespace ${place.namespace} of static pod "${place.name}" does not exist` };
  }
}

/** Builds a Node event that explains why a running static pod is not visible in the API. */
function mirrorRefusedEvent({ board, nowMs }: ItemContext, pod: string, why: string) {
  const now = formatTime(nowMs);
  return {
    apiVersion: "v1",
    kind: "Event",
    metadata: { name: `${board}.${contentVersion([pod, why])}`, namespace: "default" },
    involvedObject: { apiVersion: "v1", kind: "Node", name: board, uid: board },
    type: "Warning",
    reason: "FailedMirrorPod",
    message: `Static pod ${pod} is running, but its mirror pod cannot be created: ${why}`,
    source: { component: "kubelet" },
    firstTimestamp: now,
    lastTimestamp: now,
    count: 1,
  };
}

async function applyPodGone(
  context: ItemContext,
  { namespace, name, uid }: Extract<ReportItem, { type: "podGone" }>,
): Promise<Refusal | undefined> {
  const { client, board, cachedPod, signal } = context;
  const cached = cachedPod(namespace, name);
  if (cached !== undefined && planPodGoneReport(board, uid, cached).kind === "remove") {
    if (await removeIfUnchanged(context, cached)) return undefined;
  }
  const decision = planPodGoneReport(board, uid, await client.find(podResource, { namespace, name }, signal));
  if (decision.kind === "refused") return decision;
  if (decision.kind === "remove") {
    const options = { gracePeriodSeconds: 0, preconditions: { uid: decision.uid } };
    await ignoreNotFound(client.delete(podResource, { namespace, name }, options, signal));
  }
  return undefined;
}

/** Removes a cached pod without a read. Returns false if the cache is behind: the pod may be on another board by now. */
async function removeIfUnchanged({ client, signal }: ItemContext, { metadata }: Pod): Promise<boolean> {
  const { uid, resourceVersion } = metadata;
  const options = { gracePeriodSeconds: 0, preconditions: { uid, resourceVersion } };
  try {
    await ignoreNotFound(client.delete(podResource, metadata, options, signal));
    return true;
  } catch (error) {
    if (!isConflict(error)) throw error;
    return false;
  }
}

async function applyVolumeGone(
  { client, board, signal }: ItemContext,
  { name, uid }: Extract<ReportItem, { type: "volumeGone" }>,
): Promise<Refusal | undefined> {
  const current = await client.find(persistentVolumeResource, { name }, signal);
  const decision = planVolumeGoneReport(board, uid, current);
  if (decision.kind === "refused") return decision;
  if (decision.kind === "unchanged") return undefined;
  const { resourceVersion } = current?.metadata ?? {};
  const change =
    decision.kind === "release"
      ? { finalizers: decision.finalizers }
      : { annotations: { [usedOnAnnotation]: decision.boards.join(",") } };
  const patch = { metadata: { uid, resourceVersion, ...change } };
  await ignoreNotFound(client.mergePatch(persistentVolumeResource, { name }, patch, signal));
  return undefined;
}

async function applyEvent(
  { client, board, cachedPod, hooks, signal }: ItemContext,
  reported: unknown,
): Promise<Refusal | undefined> {
  const decision = planEventReport(
    board,
    reported,
    hooks.flatMap(({ eventKinds = [] }) => eventKinds),
  );
  if (decision.kind === "refused") return decision;
  const { event } = decision;
  const { kind, namespace = "", name = "", uid } = event.involvedObject;
  const pod = kind === "Pod" ? cachedPod(namespace, name) : undefined;
  // Refuses events only about pods known to be on another board: a deleted or uncached pod may be this board's.
  if (pod !== undefined && pod.metadata.uid === uid && (pod.spec.nodeName ?? board) !== board)
    return { kind: "refused", why: `pod "${name}" is not on this board` };
  const outcome = await client.recordEvent(event, signal);
  return outcome === "other source" ? { kind: "refused", why: "another source has made the event" } : undefined;
}

/** Awaits a write, and ignores the error if the object was deleted meanwhile. */
async function ignoreNotFound(write: Promise<unknown>): Promise<void> {
  try {
    await write;
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}
