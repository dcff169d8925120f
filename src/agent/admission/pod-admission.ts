/**
 * Admits or refuses each new pod before anything is created for it, and reports refused pods as failed. A pod whose
 * containers or directory exist is never refused, even after a restart without a voter.
 */
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { formatTime } from "#api/meta/time.ts";
import type { AgentContext } from "../agent-context.ts";
import { type BoardAbilities, planAdmission, type Refusal } from "./plan.ts";

/**
 * A pod that does not fit is considered again after this time. A label, or the end of the pod that had the port, may
 * reach the board after the pod.
 */
const secondCheckMs = 1000;

export class PodAdmission {
  readonly #context: Pick<AgentContext, "clock" | "events" | "report">;
  readonly #board: BoardAbilities;
  readonly #onSecondCheck: () => void;
  readonly #taken = new Set<string>();
  readonly #refused = new Set<string>();
  /** Monotonic times at which pods were first found not to fit. */
  readonly #unfitSinceMs = new Map<string, number>();
  #cancelSecondCheck = () => {};

  /** `onSecondCheck` must call `admitNewPods`. */
  constructor(
    context: Pick<AgentContext, "clock" | "events" | "report">,
    board: BoardAbilities,
    onSecondCheck: () => void,
  ) {
    this.#context = context;
    this.#board = board;
    this.#onSecondCheck = onSecondCheck;
  }

  /** Whether the pod was admitted, so that the board runs or terminates it. */
  isAdmitted(uid: string): boolean {
    return this.#taken.has(uid);
  }

  /**
   * Admits or refuses the new ones among `pods`, which are all pods bound to the board, by uid. While `node` is
   * unknown, every pod is admitted. `isOnBoard` tests whether containers or files of a pod exist.
   */
  admitNewPods(pods: ReadonlyMap<string, Pod>, node: Node | undefined, isOnBoard: (uid: string) => boolean): void {
    for (const known of [this.#taken, this.#refused, this.#unfitSinceMs])
      for (const uid of known.keys()) if (!pods.has(uid)) known.delete(uid);
    const arrived: Pod[] = [];
    for (const [uid, pod] of pods) {
      if (this.#taken.has(uid)) continue;
      if (node === undefined || isOnBoard(uid) || hasStarted(pod)) this.#taken.add(uid);
      else if (!this.#refused.has(uid)) arrived.push(pod);
    }
    if (node === undefined || arrived.length === 0) return;
    const taken = Array.from(pods.values()).filter((pod) => this.#taken.has(uidOf(pod)) && !isPodFinished(pod));
    const refusals = planAdmission(node, taken, arrived, this.#board);
    for (const pod of arrived) this.#admitOrRefuse(pod, refusals.get(uidOf(pod)));
    this.#scheduleSecondCheck();
  }

  end(): void {
    this.#cancelSecondCheck();
  }

  #admitOrRefuse(pod: Pod, refusal: Refusal | undefined): void {
    const uid = uidOf(pod);
    const nowMs = this.#context.clock.monotonicMs();
    const sinceMs = this.#unfitSinceMs.get(uid) ?? nowMs;
    if (refusal !== undefined && nowMs - sinceMs < secondCheckMs) {
      this.#unfitSinceMs.set(uid, sinceMs);
      return;
    }
    this.#unfitSinceMs.delete(uid);
    if (refusal === undefined) this.#taken.add(uid);
    else this.#refuse(pod, refusal);
  }

  #refuse(pod: Pod, { reason, message }: Refusal): void {
    const { clock, events, report } = this.#context;
    const { namespace = "default", name, generation } = pod.metadata;
    const uid = uidOf(pod);
    this.#refused.add(uid);
    events.record(pod, "Warning", reason, message);
    const startTime = formatTime(clock.now());
    const why = { reason, message: `Pod was rejected: ${message}` };
    const status = {
      phase: "Failed" as const,
      ...(generation !== undefined && { observedGeneration: generation }),
      ...why,
      startTime,
    };
    report({ type: "podStatus", namespace, name, uid, status });
  }

  #scheduleSecondCheck(): void {
    this.#cancelSecondCheck();
    if (this.#unfitSinceMs.size === 0) return;
    const { clock } = this.#context;
    const dueMs = Math.min(...this.#unfitSinceMs.values()) + secondCheckMs;
    this.#cancelSecondCheck = clock.after(Math.max(0, dueMs - clock.monotonicMs()), this.#onSecondCheck);
  }
}

const uidOf = ({ metadata }: Pod): string => metadata.uid ?? "";

/** Whether the pod has a start time, has finished or is terminating. Such a pod skips admission. */
function hasStarted(pod: Pod): boolean {
  return pod.status.startTime !== undefined || isPodFinished(pod) || isTerminating(pod);
}
