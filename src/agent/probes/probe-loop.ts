/** Repeats one probe of one container, and reports when its result has changed. */
import type { Probe } from "#api/kinds/probe.ts";
import type { Clock } from "#lib/clock.ts";

export interface ProbeOutcome {
  readonly ok: boolean;
  /** An explanation of a failure. */
  readonly message: string;
  /** True if the probe could not run because the engine or the disk did not answer. */
  readonly isUnasked?: boolean;
}

/** The first seconds of a container. Until a probe succeeds, they have their own interval, and failures do not count. */
export interface StartPeriod {
  readonly seconds: number;
  readonly intervalSeconds: number;
}

export interface ProbeLoopOptions {
  readonly probe: Probe;
  readonly startPeriod?: StartPeriod | undefined;
  readonly clock: Clock;
  /** How long the container has been running. */
  readonly ranMs: number;
  /**
   * Whether to ignore a failure right after the start. Set for probes that can kill a container. Kubernetes probes up
   * to a period later, and an application is promised `failureThreshold` periods to start.
   */
  readonly sparesStart: boolean;
  readonly ask: (timeoutMs: number) => Promise<ProbeOutcome>;
  /** Called for every failed probe, so that an event can be recorded. */
  readonly onFailure: (message: string) => void;
  /** Called with a new result once as many probes in a row agree as the thresholds require. */
  readonly onVerdict: (ok: boolean) => void;
}

/** Starts the probes. Returns a function that stops them. */
export function startProbeLoop(options: ProbeLoopOptions): () => void {
  const { probe, startPeriod, clock, ranMs, sparesStart, ask, onFailure, onVerdict } = options;
  const periodMs = Math.max(1, probe.periodSeconds) * 1000;
  const timeoutMs = Math.max(1, probe.timeoutSeconds) * 1000;
  const delayMs = (probe.initialDelaySeconds ?? 0) * 1000;
  const startPeriodEndMs = clock.monotonicMs() - ranMs + (startPeriod?.seconds ?? 0) * 1000;
  const startIntervalMs = Math.max(1, startPeriod?.intervalSeconds ?? 0) * 1000;
  let ended = false;
  let isSpared = sparesStart && ranMs < delayMs + periodMs;
  let streak = 0;
  let last: boolean | undefined;
  let cancel = clock.after(Math.max(0, delayMs - ranMs), () => void probeOnce());

  async function probeOnce(): Promise<void> {
    const outcome = await ask(timeoutMs).catch(
      (thrown: unknown): ProbeOutcome => ({ ok: false, message: String(thrown) }),
    );
    if (ended) return;
    const isStarting = !outcome.ok && last === undefined && clock.monotonicMs() < startPeriodEndMs;
    cancel = clock.after(isStarting ? startIntervalMs : periodMs, () => void probeOnce());
    // An engine outage must not remove a running container from its Services, or restart it.
    if (outcome.isUnasked === true) return;
    const isIgnored = isStarting || (isSpared && !outcome.ok);
    isSpared = false;
    if (isIgnored) return;
    streak = outcome.ok === last ? streak + 1 : 1;
    last = outcome.ok;
    if (!outcome.ok) onFailure(outcome.message);
    if (streak === Math.max(1, outcome.ok ? probe.successThreshold : probe.failureThreshold)) onVerdict(outcome.ok);
  }

  return () => {
    ended = true;
    cancel();
  };
}
