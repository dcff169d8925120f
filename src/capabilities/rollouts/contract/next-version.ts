import type { Pod } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { announcedVersion } from "#capabilities/images/contract/announced-version.ts";
import { splitVersionPrefix, withVersionPrefix } from "#previous-release/contract/status-messages.ts";
import { isWithinHours, type RolloutHours } from "./hours.ts";

/** A pod's condition: the board's answer to the announcement of a next version. */
export const nextVersionCondition = "bramble.io/NextVersionReady";

const reasons = [
  "Ready",
  "Fetching",
  /** A temporary failure, such as no link, no space or a rate limit. The download is tried again. */
  "FetchDelayed",
  /** The name is invalid, the registry lacks the image or a build for this board, or it refuses the credentials. */
  "FetchFailed",
  "OutsideFetchHours",
  "OutsideSwitchHours",
  "ClockNotTrusted",
] as const;

export interface Readiness {
  readonly reason: (typeof reasons)[number];
  readonly message: string;
}

export function buildReadinessCondition(version: string, { reason, message }: Readiness) {
  const status = reason === "Ready" ? ("True" as const) : ("False" as const);
  return {
    type: nextVersionCondition,
    status,
    reason,
    message: withVersionPrefix(version, message),
    nextVersion: version,
  };
}

/** Returns whether the board is ready for this next version, and why; undefined if it has not reported yet. */
export function readNextVersionReadiness(pod: Pod, version: string): Readiness | undefined {
  const condition = findCondition(pod.status.conditions, nextVersionCondition);
  const reason = reasons.find((one) => one === condition?.reason);
  const { version: prefix, message } = splitVersionPrefix(condition?.message);
  return reason !== undefined && (condition?.nextVersion ?? prefix) === version ? { reason, message } : undefined;
}

export interface BoardTime {
  /** The current time; undefined while the clock may be wrong. */
  readonly nowMs: number | undefined;
  /** The time zone of the rollout hours, or the board's own zone if they name none. */
  readonly zone: string;
}

/** Returns why the time windows forbid downloading images or replacing pods now; undefined if they allow it. */
export function checkTimeWindow(
  purpose: "fetch" | "switch",
  hours: RolloutHours | undefined,
  { nowMs, zone }: BoardTime,
): Readiness | undefined {
  const open = hours?.[purpose] ?? [];
  if (open.length === 0) return undefined;
  if (nowMs === undefined)
    return { reason: "ClockNotTrusted", message: "the clock may be wrong; connect a board to a time server" };
  if (isWithinHours(open, zone, nowMs)) return undefined;
  const reason = purpose === "fetch" ? "OutsideFetchHours" : "OutsideSwitchHours";
  return { reason, message: `outside the hours for ${purpose}ing (${open.join("; ")})` };
}

/**
 * Whether the board keeps a deleted pod running: the pod was deleted for a rollout within the hours, but the board saw
 * the deletion only after they ended. Pods that a user deletes outside the hours end at once. `speaker` has the announcement.
 */
export function isDeletionTooLate(pod: Pod, time: BoardTime, speaker: Pod): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata;
  const hours = announcedVersion(speaker)?.hours;
  if (deletionTimestamp === undefined || checkTimeWindow("switch", hours, time) === undefined) return false;
  const deletedMs = Date.parse(deletionTimestamp) - deletionGracePeriodSeconds * 1000;
  return isWithinHours(hours?.switch, time.zone, deletedMs);
}
