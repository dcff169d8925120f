/**
 * Reports to the leader which boards are connected to this voter: at every change and at regular intervals, because a
 * voter that stops reporting counts as dead.
 */
import { z } from "zod";
import type { Clock } from "#lib/clock.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { BoardLinks } from "#protocol/board-link.ts";
import { timing, type VoterReport } from "./plan.ts";

/** Sends reports between voters, without guaranteed delivery. A leader receives its own reports, too. */
export interface PresenceChannel {
  /** Sends to the current leader. The message is lost if there is none. */
  sendToLeader(payload: Uint8Array): void;
  /**
   * The ids of the other voters, and the number of unanswered TCP retransmissions in a row to each. The leader sends to
   * them all the time. Undefined if these numbers are unavailable.
   */
  readonly others?:
    | {
        readonly ids: () => readonly string[];
        readonly repeats: (voters: readonly string[]) => Promise<ReadonlyMap<string, number>>;
        /** Whether the voter's machine acknowledges a packet on a connection to its process. Never rejects. */
        readonly probe: (voter: string) => Promise<boolean>;
      }
    | undefined;
  /** `from` is the voter's id from its certificate. */
  onMessage(handler: (from: string, payload: Uint8Array) => void): void;
}

const board = z.string().max(253);
const presenceSchema = z.object({
  boards: z.array(board).max(100_000),
  /** How long each unresponsive board has not answered. Absent if there is none. */
  silentForMs: z.record(board, z.number().nonnegative()).optional(),
});

/** A board's silence is reported only up to this length. By then, earlier reports show it as disconnected. */
const silentForMsMax = 10_000;

function encodePresence({ connected, silentSinceMs }: BoardLinks, nowMs: number): Uint8Array {
  const silentForMs = Array.from(silentSinceMs ?? [], ([node, sinceMs]): [string, number] => [
    node,
    Math.round(nowMs - sinceMs),
  ]).filter(([, ms]) => ms < silentForMsMax);
  const word = {
    boards: Array.from(connected),
    ...(silentForMs.length > 0 && { silentForMs: Object.fromEntries(silentForMs) }),
  };
  return new TextEncoder().encode(JSON.stringify(word));
}

/** Parses a report. Undefined if the message is invalid. */
export function decodePresence(payload: Uint8Array): VoterReport | undefined {
  const report = jsonAs(presenceSchema, payload);
  return report && { boards: new Set(report.boards), silentForMs: new Map(Object.entries(report.silentForMs ?? {})) };
}

/** Delay that collects changes: after a voter's death a hundred boards connect at once. */
const gatherMs = 100;

/** Reports this voter's connected boards to the leader until the signal aborts. Writes nothing to disk. */
export function reportPresence(links: BoardLinks, channel: PresenceChannel, clock: Clock, signal: AbortSignal): void {
  let cancelNext = () => {};
  let gathering = false;
  const sendIn = (delayMs: number) => {
    cancelNext();
    cancelNext = clock.after(delayMs, () => {
      gathering = false;
      channel.sendToLeader(encodePresence(links, clock.monotonicMs()));
      sendIn(timing.beatMs);
    });
  };
  links.onPresence(() => {
    if (gathering || signal.aborted) return;
    gathering = true;
    sendIn(gatherMs);
  });
  signal.addEventListener("abort", () => cancelNext(), { once: true });
  if (!signal.aborted) sendIn(0);
}
