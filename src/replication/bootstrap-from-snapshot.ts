/** Writes the log and the state of a new fleet's only voter from a snapshot, as if the voter had just installed it. */
import { assert } from "#lib/assert.ts";
import type { Entry } from "#raft/message.ts";
import { raiseRevision } from "#store/snapshot-codec.ts";
import type { StateBackend } from "#store/state-backend.ts";
import { StateMachine } from "#store/state-machine.ts";
import type { Mutation, Revision, StoreReader } from "#store/types.ts";
import { Applier } from "./applier.ts";
import { encodeCheckpointMeta } from "./checkpoint-meta.ts";
import type { Disk } from "./log/disk.ts";
import { SegmentLog } from "./log/segment-log.ts";
import { peerOf } from "./membership.ts";
import type { Member } from "./ports.ts";

/**
 * How far a restore raises the revision: more than a fleet makes after a snapshot (1,000 a second for eleven days).
 * Clients that saw lost revisions must list again, because all earlier ones are compacted.
 */
const lostRevisionsMax = 1_000_000_000;
/** A recovery raises it less, so that a fleet which is restored from an earlier snapshot outranks the recovered one. */
const lostInRecoveryMax = lostRevisionsMax / 10;

export interface BootstrapFromSnapshotOptions {
  /** The disk for the log. It must be empty. */
  readonly disk: Disk;
  /** The backend for the state. It must be empty. */
  readonly stateBackend: StateBackend;
  /** The serialized state to restore, as `StateMachine.dump` returns it. */
  readonly snapshot: Uint8Array;
  /** The entries of the log that follow the snapshot. They are applied, whether or not they were committed. */
  readonly entries?: readonly Entry[];
  /** The snapshot is a surviving voter's own. */
  readonly isRecovery?: boolean;
  /** The term of the last entry, or a later one. */
  readonly term: number;
  readonly member: Omit<Member, "role">;
  /** Returns the changes to make to the restored state. */
  readonly change: (reader: StoreReader) => Promise<readonly Mutation[]>;
}

/** Restores a snapshot, and returns the new revision. Throws `SnapshotRefusedError`, or the errors of `change`. */
export async function bootstrapFromSnapshot(options: BootstrapFromSnapshotOptions): Promise<Revision> {
  const { disk, stateBackend, snapshot, entries = [], term, member, change } = options;
  const machine = await StateMachine.open(stateBackend);
  try {
    const whole = entries.length === 0 ? snapshot : await applyEntries(machine, snapshot, entries);
    await machine.restore(raiseRevision(whole, options.isRecovery ? lostInRecoveryMax : lostRevisionsMax));
    const mutations = await change(machine.reader);
    machine.apply(machine.appliedIndex + 1, term, { type: "compact", revision: machine.revision });
    machine.apply(machine.appliedIndex + 1, term, { type: "txn", txn: { compares: [], mutations } });
    await machine.checkpoint(encodeCheckpointMeta({ term, peers: [peerOf({ ...member, role: "voter" })] }));
    const { log } = await SegmentLog.open(disk);
    await log.restartAt({ index: machine.appliedIndex, term }, { term, vote: undefined });
    await log.close();
    return machine.revision;
  } finally {
    await machine.close();
  }
}

/** Returns the snapshot after `entries`. They compare revisions, so they are applied before the revision is raised. */
async function applyEntries(machine: StateMachine, snapshot: Uint8Array, entries: readonly Entry[]) {
  await machine.restore(snapshot);
  assert(entries[0]?.index === machine.appliedIndex + 1, "the entries follow the snapshot");
  const applier = new Applier(machine);
  for (const entry of entries) applier.apply(entry);
  return (await machine.dump()).bytes;
}
