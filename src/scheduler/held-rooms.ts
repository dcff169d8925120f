/**
 * Keeps the room of a pod that has ended for its successor (`docs/design/controllers.md`). A room is what the old pod
 * had, so holding it takes nothing from other pods.
 */

import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive, isPodFinished } from "#api/kinds/pod-state.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { affectsPlacement } from "#api/rules/daemon-set/placement.ts";
import { isRetired } from "#api/rules/manifests/plan-prune.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { hasHostPortConflict } from "#api/rules/scheduling/host-port-conflict.ts";
import { hasSpace } from "#api/rules/scheduling/shortages.ts";
import { done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { type Watch, watch } from "#client/define-controller.ts";
import type { Change, Informer } from "#client/informer.ts";
import type { Index } from "#client/object-cache.ts";
import type { Clock } from "#lib/clock.ts";
import type { AssumedPods } from "./assumed-pods.ts";
import type { Candidate } from "./candidate.ts";
import { priorityOf } from "./preemption.ts";
import { countWantedPods, successionOf, type Workload } from "./succession.ts";

/** The scheduler's key for `HeldRooms.sweep`. Keys of pods contain a slash. */
export const heldRoomsKey = "held rooms";

/** How long a room is held in each state. */
export const heldMsMax = {
  /** No pod can be created or scheduled there. */
  boardAway: Number.POSITIVE_INFINITY,
  /** The successor waits to be scheduled, or for the removal of an old pod. The longest back-off is 15 minutes. */
  successorComing: 20 * 60_000,
  /** The workload creates no pod, probably because admission refuses it. */
  noSuccessor: 60_000,
};
const gatherMs = 20;

interface Room {
  /** The pod that has ended. */
  readonly pod: Pod;
  readonly board: string;
  state: keyof typeof heldMsMax | undefined;
  /** When the state ends the hold, in monotonic time. */
  untilMs: number;
  /** Whether a successor has found no board, although it could use this room. */
  isTooSmall: boolean;
}

export interface HeldRoomsOptions {
  readonly assumed: AssumedPods;
  /** The bound pods that have not finished. */
  readonly podsByBoard: Index<Pod>;
}

export class HeldRooms {
  /** The rooms of each succession, the newest first. */
  readonly #rooms = new Map<string, readonly Room[]>();
  readonly #byBoard = new Map<string, Set<Room>>();
  /** Successions whose rooms may no longer be needed. They are reviewed before the next use. */
  readonly #changed = new Set<string>();
  readonly #options: HeldRoomsOptions;
  readonly #clock: Clock;
  readonly #pods: Informer<Pod>;
  readonly #nodes: Informer<Node>;
  readonly #workloads;
  readonly #unsettledPods: Index<Pod>;
  readonly #placedReplicas: Index<Pod>;
  #hasReleased = false;

  constructor({ informers, clock }: ControllerContext, options: HeldRoomsOptions) {
    this.#options = options;
    this.#clock = clock;
    this.#pods = informers.for(podResource);
    this.#nodes = informers.for(nodeResource);
    this.#workloads = new Map<string | undefined, Informer<Workload>>([
      ["daemonsets", informers.for(daemonSetResource)],
      ["deployments", informers.for(deploymentResource)],
      ["statefulsets", informers.for(statefulSetResource)],
    ]);
    this.#unsettledPods = this.#pods.cache.indexBy(unsettledIndexKeys);
    this.#placedReplicas = this.#pods.cache.indexBy(placedReplicaIndexKeys);
  }

  get isEmpty(): boolean {
    return this.#rooms.size === 0;
  }

  get watches(): readonly Watch[] {
    const reviewAll = () => {
      for (const succession of this.#rooms.keys()) this.#changed.add(succession);
      return this.isEmpty ? [] : [heldRoomsKey];
    };
    return [
      watch(this.#pods, (change) => (this.#notePod(change) ? [heldRoomsKey] : []), gatherMs),
      watch(this.#nodes, (change) =>
        change.type === "updated" && !affectsPlacement(change.old, change.object) ? [] : reviewAll(),
      ),
      ...Array.from(this.#workloads.values(), (informer) =>
        watch(informer, (change) =>
          change.type === "updated" && change.old.metadata.generation === change.object.metadata.generation
            ? []
            : reviewAll(),
        ),
      ),
    ];
  }

  /** Returns the ended pods whose room on the board `pod` must leave free. A more important pod may take it. */
  podsAheadOf(pod: Pod, { node, pods }: Candidate): readonly Pod[] {
    if (this.isEmpty) return [];
    this.#reviewChanged();
    const rooms = Array.from(this.#byBoard.get(node.metadata.name) ?? []);
    if (rooms.length === 0) return [];
    const own = successionOf(pod);
    // Two successors that each need the other's room, as after swapping their ports, must not wait for each other.
    const hasOwnRoom = rooms.some((room) => successionOf(room.pod) === own);
    const arriving = pods.filter((other) => this.#options.assumed.has(other)).map(successionOf);
    return rooms
      .filter(({ isTooSmall }) => !(isTooSmall && hasOwnRoom))
      .map((room) => room.pod)
      .filter((ended) => priorityOf(ended) >= priorityOf(pod) && ![own, ...arriving].includes(successionOf(ended)))
      .filter((ended) => !isOfSameProject(ended, pod))
      .filter((ended) => hasSpace(ended, node, pods) && !hasHostPortConflict(ended, pods));
  }

  /** Whether `pod` is one of those that `podsAheadOf` returns. */
  holdsFor(pod: Pod): boolean {
    return this.#roomsFor(pod).some((room) => room.pod === pod);
  }

  /** The board on which a room is held for the pod. */
  boardOf(pod: Pod): string | undefined {
    this.#reviewChanged();
    return this.#roomsFor(pod)[0]?.board;
  }

  noteNoFit(pod: Pod): void {
    for (const room of this.#roomsFor(pod)) room.isTooSmall = true;
  }

  /** Releases the rooms that are no longer needed. Calls `onReleased` if any has gone since the last sweep. */
  sweep(onReleased: () => void): Outcome {
    const nowMs = this.#clock.monotonicMs();
    for (const [succession, rooms] of this.#rooms)
      if (rooms.some(({ untilMs }) => untilMs <= nowMs)) this.#changed.add(succession);
    this.#reviewChanged();
    if (this.#hasReleased) onReleased();
    this.#hasReleased = false;
    const nextMs = Array.from(this.#rooms.values())
      .flat()
      .reduce((earliest, { untilMs }) => Math.min(earliest, untilMs), Number.POSITIVE_INFINITY);
    return Number.isFinite(nextMs) ? { kind: "after", delayMs: nextMs - nowMs } : done;
  }

  #roomsFor(pod: Pod): readonly Room[] {
    return this.isEmpty ? [] : (this.#rooms.get(successionOf(pod) ?? "") ?? []);
  }

  /** Returns whether the change concerns a room. Reads no other cache, because these may not be filled yet. */
  #notePod(change: Change<Pod>): boolean {
    const { object: pod } = change;
    const old = change.type === "updated" ? change.old : undefined;
    const board = pod.spec.nodeName;
    const hasEnded = change.type === "deleted" || (isPodFinished(pod) && (old === undefined || !isPodFinished(old)));
    const succession = hasEnded || this.#rooms.size > 0 ? successionOf(pod) : undefined;
    if (succession === undefined) return false;
    const rooms = this.#rooms.get(succession) ?? [];
    if (board !== undefined && hasEnded) {
      const room: Room = { pod, board, state: undefined, untilMs: Number.POSITIVE_INFINITY, isTooSmall: false };
      this.#setRooms(succession, [room, ...rooms.filter((other) => other.pod.metadata.uid !== pod.metadata.uid)]);
    } else if (rooms.length === 0) return false;
    else if (board !== undefined && old?.spec.nodeName === undefined) {
      const taken = rooms.find((room) => room.board === board);
      const left = rooms.filter((room) => room !== taken);
      this.#setRooms(succession, left);
    }
    this.#changed.add(succession);
    return true;
  }

  #reviewChanged(): void {
    for (const succession of this.#changed) {
      const needed: Room[] = [];
      for (const room of this.#rooms.get(succession) ?? [])
        if (this.#countMissingPods(succession, room) > needed.length && this.#renew(succession, room))
          needed.push(room);
      this.#setRooms(succession, needed);
    }
    this.#changed.clear();
  }

  /** The number of pods that the succession lacks, if one of them can use the room. */
  #countMissingPods(succession: string, { pod, board }: Room): number {
    const { resource, name } = podOwner(pod) ?? {};
    const workload = this.#workloads.get(resource)?.cache.get(`${pod.metadata.namespace}/${name}`);
    const node = this.#nodes.cache.get(board);
    if (workload === undefined || node === undefined) return 0;
    // The global service that takes its place may need the room.
    if (workload.kind === "Deployment" && isRetired(workload)) return 0;
    const placed =
      workload.kind === "DaemonSet"
        ? this.#options.podsByBoard
            .get(board)
            .filter((other) => isPodActive(other) && successionOf(other) === succession)
        : this.#placedReplicas.get(succession);
    return countWantedPods(workload, pod, node) - placed.length;
  }

  /** Updates the room's state. Returns false if it has been in that state for too long. */
  #renew(succession: string, room: Room): boolean {
    const node = this.#nodes.cache.get(room.board);
    const present = this.#unsettledPods.get(succession).length > 0 ? "successorComing" : "noSuccessor";
    const state = node !== undefined && isNodeReady(node) ? present : "boardAway";
    const nowMs = this.#clock.monotonicMs();
    if (state !== room.state) room.untilMs = nowMs + heldMsMax[state];
    room.state = state;
    return nowMs < room.untilMs;
  }

  #setRooms(succession: string, rooms: readonly Room[]): void {
    const before = this.#rooms.get(succession) ?? [];
    this.#hasReleased ||= rooms.length < before.length;
    for (const room of before) {
      const here = this.#byBoard.get(room.board);
      if (here?.delete(room) && here.size === 0) this.#byBoard.delete(room.board);
    }
    for (const room of rooms) this.#byBoard.set(room.board, (this.#byBoard.get(room.board) ?? new Set()).add(room));
    if (rooms.length === 0) this.#rooms.delete(succession);
    else this.#rooms.set(succession, rooms);
  }
}

/** Indexes by succession the pods that wait for a board, and the old ones whose removal a successor may wait for. */
function unsettledIndexKeys(pod: Pod): readonly string[] {
  if (pod.spec.nodeName !== undefined && isPodActive(pod)) return [];
  // A Deployment's failed pods stay beside their successors.
  if (isPodFinished(pod) && podOwner(pod)?.resource === "deployments") return [];
  return [successionOf(pod) ?? []].flat();
}

/** Indexes the active, bound pods by succession. Those of DaemonSets are many, and are found by their board instead. */
function placedReplicaIndexKeys(pod: Pod): readonly string[] {
  if (pod.spec.nodeName === undefined || !isPodActive(pod) || podOwner(pod)?.resource === "daemonsets") return [];
  return [successionOf(pod) ?? []].flat();
}

/** The services of a Project change together, so a renamed one may need the room that its old name had. */
function isOfSameProject({ metadata: one }: Pod, { metadata: other }: Pod): boolean {
  const project = one.labels?.[podProjectLabel];
  return project !== undefined && project === other.labels?.[podProjectLabel] && one.namespace === other.namespace;
}
