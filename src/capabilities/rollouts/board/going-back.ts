/** Local rollback: saves each group's last good pods, and runs them as fallbacks ("stand-ins") when needed. */

import type { AgentContext } from "#agent/agent-context.ts";
import { isEngineAway } from "#agent/engine/engine-away.ts";
import type { ExtensionHost, PodOnBoard } from "#agent/extension.ts";
import type { Problem } from "#agent/pod/container-status.ts";
import { type FetchState, ImagePrefetch } from "#agent/pod/image-prefetch.ts";
import { workloadOf } from "#agent/pod/observed-pod.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isPodReady } from "#api/kinds/pod-state.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { formatTime } from "#api/meta/time.ts";
import { imageUsesOf } from "#api/rules/images/pod-images.ts";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import { brokeLinkCondition, readTrialSettings, wentBackInVainReason } from "../contract/trial.ts";
import { chooseGoodPods } from "./choose-good-pods.ts";
import { addStandInPod, owningDaemonSetKey, withSavedConfiguration } from "./good-pod.ts";
import {
  isAtRest,
  isBroken,
  listRolledBack,
  listWaitingPods,
  type PodHistory,
  planLocalRollback,
  sumUpStandings,
} from "./plan.ts";
import { type Group, isChanged, listGroups } from "./pod-groups.ts";
import { PodHistories } from "./pod-histories.ts";
import type { SavedSet, SavedSets, Sets } from "./saved-sets.ts";
import { standInUid } from "./stand-in-uid.ts";
import type { Verdict } from "./standing.ts";

const checkMs = 3 * pulseMs;

export class LocalRollback {
  readonly #context: AgentContext;
  readonly #host: ExtensionHost;
  readonly #savedSets: SavedSets;
  readonly #isLinked: () => boolean;
  readonly #loop: PartLoop;
  readonly #histories: PodHistories;
  /** The rollback state of each DaemonSet. It matches the disk unless writes fail. */
  #sets: Sets;
  /** The pods of the slice, grouped by DaemonSet. */
  #pods: ReadonlyMap<string | undefined, readonly Pod[]> = new Map();
  /** The image downloads of pods that wait for a fallback pod to end, by pod uid. */
  readonly #prefetches = new Map<string, ImagePrefetch>();
  /** The start time of each timed condition, such as "disconnected" or "the group has no pod". */
  #sinceMs: ReadonlyMap<string, number> = new Map();
  /** The uids of the pods whose rollback has been reported. */
  #reported: ReadonlySet<string> = new Set();
  /** Whether pods wait for a sibling before they are saved. */
  #isSavingDelayed = false;
  #wasEverLinked = false;
  #hasBegun = false;

  /** `isLinked`: a voter has confirmed the slice, and can reach the fleet's leader as far as this board knows. */
  constructor(host: ExtensionHost, savedSets: SavedSets, isLinked: () => boolean) {
    const { context, board } = host;
    this.#context = context;
    this.#host = host;
    this.#savedSets = savedSets;
    this.#isLinked = isLinked;
    this.#sets = savedSets.stored;
    this.#histories = new PodHistories(context, () => board.desired.slice.value);
    const part = { name: "rollouts", failure, isReportedElsewhere: isEngineAway, reconcile: () => this.#reconcile() };
    this.#loop = new PartLoop(part, { ...context, health: board.health });
  }

  /** Returns the desired state with the fallback pods added, and the rolled-back pods removed. */
  withStandIns(view: SliceView): SliceView {
    this.#pods = Map.groupBy(view.pods.values(), owningDaemonSetKey);
    const hidden = new Set(this.#sets.values().flatMap(({ standing }) => listRolledBack(standing.verdict)));
    let shown =
      hidden.size === 0 ? view : { ...view, pods: new Map(view.pods.entries().filter(([uid]) => !hidden.has(uid))) };
    for (const { good, standing } of this.#sets.values())
      if (standing.hasStandIn) shown = addStandInPod(shown, good, standInUid(good.pod.metadata.uid, standing.standIns));
    return shown;
  }

  /** Whether a stand-in must not run beside `pod`, which is of another revision of the stand-in's Project. */
  excludes(standIn: PodOnBoard, { uid }: PodOnBoard): boolean {
    return listGroups(this.#pods, this.#sets).some(
      ({ pods, saved }) =>
        saved.some(({ good }) => workloadOf(good.pod) === standIn.workload) &&
        pods.some((pod) => pod.metadata.uid === uid && isChanged(pod, saved)),
    );
  }

  /** Returns the agent context for a fallback pod, with its saved ConfigMaps, Secrets and images. */
  contextFor(uid: string): AgentContext | undefined {
    const { good } =
      this.#sets.values().find((set) => standInUid(set.good.pod.metadata.uid, set.standing.standIns) === uid) ?? {};
    if (good === undefined) return undefined;
    return {
      ...this.#context,
      slice: () => withSavedConfiguration(this.#context.slice(), good),
      savedImage(reference) {
        const { id, digest } = good.images.find(({ image }) => image === reference) ?? {};
        return id === undefined ? undefined : { id, ...(digest !== undefined && { digest }) };
      },
    };
  }

  /** Starts the rollback loop. Called once the container engine responds and each pod has a worker. */
  begin(): void {
    this.#hasBegun = true;
    this.wake();
  }

  /** Runs the rollback loop again. Called when the desired state, the connection or the pods have changed. */
  wake(): void {
    if (this.#hasBegun && (this.#sets.size + this.#savedSets.stored.size > 0 || this.#isSavingDelayed))
      this.#loop.wake();
  }

  podSeen(pod: Pod, status: PodStatus | undefined): void {
    const set = readTrialSettings(pod) && owningDaemonSetKey(pod);
    if (set === undefined) return;
    const isNews = this.#histories.recordStatus(pod, status, this.#sets.get(set)?.good);
    if (this.#hasBegun && (isNews || !this.#sets.has(set))) this.#loop.wake();
  }

  podGone(uid: string): void {
    this.#histories.forget(uid);
    this.wake();
  }

  prefetchProblem(uid: string): Problem | undefined {
    const state = this.#prefetches.get(uid)?.state;
    return state && imageFetchProblem(state);
  }

  /** The IDs and names of images that must not be removed. */
  get neededImages(): readonly string[] {
    return Array.from(this.#sets.values()).flatMap(({ good: { images, pod } }) => [
      ...images.map(({ id }) => id),
      // Also keep the images that the pod mounts as volumes.
      ...imageUsesOf(pod).flatMap(({ image }) => (images.some((one) => one.image === image) ? [] : image)),
    ]);
  }

  async end(): Promise<void> {
    await this.#loop.stop();
    for (const images of this.#prefetches.values()) images.end();
  }

  async #reconcile(): Promise<Outcome> {
    const known = this.#pods;
    const sets = await this.#planGroups();
    try {
      await this.#savedSets.save(sets);
    } finally {
      // The pods changed during the write. A new pod may be running, so plan again before starting a fallback pod.
      if (known !== this.#pods) this.#loop.wake();
      // Apply the decision even if the write fails: after a power cut the board just decides again.
      else this.#applyDecisions(sets);
    }
    const isPending = listGroups(this.#pods, sets).some((group) => group.saved.length > 0 && !isAtRest(group));
    const faults = Array.from(sets).flatMap(([name, set]) =>
      set.standing.hasStandIn ? describeStandInFault(name, set) : [],
    );
    const againMs = isPending || this.#isSavingDelayed ? msUntilNextInterval(this.#context.clock, checkMs) : undefined;
    return { faults, againMs };
  }

  async #planGroups(): Promise<Sets> {
    const { clock } = this.#context;
    const sinceMs = new Map<string, number>();
    const lastedMs = (state: string, applies = true) => {
      const nowMs = clock.monotonicMs();
      if (applies) sinceMs.set(state, this.#sinceMs.get(state) ?? nowMs);
      return nowMs - (sinceMs.get(state) ?? nowMs);
    };
    const wait = (pods: readonly Pod[]) => {
      this.#isSavingDelayed = true;
      return lastedMs(`unsaved ${pods.map(({ metadata }) => metadata.uid).sort()}`, this.#isLinked());
    };
    this.#isSavingDelayed = false;
    const saving = { histories: this.#histories, nowMs: epochMs(clock.now()), wait };
    const groups = await Promise.all(
      listGroups(this.#pods, this.#sets).map(async (group) => ({
        ...group,
        saved: await chooseGoodPods(group, saving),
      })),
    );
    const isUp = this.#isLinked();
    this.#wasEverLinked ||= isUp;
    const link = { isUp, wasEverUp: this.#wasEverLinked, forMs: lastedMs(isUp ? "linked" : "away") };
    const sets = new Map<string, SavedSet>();
    for (const { key, pods, saved } of groups) {
      if (saved.length === 0) continue;
      const hidden = listRolledBack(sumUpStandings(saved).verdict);
      const histories = this.#readHistories({ key, pods, saved });
      const planned = planLocalRollback({
        key,
        pods,
        saved,
        link,
        vacantMs: lastedMs(`vacant ${key}`, pods.length === 0),
        backMs: lastedMs(`back ${key}`, hidden.length > 0 && !hidden.some(this.#host.isOnBoard)),
        podHistory: (pod) => histories.get(pod) ?? this.#histories.podHistory(pod, false),
        hasImages: ({ metadata }) => this.#prefetches.get(metadata.uid ?? "")?.state === "there",
      });
      for (const set of planned) sets.set(owningDaemonSetKey(set.good.pod) ?? "", set);
    }
    this.#sinceMs = sinceMs;
    return sets;
  }

  /** No deadline runs while stand-ins do, nor for an unchanged pod while its new siblings are not Ready. */
  #readHistories({ pods, saved }: Group): ReadonlyMap<Pod, PodHistory> {
    const standing = sumUpStandings(saved);
    const read = (some: readonly Pod[], isWaiting: boolean) =>
      some.map((pod) => [pod, this.#histories.podHistory(pod, isWaiting)] as const);
    const changed = read(
      pods.filter((pod) => isChanged(pod, saved)),
      standing.hasStandIn,
    );
    const isStarting = changed.some(
      ([pod, history]) => isPodActive(pod) && !isBroken(pod, standing) && !isPodReady(history),
    );
    return new Map([
      ...changed,
      ...read(
        pods.filter((pod) => !isChanged(pod, saved)),
        standing.hasStandIn || isStarting,
      ),
    ]);
  }

  #applyDecisions(sets: Sets): void {
    const decisions = (of: Sets) => Array.from(of, ([name, { standing }]) => [name, standing]);
    const isNews = !sameJson(decisions(sets), decisions(this.#sets));
    // Include the DaemonSets that are no longer tracked because the leader has just deleted their pods.
    this.#reportRollbacks([...sets.values(), ...this.#sets.values()]);
    this.#sets = sets;
    this.#prefetchForNextPods();
    if (isNews) this.#host.readSliceAgain();
  }

  #prefetchForNextPods(): void {
    const waiting = listGroups(this.#pods, this.#sets).flatMap(listWaitingPods);
    for (const [uid, images] of this.#prefetches) {
      if (waiting.some(({ metadata }) => metadata.uid === uid)) continue;
      images.end();
      this.#prefetches.delete(uid);
    }
    for (const pod of waiting) {
      const { uid = "" } = pod.metadata;
      const onChange = () => {
        this.#host.wake(uid);
        this.wake();
      };
      const images = this.#prefetches.get(uid) ?? new ImagePrefetch(this.#context, undefined, onChange);
      this.#prefetches.set(uid, images);
      images.update([pod], true);
    }
  }

  /**
   * Reports each rollback once per process. The reporter retries until a voter has received it. The siblings follow only
   * when the fleet has the verdict, or the leader would just give them another try.
   */
  #reportRollbacks(sets: readonly SavedSet[]): void {
    const { report, events, clock } = this.#context;
    const { pods } = this.#host.board.desired.slice.value.view;
    const reported = new Set<string>();
    for (const { verdict } of sets.map(({ standing }) => standing)) {
      if (verdict?.reason === undefined) continue;
      const teller = pods.get(verdict.uid);
      for (const uid of teller !== undefined && isPodActive(teller) ? [verdict.uid] : listRolledBack(verdict)) {
        if (this.#host.isOnBoard(uid)) continue;
        const pod = pods.get(uid);
        const isDone = reported.has(uid) || this.#reported.has(uid);
        reported.add(uid);
        if (pod === undefined || isDone) continue;
        const { namespace = "default", name } = pod.metadata;
        const own = pod === teller ? verdict : ({ cause: verdict.cause, reason: wentBackInVainReason } as const);
        report({ type: "podStatus", namespace, name, uid, status: rolledBackPodStatus(own, epochMs(clock.now())) });
        const message = `The board went back to the last good pod by itself: ${verdict.cause}`;
        if (pod === teller) events.record(pod, "Warning", verdict.reason, message);
      }
    }
    this.#reported = reported;
  }
}

const failure: Fault = {
  reason: "GoodPodNotKept",
  message:
    "the board cannot store the last good pod of a DaemonSet, so it may be unable to roll back to that pod after a power cut",
  remedy: "free space on its disk, or replace the card; see bramble doctor on the board",
  condition: "Degraded",
};

function describeStandInFault(name: string, { good, standing }: SavedSet): Fault {
  const why = standing.verdict === undefined ? "until the next one can start" : `because ${standing.verdict.cause}`;
  return {
    reason: "WentBack",
    message: `the board runs ${good.pod.metadata.name}, the last good pod of the DaemonSet ${name}, ${why}`,
    remedy: "it ends when the fleet sends the next pod; see bramble rollout status",
    condition: "Degraded",
    isSteady: true,
  };
}

function rolledBackPodStatus({ reason, cause, brokeLink }: Omit<Verdict, "uid">, nowMs: number): PodStatus {
  const notReady = { status: "False", reason: "PodFailed", lastTransitionTime: formatTime(nowMs) } as const;
  const conditions = ["ContainersReady", "Ready"].map((type) => ({ type, ...notReady }));
  const broke = brokeLink ? [{ type: brokeLinkCondition, status: "True" as const }] : [];
  return { phase: "Failed", reason, message: cause, conditions: [...conditions, ...broke] };
}

/** Returns why the images cannot be fetched. Undefined during a download, which must not count as a failure. */
function imageFetchProblem(state: FetchState): Problem | undefined {
  return typeof state === "string" || state.reason === "Fetching" ? undefined : { ...state, reason: "ErrImagePull" };
}
