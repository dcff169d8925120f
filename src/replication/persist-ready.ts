/** Writes Raft's `Ready` to disk, in an order that leaves a consistent voter after a crash between any two writes. */
import type { EntryPosition } from "#raft/message.ts";
import type { Ready } from "#raft/ready.ts";
import type { Applier } from "./applier.ts";
import type { SegmentLog } from "./log/segment-log.ts";

/** Writes a `Ready` durably. `last` is the last entry of the log on disk before this write. */
export async function persistReady(
  log: SegmentLog,
  applier: Applier,
  ready: Ready,
  last: EntryPosition,
): Promise<void> {
  const { hardState, snapshot, previous, entries } = ready;
  if (snapshot !== undefined) {
    const position = { index: snapshot.index, term: snapshot.term };
    await log.append({ hardState, change: { type: "snapshotBegun", previous: last, position } });
    await applier.restore(snapshot);
    await log.restartAt(position, hardState);
    if (entries.length === 0) return;
  }
  await log.append({ hardState, change: { type: "entries", previous, entries } });
}
