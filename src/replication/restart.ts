/** Joins the log and the state at a start, and refuses if they do not fit together. */
import type { Peer, PeerId } from "#raft/message.ts";
import type { RestoredState } from "#raft/raft.ts";
import type { Applier } from "./applier.ts";
import type { ReplayedLog } from "./log/replayed-log.ts";
import type { SegmentLog } from "./log/segment-log.ts";
import { DamagedVoterError } from "./ports.ts";

/** The term of a new fleet's first entry. */
const firstTerm = 1;

/**
 * Restores Raft's state from the log and the store. `founders` are the first members of a new fleet, used only if there
 * is no log. Throws `DamagedVoterError` if the log and the store do not match.
 */
export async function restoreRaftState(
  log: SegmentLog,
  replayed: ReplayedLog,
  applier: Applier,
  founders: readonly Peer[] | undefined,
): Promise<RestoredState> {
  if (replayed.recordCount === 0) {
    if (applier.position.index > 0) throw logStateMismatchError("its log is missing");
    if (founders !== undefined) await writeFirstEntry(log, replayed, founders);
  }
  await resolveOpenSnapshot(log, replayed, applier);
  const { index, term } = applier.position;
  if (index < replayed.base.index) throw logStateMismatchError("its state is older than its log");
  if (index > replayed.last.index) throw logStateMismatchError("its log ends before its state");
  const logTerm = index === replayed.base.index ? replayed.base.term : termAtIndex(replayed, index);
  if (logTerm !== term) throw logStateMismatchError("its log and its state belong to different fleets");
  const { hardState, base, entries } = replayed;
  return { hardState, base, entries, appliedIndex: index, peers: applier.peers };
}

/** Writes a new fleet's first entry. All founding voters write the same one, so it needs no election. */
async function writeFirstEntry(log: SegmentLog, replayed: ReplayedLog, founders: readonly Peer[]): Promise<void> {
  const record = {
    hardState: { term: firstTerm, vote: undefined as PeerId | undefined },
    change: {
      type: "entries",
      previous: { index: 0, term: 0 },
      entries: [{ index: 1, term: firstTerm, type: "configuration", peers: founders }],
    },
  } as const;
  await log.append(record);
  replayed.add(record);
}

/** Repairs the log after a crash during a snapshot installation; the state shows whether that had finished. */
async function resolveOpenSnapshot(log: SegmentLog, replayed: ReplayedLog, applier: Applier): Promise<void> {
  const position = replayed.openSnapshot;
  if (position === undefined) return;
  const { hardState } = replayed;
  if (applier.position.index >= position.index) {
    await log.restartAt(position, hardState);
    replayed.add({ hardState, change: { type: "snapshotInstalled", position } });
  } else {
    const record = { hardState, change: { type: "entries", previous: replayed.last, entries: [] } } as const;
    await log.append(record);
    replayed.add(record);
  }
}

function termAtIndex(replayed: ReplayedLog, index: number): number | undefined {
  return replayed.entries[index - replayed.base.index - 1]?.term;
}

function logStateMismatchError(what: string): DamagedVoterError {
  return new DamagedVoterError(`this voter's log and state do not match: ${what}`);
}
