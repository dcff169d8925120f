/** Leaves a board that has just booted to its pods for a while. Its voter's start takes as much processor time as ten pods. */
import { once } from "node:events";
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { Agent } from "#agent/start-agent.ts";
import { usesApi } from "#agent/voter-wait.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { type Clock, endsWithin } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";

/** A third of the time for which the pods of other boards wait for a voter (`VoterWait`), which may be this one. */
const inFleetMsMax = 5_000;
/** Only people wait for the voter of a fleet's only board. */
const aloneMsMax = 20_000;

interface Options {
  readonly clock: Clock;
  readonly log: Logger;
  /** Whether the fleet has no other board. */
  readonly isAlone: boolean;
}

/** Whether the board has pods, and none of them needs the voter at its start. */
export function mayPodsGoFirst({ pods, mirrorPods }: Pick<SliceView, "pods" | "mirrorPods">): boolean {
  const all = [...pods.values(), ...mirrorPods].filter((pod) => !isPodFinished(pod));
  return all.length > 0 && !all.some(usesApi);
}

/** Resolves with the milliseconds that it has waited: until the pods have started, a limit has passed, or `signal` aborts. */
export async function letPodsStart(
  pods: Pick<Agent, "whenPodsStarted">,
  { clock, log, isAlone }: Options,
  signal: AbortSignal,
): Promise<number> {
  if (signal.aborted) return 0;
  log.info("starting the pods first");
  const sinceMs = clock.monotonicMs();
  const ended = Promise.race([pods.whenPodsStarted(), once(signal, "abort")]);
  await endsWithin(clock, isAlone ? aloneMsMax : inFleetMsMax, ended);
  return clock.monotonicMs() - sinceMs;
}
