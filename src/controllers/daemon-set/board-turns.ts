/** Plans whose turn it is, for a DaemonSet or for several that act as one, and remembers what the next plan needs. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { DaemonSetStatus } from "#api/kinds/apps/daemon-set-spec.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import { affectsPlacement } from "#api/rules/daemon-set/placement.ts";
import { withSuccessorWait } from "#api/rules/successor-wait.ts";
import type { Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { type Watch, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import type { Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { epochMs } from "#lib/dates.ts";
import { sameJson } from "#lib/same-json.ts";
import { AwayBoards } from "../away-boards.ts";
import { shortestWaitMs } from "../earliest.ts";
import { KeyedBackoff } from "../keyed-backoff.ts";
import { LastingEvents } from "../lasting-events.ts";
import { type PodCreator, PodWriter, type StorePod } from "../pod-writer.ts";
import type { Replacement } from "../replacement.ts";
import { reportSuccessorWait, type SuccessorWaits, successorRecheckMs } from "../successors.ts";
import type { DaemonSetGate } from "../update-gates.ts";
import type { Pasts } from "./board-pasts.ts";
import type { DaemonSetRules, Times } from "./board-view.ts";
import { planCheckedTurns } from "./pass-turns.ts";
import { type DaemonSetPlan, type DaemonSetSnapshot, planDaemonSet } from "./plan.ts";
import { ProgressPace } from "./progress-pace.ts";

/** How long a board keeps its failed pod before the next try. */
const failedPodBackoff = { delayMsMin: 1000, delayMsMax: 900_000 };

/** What one reconcile works on. A group of DaemonSets shows itself as one `set`, with one pod on each board. */
export interface TurnSubject {
  readonly set: DaemonSet;
  /** The stored object, which gets the events. */
  readonly owner: ApiObject;
  readonly pods: readonly Pod[];
  readonly gate: (DaemonSetRules & Pick<DaemonSetGate, "completeStatus" | "recheckMs">) | undefined;
  templateOf(version: string): PodTemplateSpec | undefined;
  /** Returns the old pods whose successors could not start. */
  check(replacements: readonly Replacement[]): Promise<SuccessorWaits | undefined>;
  /** Deletes and creates the pods. Returns what this adds to the status. */
  carryOut(plan: DaemonSetPlan): Promise<Partial<DaemonSetStatus>>;
  writeStatus(status: DaemonSetStatus, recheckMs: number | undefined): Promise<Outcome>;
}

export class BoardTurns {
  readonly podWriter: PodWriter;
  readonly events: LastingEvents;
  readonly #context: ControllerContext;
  readonly #nodes: Informer<Node>;
  readonly #backoff = new KeyedBackoff(failedPodBackoff);
  readonly #away = new AwayBoards();
  readonly #pace = new ProgressPace();
  /** The pasts in each set's last plan, by the set's key. */
  readonly #lastPasts = new Map<string, { readonly uid: string | undefined; readonly pasts: Pasts }>();

  /** `createBound` is the scheduler's way to create a pod and bind it in one write. */
  constructor(context: ControllerContext, podCreator?: PodCreator, createBound?: StorePod) {
    const recorder = new EventRecorder(context, "daemonset-controller");
    this.podWriter = new PodWriter(context, recorder, podCreator, createBound);
    this.events = new LastingEvents(recorder);
    this.#context = context;
    this.#nodes = context.informers.for(nodeResource);
    this.#nodes.onChange((change) => {
      const node = change.type === "deleted" ? undefined : change.object;
      this.#away.recordBoard(change.key, node, context.clock.monotonicMs());
    });
  }

  /**
   * The debounce time for changes of pods and Nodes. It grows with the number of boards, because each reconcile visits
   * them all. Planning then takes the same share of the time in a fleet of any size.
   */
  readonly gatherMs = (): number => Math.max(20, this.#nodes.cache.size / 5);

  /** Wakes all of `owners` when a board changes in a way that can affect their pods. */
  watchBoards<T extends ApiObject>(owners: Informer<T>): Watch {
    return watch(
      this.#nodes,
      (change) =>
        change.type === "updated" && !affectsPlacement(change.old, change.object)
          ? []
          : Array.from(owners.cache.values(), objectKey),
      this.gatherMs,
    );
  }

  get times(): Times {
    const { clock } = this.#context;
    return { nowMs: epochMs(clock.now()), awayMs: this.#away.awayMs(clock.monotonicMs()) };
  }

  /** Writes nothing. Every turn of the plan has passed the check of its successors. */
  async plan({ set, owner, pods, gate, templateOf, check }: TurnSubject): Promise<DaemonSetPlan> {
    const nodes = this.#nodes.cache.list();
    const last = this.#lastPasts.get(objectKey(set));
    const snapshot: DaemonSetSnapshot = {
      ...this.times,
      set,
      nodes,
      pods,
      failedPodsWaitMs: new Map(nodes.map(({ metadata: { name } }) => [name, this.failedPodWaitMs(set, name)])),
      gate,
      templateOf,
      pasts: last?.uid === set.metadata.uid ? last?.pasts : undefined,
    };
    const { plan, refusals } = await planCheckedTurns(
      { plan: (refusals) => planDaemonSet({ ...snapshot, refusals }), check },
      new Set(set.status.boards?.refused?.map(({ name }) => name)),
    );
    const wait = reportSuccessorWait(owner, refusals, this.events, refusals.size < plan.status.desiredNumberScheduled);
    const watching = `The update goes on when the new version has run for a minute without a crash on ${formatBoardNames(plan.watched)}`;
    this.events.report(
      owner,
      { type: "Normal", reason: "WatchingFirstPod" },
      plan.watched.length > 0 ? watching : undefined,
    );
    const counted = withSuccessorWait(plan.status, wait, formatTime(snapshot.nowMs));
    return {
      ...plan,
      status: gate?.completeStatus(counted, this.events) ?? counted,
      recheckMs: shortestWaitMs([plan.recheckMs, wait && successorRecheckMs]),
    };
  }

  async carryOut(
    { set, gate, carryOut, writeStatus }: TurnSubject,
    plan: DaemonSetPlan,
    signal: AbortSignal,
  ): Promise<Outcome> {
    const key = objectKey(set);
    this.#lastPasts.set(key, { uid: set.metadata.uid, pasts: plan.pasts });
    // Record which boards are broken before their pods go, which are the only other evidence.
    if (plan.turns.length > 0 && !sameJson(plan.status.boards?.broken, set.status.boards?.broken))
      return writeStatus(plan.status, 0);
    for (const board of plan.failed) this.recordFailedPod(set, board);
    const added = await carryOut(plan).catch(async (error: unknown) => {
      // The status must be up to date even if no pod can be created, because it shows how many boards wait for one.
      if (!signal.aborted) await writeStatus(plan.status, undefined);
      throw error;
    });
    const isBehind = plan.status.updatedNumberScheduled !== plan.status.desiredNumberScheduled;
    const recheckMs = shortestWaitMs([plan.recheckMs, isBehind ? gate?.recheckMs() : undefined]);
    const status = { ...plan.status, ...added };
    const statusWaitMs = this.#pace.waitMs(key, set.status, status, this.#context.clock.monotonicMs());
    if (statusWaitMs === 0) return writeStatus(status, recheckMs);
    return { kind: "after", delayMs: Math.min(statusWaitMs, recheckMs ?? statusWaitMs) };
  }

  /** Returns how long the board must keep a failed pod before it is replaced, to avoid a tight loop. */
  failedPodWaitMs({ metadata }: ApiObject, board: string): number {
    return this.#backoff.waitMs(`${metadata.uid} ${board}`, this.#context.clock.monotonicMs());
  }

  recordFailedPod({ metadata }: ApiObject, board: string): void {
    this.#backoff.recordFailure(`${metadata.uid} ${board}`, this.#context.clock.monotonicMs());
  }

  /** Lets the next plan judge these boards anew. */
  forgetPasts(key: string, boards: readonly string[]): void {
    const last = this.#lastPasts.get(key);
    if (last !== undefined)
      this.#lastPasts.set(key, {
        ...last,
        pasts: new Map(last.pasts.entries().filter(([board]) => !boards.includes(board))),
      });
  }

  forget(key: string): void {
    this.#pace.forget(key);
    this.#lastPasts.delete(key);
  }
}
