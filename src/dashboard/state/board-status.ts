/** The status of a node, taking into account how old its data is. */
import type { BoardState } from "./fleet-state.ts";

export type BoardStatus =
  /** Connected and able to run pods. */
  | "ready"
  /** Runs pods, but one of its components has a fault. */
  | "degraded"
  /** Connected but unable to run pods, with a reason. */
  | "not ready"
  /** Should be connected, but its measurements are overdue. */
  | "silent"
  /** Not connected to the fleet. */
  | "offline"
  /** No data yet. */
  | "unknown";

/** The number of missing measurements after which a node counts as silent. */
const missedMax = 3;
/** The silence timeout while a node's measurement interval is unknown: just over three intervals of a metered link. */
const silenceMsMax = 50 * 60_000;
/** The shortest silence timeout: over three normal intervals, because measurements come faster just after connecting. */
const silenceMsMin = 100_000;

export interface Moment {
  /** The current time, by the browser's clock. */
  readonly nowMs: number;
  /** Since when this page has been connected without an interruption; absent while it is disconnected. */
  readonly connectedSinceMs?: number;
}

export function boardStatusOf(board: BoardState, moment: Moment): BoardStatus {
  const { availability, status } = board;
  if (availability === "offline" || status?.state === "offline") return "offline";
  if (availability === undefined && status === undefined) return "unknown";
  if (isSilent(board, moment)) return "silent";
  if (status === undefined) return "unknown";
  if (!status.ready) return "not ready";
  return status.health === undefined ? "ready" : "degraded";
}

/** Whether the node's measurements are overdue. Always false while this page is disconnected. */
function isSilent({ lastMessageMs, rhythmMs, metrics }: BoardState, { nowMs, connectedSinceMs }: Moment): boolean {
  // Nodes that never measure do not count as silent.
  if (connectedSinceMs === undefined || metrics === undefined) return false;
  const heardMs = Math.max(lastMessageMs ?? 0, connectedSinceMs);
  const timeoutMs = rhythmMs === undefined ? silenceMsMax : Math.max(rhythmMs * missedMax, silenceMsMin);
  return nowMs - heardMs > timeoutMs;
}

/** Whether the node's data is current. */
export function hasCurrentData(board: BoardState, moment: Moment): boolean {
  if (moment.connectedSinceMs === undefined) return false;
  const boardStatus = boardStatusOf(board, moment);
  return boardStatus === "ready" || boardStatus === "degraded" || boardStatus === "not ready";
}

/**
 * The time of the node's last message, in milliseconds. For retained messages this is the node's own clock, which may be
 * wrong. Undefined without any message.
 */
export function lastMessageAtMs({ lastMessageMs, metrics }: BoardState): number | undefined {
  return lastMessageMs ?? (metrics === undefined ? undefined : Date.parse(metrics.measured));
}
