/**
 * Considers each pod once, before anything of it exists on the board, and reports the refused ones as failed.
 *
 * A pod that the board has begun to run is never refused, whatever has changed since: its containers or its directory
 * show that the board has taken it, also after a restart without any voter.
 */
import type { Node } from "../../api/kinds/node.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "../../api/kinds/pod-state.ts";
import { formatTime } from "../../api/meta/time.ts";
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
  readonly #doubtedMs = new Map<string, number>();
  #cancelSecondCheck = () => {};

  /** `onSecondCheck` must call `consider`. */
  constructor(
    context: Pick<AgentContext, "clock" | "events" | "report">,
    board: BoardAbilities,
    onSecondCheck: () => void,
  ) {
    this.#context = context;
    this.#board = board;
    this.#onSecondCheck = onSecondCheck;
  }

  /** Whether the board runs the pod, or ends it. */
  isTaken(uid: string): boolean {
    return this.#taken.has(uid);
  }

  /**
   * `pods` are all pods bound to the board, by uid. `node` is the board's Node; until it is known, every pod is taken.
   * `isOnBoard`: containers or files of the pod exist.
   */
  consider(pods: ReadonlyMap<string, Pod>, node: Node | undefined, isOnBoard: (uid: string) => boolean): void {
    for (const known of [this.#taken, this.#refused, this.#doubtedMs])
      for (const uid of known.keys()) if (!pods.has(uid)) known.delete(uid);
    const arrived: Pod[] = [];
    for (const [uid, pod] of pods) {
      if (this.#taken.has(uid)) continue;
      if (node === undefined || isOnBoard(uid) || hasBegun(pod)) this.#taken.add(uid);
      else if (!this.#refused.has(uid)) arrived.push(pod);
    }
    if (node === undefined || arrived.length === 0) return;
    const taken = Array.from(pods.values()).filter((pod) => this.#taken.has(uidOf(pod)) && !isPodFinished(pod));
    const refusals = planAdmission(node, taken, arrived, this.#board);
    for (const pod of arrived) this.#settle(pod, refusals.get(uidOf(pod)));
    this.#checkAgain();
  }

  end(): void {
    this.#cancelSecondCheck();
  }

  #settle(pod: Pod, refusal: Refusal | undefined): void {
    const uid = uidOf(pod);
    const nowMs = this.#context.clock.monotonicMs();
    const sinceMs = this.#doubtedMs.get(uid) ?? nowMs;
    if (refusal !== undefined && nowMs - sinceMs < secondCheckMs) {
      this.#doubtedMs.set(uid, sinceMs);
      return;
    }
    this.#doubtedMs.delete(uid);
    if (refusal === undefined) this.#taken.add(uid);
    else this.#refuse(pod, refusal);
  }

  #refuse(pod: Pod, { reason, message }: Refusal): void {
    const { clock, events, report } = this.#context;
    const { namespace = "default", name, generation } = pod.metadata;
    const uid = uidOf(pod);
    this.#refused.add(uid);
    events.record(pod, "Warning", reason, message);
    const startTime = formatTime(clock.nowMs());
    const why = { reason, message: `Pod was rejected: ${message}` };
    const status = {
      phase: "Failed" as const,
      ...(generation !== undefined && { observedGeneration: generation }),
      ...why,
      startTime,
    };
    report({ type: "podStatus", namespace, name, uid, status });
  }

  #checkAgain(): void {
    this.#cancelSecondCheck();
    if (this.#doubtedMs.size === 0) return;
    const { clock } = this.#context;
    const dueMs = Math.min(...this.#doubtedMs.values()) + secondCheckMs;
    this.#cancelSecondCheck = clock.after(Math.max(0, dueMs - clock.monotonicMs()), this.#onSecondCheck);
  }
}

const uidOf = ({ metadata }: Pod): string => metadata.uid ?? "";

/** Whether the board has reported the pod before, or has nothing to start. */
function hasBegun(pod: Pod): boolean {
  return pod.status.startTime !== undefined || isPodFinished(pod) || isTerminating(pod);
}
