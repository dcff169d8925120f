/**
 * Removes container output, which may contain secrets, from the messages of pods and events. Used for topics, alerts
 * and reports, whose readers may lack permission to read logs.
 */
import type { Event } from "../kinds/event.ts";
import { boardRestarted, stoppedByOrder } from "../kinds/pod-disruption.ts";
import type { ContainerStatus } from "../kinds/pod-status.ts";

type ContainerState = ContainerStatus["state"];

const postStartText = "the postStart hook failed";

/** Replacements for the messages that quote a hook's output, by the reason of the event. */
const hookTexts: ReadonlyMap<string | undefined, string> = new Map([
  ["FailedPostStartHook", postStartText],
  ["FailedPreStopHook", "the preStop hook failed"],
  ["FailedBeforeCopyHook", "the hook before a copy failed"],
  ["FailedAfterCopyHook", "the hook after a copy failed"],
]);

/** Matches the safe part of a failed probe's message: the cause is included only if the agent itself wrote it. */
const probeText = /^\w+ probe failed(: (HTTP status \d+|command ended with \d+|connect E[A-Z]+ [\d.:]+)$)?/;

export function publicEventMessage({ reason, message = "" }: Pick<Event, "reason" | "message">): string {
  if (reason === "Unhealthy") return probeText.exec(message)?.[0] ?? firstLine(message);
  return hookTexts.get(reason) ?? firstLine(message);
}

export function publicStateMessage({ waiting, terminated }: ContainerState): string | undefined {
  if (waiting !== undefined) return waiting.reason === "PostStartHookError" ? postStartText : waiting.message;
  // Hide the termination message of a container that has run: it is the container's own text, or the end of its log.
  return terminated?.reason === "StartError" ? terminated.message : undefined;
}

/** Describes how the container's last run ended, as in `crashed with exit code 3`; undefined if none has ended. */
export function describeLastExit({ state, lastState }: ContainerStatus): string | undefined {
  const end = state.terminated ?? lastState.terminated;
  if (end === undefined) return undefined;
  if (end.reason === boardRestarted) return "was stopped by a restart of its board";
  if (end.reason === stoppedByOrder) return "was stopped by a user";
  if (end.reason === "OOMKilled") return `ran out of memory (OOMKilled, exit code ${end.exitCode})`;
  if (end.reason === "StartError") return `could not start: ${end.message ?? "see its events"}`;
  return `${end.exitCode === 0 ? "ended" : "crashed"} with exit code ${end.exitCode}`;
}

/** Returns the first line of a message. This drops any quoted log, which starts on the second line. */
export function firstLine(message: string): string {
  return message.split("\n", 1)[0] ?? "";
}
