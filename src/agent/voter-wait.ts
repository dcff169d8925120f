/**
 * Holds back pods that another board may have taken over while this one was off, whose data may be outdated, or that need
 * a token, until a voter confirms the slice or a time limit has passed.
 */
import type { Pod } from "#api/kinds/pod.ts";
import type { AgentContext } from "./agent-context.ts";

/** How long a StatefulSet pod, a client of the API, or a pod with a volume on this board waits after the agent starts. */
const shortTimeoutMs = 15_000;
/** How long a pod waits if its claim may have gone to another board. */
const claimTimeoutMs = 300_000;
/** The label of StatefulSet pods, whose names must never be in use twice at the same time. */
const exclusiveNameLabel = "statefulset.kubernetes.io/pod-name";

/**
 * A boot loses the pods' tokens, and a client of the API fails without one. Nearly every pod has a token, but the account
 * `default` seldom has rights.
 */
export function usesApi({ spec: { serviceAccountName, volumes = [] } }: Pod): boolean {
  if ((serviceAccountName || "default") === "default") return false;
  return volumes.some(({ projected }) => projected?.sources?.some((each) => each.serviceAccountToken !== undefined));
}

export class VoterWait {
  readonly #context: AgentContext;
  readonly #onChange: () => void;
  /** The longest timeout that has expired; infinite once a voter has confirmed the slice. */
  #waitedMs = 0;
  #cancelTimer = () => {};

  /** `onChange` is called when waiting pods may start. */
  constructor(context: AgentContext, onChange: () => void) {
    this.#context = context;
    this.#onChange = onChange;
  }

  mustWait(pod: Pod): boolean {
    if (this.#waitedMs >= claimTimeoutMs) return false;
    const { claims } = this.#context;
    const isExclusive = pod.metadata.labels?.[exclusiveNameLabel] !== undefined;
    const waitsBriefly = isExclusive || usesApi(pod) || claims?.mayBeBehind(pod) === true;
    return (this.#waitedMs < shortTimeoutMs && waitsBriefly) || claims?.mayHaveMoved(pod) === true;
  }

  /** Starts the timeouts. Call it once the container engine has answered and the board looks for a voter. */
  startTimeouts(): void {
    this.#cancelTimer = this.#context.clock.after(shortTimeoutMs, () => this.#advanceWaitTo(shortTimeoutMs));
  }

  sliceConfirmed(): void {
    this.#advanceWaitTo(Number.POSITIVE_INFINITY);
  }

  cancel(): void {
    this.#cancelTimer();
  }

  #advanceWaitTo(waitedMs: number): void {
    if (waitedMs <= this.#waitedMs) return;
    const { clock, log, slice } = this.#context;
    this.#cancelTimer();
    this.#waitedMs = waitedMs;
    if (waitedMs < claimTimeoutMs) {
      if (
        slice()
          .pods.values()
          .some((pod) => this.mustWait(pod))
      )
        log.warn("no voter answers: pods of claims with copies are started when one does, or in 5 minutes");
      this.#cancelTimer = clock.after(claimTimeoutMs - waitedMs, () => this.#advanceWaitTo(claimTimeoutMs));
    }
    this.#onChange();
  }
}
