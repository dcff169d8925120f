/**
 * The messages of pods and events without the output of containers, which may contain secrets. For all that is shown to
 * readers who may not read logs: topics, alerts and reports.
 */
import type { Event } from "../kinds/event.ts";
import type { Pod } from "../kinds/pod.ts";

type ContainerState = NonNullable<Pod["status"]["containerStatuses"]>[number]["state"];

const postStartText = "the postStart hook failed";

/** Replacements for the messages that quote a hook's output, by the reason of the event. */
const hookTexts: ReadonlyMap<string | undefined, string> = new Map([
  ["FailedPostStartHook", postStartText],
  ["FailedPreStopHook", "the preStop hook failed"],
  ["FailedBeforeCopyHook", "the hook before a copy failed"],
  ["FailedAfterCopyHook", "the hook after a copy failed"],
]);

/** A failed probe, with its cause only if that is one of the agent's own texts. */
const probeText = /^\w+ probe failed(: (HTTP status \d+|command ended with \d+|connect E[A-Z]+ [\d.:]+)$)?/;

export function publicEventMessage({ reason, message = "" }: Pick<Event, "reason" | "message">): string {
  if (reason === "Unhealthy") return probeText.exec(message)?.[0] ?? firstLine(message);
  return hookTexts.get(reason) ?? firstLine(message);
}

export function publicStateMessage({ waiting, terminated }: ContainerState): string | undefined {
  if (waiting !== undefined) return waiting.reason === "PostStartHookError" ? postStartText : waiting.message;
  // The message of a container that has run is its own, or the end of its log.
  return terminated?.reason === "StartError" ? terminated.message : undefined;
}

/** A message that quotes a log has it below its first line. */
export function firstLine(message: string): string {
  return message.split("\n", 1)[0] ?? "";
}
