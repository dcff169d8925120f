/** Knows how far the board's Compose services have come, and wakes those that wait for one. It needs no voter. */

import type { ExtensionHost } from "#agent/extension.ts";
import type { ContainerVerdicts } from "#agent/pod/plan.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { failureReasons } from "#api/rules/pod-health.ts";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import { appNameLabel } from "../../contract/annotations.ts";
import type { AwaitedSibling } from "../../contract/lifecycle.ts";
import type { LifecycleView } from "./plan.ts";
import {
  describeProgress,
  type Progress,
  planSiblingWaits,
  type Siblings,
  type Standing,
} from "./plan-sibling-waits.ts";

/** How long a container waits for the pod of an optional service. The pods of one apply arrive one by one. */
const arrivalMs = 15_000;

export class BoardSiblings {
  readonly #host: ExtensionHost;
  /** By pod uid, and then by container name. */
  readonly #progress = new Map<string, Readonly<Record<string, Progress>>>();
  /** The uids of the pods with a container that cannot be started, as for want of its image. */
  readonly #unstartable = new Set<string>();
  /** The pods that wait, by uid. */
  readonly #waits = new Map<string, { readonly mayArrive: boolean; readonly cancel: () => void }>();

  constructor(host: ExtensionHost) {
    this.#host = host;
  }

  /** Records the pod's own progress, and decides which of its containers wait. */
  judge(view: LifecycleView): ContainerVerdicts {
    const {
      pod,
      observed: { uid },
    } = view;
    const progress = Object.fromEntries(pod.spec.containers.map(({ name }) => [name, describeProgress(view, name)]));
    if (!sameJson(progress, this.#progress.get(uid))) {
      this.#progress.set(uid, progress);
      this.wakeWaiting();
    }
    if (hasStopOrder(pod)) {
      this.#endWait(uid);
      return new Map();
    }
    const siblings: Siblings = {
      findStanding: (sibling) => this.#findStanding(pod, sibling),
      findScript: (sibling) => this.#findScript(pod, sibling),
    };
    const mayArrive = this.#waits.get(uid)?.mayArrive ?? true;
    const verdicts = planSiblingWaits(view, siblings, mayArrive);
    if (verdicts.size > 0) this.#beginWait(uid);
    else if (Object.values(progress).every(({ started }) => started === "reached")) this.#endWait(uid);
    return verdicts;
  }

  podSeen(pod: Pod, status: PodStatus): void {
    const { uid = "" } = pod.metadata;
    const reasons = (status.containerStatuses ?? []).flatMap(({ state }) => state.waiting?.reason ?? []);
    // A back-off may be from before a boot. The progress shows the crashes since then.
    const isUnstartable = reasons.some((reason) => failureReasons.has(reason) && reason !== "CrashLoopBackOff");
    if (isUnstartable === this.#unstartable.has(uid)) return;
    if (isUnstartable) this.#unstartable.add(uid);
    else this.#unstartable.delete(uid);
    this.wakeWaiting();
  }

  /** Call it when the engine is back, whose containers may have ended unseen. Each worker then looks at its pod again. */
  forgetProgress(): void {
    this.#progress.clear();
  }

  forget(uid: string): void {
    this.#progress.delete(uid);
    this.#unstartable.delete(uid);
    this.#endWait(uid);
    this.wakeWaiting();
  }

  stop(): void {
    for (const uid of this.#waits.keys()) this.#endWait(uid);
  }

  wakeWaiting(): void {
    for (const uid of this.#waits.keys()) this.#host.wake(uid);
  }

  #listPods({ metadata: { namespace } }: Pod, app: string): readonly Pod[] {
    return Array.from(this.#host.context.slice().pods.values()).filter(
      ({ metadata }) => metadata.namespace === namespace && metadata.labels?.[appNameLabel] === app,
    );
  }

  #findScript(waiting: Pod, { app, container, state }: AwaitedSibling): Pod | undefined {
    const hasCompleted = ({ metadata: { uid = "" } }: Pod) =>
      ownValue(this.#progress.get(uid), container)?.completed === "reached";
    return this.#listPods(waiting, app).find(
      (pod) => !isTerminating(pod) && (state === "completed" || hasCompleted(pod)),
    );
  }

  #findStanding(waiting: Pod, { app, container, state }: AwaitedSibling): Standing {
    const standings = this.#listPods(waiting, app).map((pod): Standing => {
      const { uid = "" } = pod.metadata;
      // Without a link, a pod that has ended stays in the slice.
      if (isTerminating(pod)) return this.#host.isOnBoard(uid) ? "pending" : "absent";
      if (isPodFinished(pod)) return "failed";
      const progress = ownValue(this.#progress.get(uid), container);
      if (hasStopOrder(pod) && progress !== undefined && progress.completed !== "reached") return "stopped";
      const standing = progress?.[state] ?? "pending";
      return standing === "pending" && this.#unstartable.has(uid) ? "failed" : standing;
    });
    return (["reached", "pending", "stopped", "failed"] as const).find((each) => standings.includes(each)) ?? "absent";
  }

  #beginWait(uid: string): void {
    if (this.#waits.has(uid)) return;
    const cancel = this.#host.context.clock.after(arrivalMs, () => {
      this.#waits.set(uid, { mayArrive: false, cancel });
      this.#host.wake(uid);
    });
    this.#waits.set(uid, { mayArrive: true, cancel });
  }

  #endWait(uid: string): void {
    this.#waits.get(uid)?.cancel();
    this.#waits.delete(uid);
  }
}
