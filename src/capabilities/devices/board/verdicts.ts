/** What the state of its devices demands of a container. Pure. */
import type { Problem } from "../../../agent/pod/container-status.ts";

export type DeviceStopReason = "deviceGone" | "deviceBack" | "deviceDenied";

export type DeviceVerdict =
  | { readonly type: "wait"; readonly problem: Problem }
  | { readonly type: "startAtOnce" }
  | { readonly type: "stop"; readonly why: DeviceStopReason; readonly graceSeconds: number };

/** By the container's name; none for a container whose devices demand nothing. */
export type DeviceVerdicts = ReadonlyMap<string, DeviceVerdict>;

export const noVerdicts: DeviceVerdicts = new Map();

/** `problems` with the reasons for which containers wait for their devices. */
export function withDeviceProblems(
  problems: ReadonlyMap<string, Problem>,
  verdicts: DeviceVerdicts,
): ReadonlyMap<string, Problem> {
  if (verdicts.size === 0) return problems;
  const all = new Map(problems);
  for (const [name, verdict] of verdicts) if (verdict.type === "wait") all.set(name, verdict.problem);
  return all;
}
