/** Finds a queue's state and its end after a start. Usually this reads only the newest segment. */
import type { Disk } from "#replication/log/disk.ts";
import { createQueueState, decodeState, lacksRetainedMarks, type QueueState } from "../../board/stored-group.ts";
import { type Group, readSegment, type Segment } from "./read-segment.ts";
import type { SegmentFiles } from "./segment-files.ts";

/** Numbers jump by this much if some may have been used without a record, so that no two messages share one. */
export const numberJump = 1e10;

export interface RecoveredQueue {
  readonly state: QueueState;
  /** The position of the next message. */
  readonly end: number;
  /** Whether the last run ended suddenly while it was allowed to keep messages in memory. */
  readonly mayHaveLostMemory: boolean;
  /** Whether the last run has sent retained messages without leaving marks. */
  readonly lacksRetainedMarks: boolean;
}

export async function recoverQueue(disk: Disk, files: SegmentFiles): Promise<RecoveredQueue> {
  const newest = files.segments.at(-1);
  if (newest === undefined)
    return { state: createQueueState(1), end: 1, mayHaveLostMemory: false, lacksRetainedMarks: false };
  const { groups, written, tail, damagedEnd } = await readSegment(disk, newest);
  const last = groups.at(-1) ?? (await findLastGroup(disk, files.segments.slice(0, -1)));
  const state = last === undefined ? createQueueState(files.segments[0]?.first ?? 1) : decodeState(last.bytes);
  let end = Math.max(newest.first, last?.end ?? 0);
  // The damaged positions stay in the backlog, where the reader counts them. Without a readable header, one is assumed.
  if (tail === "damaged") end = damagedEnd >= end ? damagedEnd : end + 1;
  const mayHaveLostMemory = state.usesMemory;
  if (tail === "damaged" || mayHaveLostMemory) state.numberOffset += numberJump;
  state.usesMemory = false;
  // If this fails, as on a read-only disk, the backlog can still be sent. The next write reports the fault.
  if (tail === "clean") await files.continueAfter(written).catch(() => {});
  return {
    state,
    end,
    mayHaveLostMemory,
    lacksRetainedMarks: last !== undefined && lacksRetainedMarks(last.bytes),
  };
}

async function findLastGroup(disk: Disk, segments: readonly Segment[]): Promise<Group | undefined> {
  for (const segment of segments.toReversed()) {
    const last = (await readSegment(disk, segment)).groups.at(-1);
    if (last !== undefined) return last;
  }
  return undefined;
}
