/**
 * Computes the slice of a board: its pods with all objects that they refer to, its volumes, what capabilities
 * add, and the Nodes of the other boards. Pure.
 */

import { isClaim } from "#api/kinds/kind-guards.ts";
import type { Namespace } from "#api/kinds/namespace.ts";
import type { NetworkPolicy } from "#api/kinds/networking/network-policy.ts";
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { type ReferencedKind, referencesOf } from "#api/pod-references.ts";
import { selectsPod } from "#api/rules/network-policy/pod-isolation.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { fleetNamesMap } from "#api/services/cluster-dns.ts";
import { memoize } from "#lib/memoize.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import type { FormerVoters } from "#protocol/recovery-exchange.ts";
import type { SliceHooks } from "../slice-hooks.ts";
import type { Peers, SliceChange } from "./peers.ts";
import {
  type FleetVoter,
  fleetObject,
  fullObjectForBoard,
  namespaceForBoard,
  podForBoard,
  policyForBoard,
  volumeForBoard,
} from "./reductions.ts";

/** The objects of the fleet from which slices are computed. */
export interface SliceSource {
  node(name: string): Node | undefined;
  /** Returns the Nodes of all boards. The result keeps its identity until a field that other boards need changes. */
  peers(): Peers;
  podsOn(board: string): readonly Pod[];
  /** Finds a ConfigMap, Secret or claim. */
  referenced(kind: ReferencedKind, namespace: string, name: string): ApiObject | undefined;
  volume(name: string): PersistentVolume | undefined;
  /** Volumes with a directory on the board, whether in use or not. */
  volumesOn(board: string): readonly PersistentVolume[];
  voters(): readonly FleetVoter[];
  /** The voters that lost their vote in a recovery. */
  readonly formerVoters?: (() => FormerVoters) | undefined;
  namespace(name: string): Namespace | undefined;
  policiesIn(namespace: string): readonly NetworkPolicy[];
  readonly hooks: readonly SliceHooks[];
}

export interface Slice {
  /** Objects for this board only, including its own Node, by `sliceKey`. */
  readonly own: ReadonlyMap<string, SliceObject>;
  /** The Nodes of all boards. This board's entry is replaced by its full Node in `own`. */
  readonly peers: Peers;
}

/** Most objects stay from one slice to the next, and a string that is used again needs no new hash. */
const keyOf = memoize(sliceKey);

/** Computes a board's slice. Reuses `held` (its current peers) if given, so the cost does not grow with the fleet. */
export function planSlice(
  board: string,
  source: SliceSource,
  held?: Peers,
  pods = listPodsOfSlice(board, source),
): Slice {
  const own = new Map<string, SliceObject>();
  const add = (stored: SliceObject) => {
    let object: SliceObject | undefined = stored;
    for (const { adapt } of source.hooks) if (adapt && object) object = adapt(board, object);
    if (object !== undefined) own.set(keyOf(object), object);
  };
  add(fleetObject(source.voters(), source.formerVoters?.()));
  const node = source.node(board);
  if (node !== undefined) add(fullObjectForBoard(node));
  for (const volume of source.volumesOn(board)) add(volumeForBoard(volume));
  const fleetNames = source.referenced("ConfigMap", fleetNamesMap.namespace, fleetNamesMap.name);
  if (fleetNames !== undefined) add(fullObjectForBoard(fleetNames));
  const podsOf = (other: string) => listPodsOfSlice(other, source);
  for (const hooks of source.hooks) hooks.objectsFor?.(board, pods, podsOf).forEach(add);
  for (const stored of pods) {
    const pod = source.hooks.reduce((adapted, { adaptPod }) => adaptPod?.(adapted) ?? adapted, stored);
    add(podForBoard(pod));
    const namespace = pod.metadata.namespace ?? "";
    for (const { kind, name } of referencesOf(pod)) {
      const object = source.referenced(kind, namespace, name);
      if (object === undefined) continue;
      add(fullObjectForBoard(object));
      const volume = isClaim(object) ? volumeOfClaim(object, (named) => source.volume(named)) : undefined;
      if (volume !== undefined) add(volumeForBoard(volume));
    }
  }
  for (const object of planPolicies(pods, source)) add(object);
  // Ignores the cached peers if the board's Node was deleted, because they still contain that Node.
  return { own, peers: held === undefined || node === undefined ? source.peers() : held };
}

/** Lists the pods of a board, and those of other boards that it holds ready. */
export function listPodsOfSlice(board: string, source: SliceSource): readonly Pod[] {
  const heldReady = source.hooks.flatMap((hooks) => hooks.podsHeldReady?.(board) ?? []);
  return heldReady.length === 0 ? source.podsOn(board) : [...source.podsOn(board), ...heldReady];
}

/**
 * The NetworkPolicies that select these pods, and the pods' namespaces, whose labels decide which of them are peers. They
 * travel together with the pods, so that a board never starts a pod without its policies.
 */
function planPolicies(pods: readonly Pod[], source: SliceSource): readonly SliceObject[] {
  const policies = listPoliciesOfPods(pods, source);
  if (policies.length === 0) return [];
  const names = new Set(pods.map(({ metadata }) => metadata.namespace ?? ""));
  const namespaces = Array.from(names).flatMap((name) => source.namespace(name) ?? []);
  return [...policies.map(policyForBoard), ...namespaces.map(namespaceForBoard)];
}

export function listPoliciesOfPods(pods: readonly Pod[], source: SliceSource): readonly NetworkPolicy[] {
  return Array.from(Map.groupBy(pods, ({ metadata }) => metadata.namespace ?? "")).flatMap(([namespace, group]) =>
    source.policiesIn(namespace).filter((policy) => group.some((pod) => selectsPod(policy, pod))),
  );
}

export const nodePrefix = "Node /";

/** The key of the board's own Node. If it has none, a key that no Node has. */
export function ownNodeKey(own: Slice["own"]): string {
  return own.keys().find((key) => key.startsWith(nodePrefix)) ?? nodePrefix;
}

/** The state that was sent to a board: the versions of its own objects by key, and the peers. */
export interface SentSlice {
  readonly own: Map<string, string>;
  readonly peers: Peers;
  readonly hasPolicies: boolean;
}

export function toSentSlice({ own, peers }: Slice): SentSlice {
  const versions = new Map(Array.from(own, ([key, object]) => [key, object.metadata.resourceVersion]));
  return { own: versions, peers, hasPolicies: hasPolicies(own) };
}

/** Namespaces come only with policies. */
function hasPolicies(own: Slice["own"]): boolean {
  return own.values().some(({ kind }) => kind === "Namespace");
}

/**
 * The objects that further pods add to a slice, found without a look at its other pods. Undefined if the whole slice must be
 * computed: one of its objects sums up several pods or has changed, or the list of namespaces would grow.
 */
export function planAddition(
  board: string,
  source: SliceSource,
  sent: SentSlice,
  pods: readonly Pod[],
): SliceObject[] | undefined {
  const { own, peers } = planSlice(board, source, sent.peers, pods);
  const needsNamespaces = sent.hasPolicies
    ? pods.some(({ metadata }) => !sent.own.has(`Namespace /${metadata.namespace}`))
    : hasPolicies(own);
  if (needsNamespaces || peers !== sent.peers) return undefined;
  const differing = Array.from(own).filter(([key, { metadata }]) => sent.own.get(key) !== metadata.resourceVersion);
  return differing.some(([key]) => sent.own.has(key) || key.startsWith(nodePrefix))
    ? undefined
    : differing.map(([, object]) => object);
}

/** The changes from the slice that was sent to a board to `next`; undefined if there are none. */
export function planChange(sent: SentSlice, next: Slice): SliceChange | undefined {
  const upserts: SliceObject[] = [];
  for (const [key, object] of next.own) if (sent.own.get(key) !== object.metadata.resourceVersion) upserts.push(object);
  const removes = Array.from(sent.own.keys()).filter((key) => !next.own.has(key));
  if (sent.peers !== next.peers) {
    const isPeer = (key: string) => !sent.own.has(key) && !next.own.has(key);
    const change = sent.peers.diffTo(next.peers);
    upserts.push(...change.upserts.filter((object) => isPeer(sliceKey(object))));
    removes.push(...change.removes.filter(isPeer));
  }
  return upserts.length + removes.length === 0 ? undefined : { upserts, removes };
}
