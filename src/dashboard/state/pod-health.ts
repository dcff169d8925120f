/** Judges the status of pods. */
import { isFailureStatus } from "#protocol/telemetry/failure-status.ts";
import type { PodState } from "./fleet-state.ts";
import type { Tone } from "./tone.ts";

export function podTone(pod: PodState): Tone {
  const { phase, status, ready, containers } = pod;
  // Each rollout ends pods, and their programs may answer that with any exit code.
  if (status === "Terminating" && pod.message === undefined) return "busy";
  if (phase === "Failed" || isFailureStatus(status)) return "bad";
  if (phase === "Succeeded") return "quiet";
  if (phase === "Running") return ready < containers.length || status === "Terminating" ? "warning" : "good";
  return phase === "Unknown" || fitsNoBoard(pod) ? "warning" : "busy";
}

/** The scheduler has found no suitable node; the pod's message has the reasons. */
export function fitsNoBoard({ phase, node, message }: PodState): boolean {
  return phase === "Pending" && node === undefined && message !== undefined;
}

export function hasPodProblem(pod: PodState): boolean {
  const tone = podTone(pod);
  return tone === "bad" || tone === "warning";
}
