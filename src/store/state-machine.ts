/**
 * The replicated state machine: applies the log's commands in memory, and saves the result in checkpoints.
 *
 * Readers see an applied command at once. Changes since the last checkpoint are lost when the process ends, and return
 * when the log is replayed from `durableIndex` on. So the log may be cut up to `durableIndex`, and no further.
 */

import { assert, unreachable } from "#lib/assert.ts";
import type { Clock } from "#lib/clock.ts";
import { AppliedReader } from "./applied-reader.ts";
import { AppliedState } from "./applied-state.ts";
import { Checkpoints } from "./checkpoints.ts";
import { decideTxn } from "./decide-txn.ts";
import { removeOtherGenerations, writeGeneration } from "./generations.ts";
import { computeInventory, sameInventory } from "./inventory.ts";
import {
  damagedStateError,
  headerRange,
  parseHeader,
  parseState,
  type StateRecord,
  stateKey,
  stateOperation,
} from "./layout.ts";
import { decodeSnapshot, SnapshotHash, SnapshotRefusedError } from "./snapshot-codec.ts";
import { snapshotFrames } from "./snapshot-frames.ts";
import { type StateBackend, volatileBackend } from "./state-backend.ts";
import type { Command, Revision, StoreReader, Txn, TxnResult } from "./types.ts";
import type { Version } from "./version.ts";
import { VersionIndex } from "./version-index.ts";
import { WatchHub } from "./watch-hub.ts";

export class StateMachine {
  readonly reader: StoreReader;
  readonly #backend: StateBackend;
  readonly #state: AppliedState;
  readonly #checkpoints: Checkpoints;
  readonly #watches: WatchHub;
  readonly #clock: Pick<Clock, "pauseIfBusy">;
  #appliedIndex: number;
  #restoring = false;

  private constructor(
    backend: StateBackend,
    record: StateRecord,
    index: VersionIndex,
    clock: Pick<Clock, "pauseIfBusy"> = {},
  ) {
    this.#clock = clock;
    this.#backend = backend;
    this.#state = new AppliedState(backend, index, record.generation);
    this.#checkpoints = new Checkpoints(backend, this.#state, record);
    this.#watches = new WatchHub(this.#state);
    this.#appliedIndex = record.appliedIndex;
    this.reader = new AppliedReader(this.#state, this.#watches);
  }

  /** Opens the last checkpoint, or an empty state. Throws `TerminalError` if the stored state is damaged. */
  static async open(backend: StateBackend, clock?: Pick<Clock, "pauseIfBusy">): Promise<StateMachine> {
    const record = parseState(await backend.get(stateKey));
    await removeOtherGenerations(backend, record.generation);
    const versions: Version[] = [];
    for await (const entry of backend.scan(headerRange(record.generation))) versions.push(parseHeader(entry));
    if (!sameInventory(computeInventory(versions), record.inventory)) throw damagedStateError("entries are missing");
    const { index, dropped } = VersionIndex.load(versions, record.revision, record.compacted);
    const machine = new StateMachine(backend, record, index, clock);
    machine.#checkpoints.drop(dropped);
    return machine;
  }

  /**
   * A state machine without checkpoints, for data that may be lost with the process. Its history begins after `first`.
   */
  static createInMemory(first: Revision): StateMachine {
    const { index } = VersionIndex.load([], first, first);
    return new StateMachine(volatileBackend, { ...parseState(undefined), revision: first, compacted: first }, index);
  }

  /** The last applied entry. A replay of the log begins after it. */
  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** The last entry in a finished checkpoint. The log may be cut up to it. */
  get durableIndex(): number {
    return this.#checkpoints.durable.appliedIndex;
  }

  /** The caller's metadata (Raft's term and configuration) that was saved with the last checkpoint or restore. */
  get meta(): string | undefined {
    return this.#checkpoints.durable.meta;
  }

  get revision(): Revision {
    return this.#state.index.revision;
  }

  /**
   * A digest of the state and its history; equal on replicas that have applied the same entries. It is updated with
   * every entry, so reading it is cheap. It finds replicas that have diverged, not malicious changes. The first number
   * is the version of the algorithm.
   */
  get digest(): string {
    const { revision, compacted, inventory } = this.#state.index;
    return `1.${revision}.${compacted}.${inventory.versions}.${inventory.checksum.toString(16)}`;
  }

  /** Size of the values that are in memory only, in UTF-16 units. A checkpoint empties it. */
  get overlaySize(): number {
    return this.#checkpoints.overlaySize;
  }

  /**
   * Applies the entry at `index`, proposed in `term`. `command` is undefined for entries without a command and for
   * those that `decodeCommand` rejects; they change nothing. Equal entries give equal results on every replica.
   */
  apply(index: number, term: number, command: Command | undefined): TxnResult {
    assert(index > this.#appliedIndex, "entries are applied in order, once");
    assert(!this.#restoring, "nothing is applied while a snapshot is being restored");
    this.#appliedIndex = index;
    if (command === undefined) return { kind: "committed", revision: this.revision };
    switch (command.type) {
      case "txn":
        return this.#transact(term, command.txn);
      case "compact":
        this.#checkpoints.drop(this.#state.index.compact(command.revision));
        return { kind: "committed", revision: this.revision };
      default:
        return unreachable(command);
    }
  }

  /**
   * Makes everything applied before this call durable, together with `meta`, in one synchronous write. Without `meta`
   * the previous one is kept. Writes nothing if neither the state nor `meta` has changed since the last checkpoint.
   * After one failure every call fails, and the process must end.
   */
  checkpoint(meta?: string): Promise<void> {
    assert(!this.#restoring, "no checkpoint while a snapshot is being restored");
    return this.#checkpoints.write(this.#appliedIndex, meta);
  }

  /**
   * Compresses some of the history in the overlay, in a few milliseconds. Call this by time and not with each entry, so that
   * it does not slow down a burst of writes, which soon ends in a checkpoint anyway.
   */
  packHistory(): void {
    if (!this.#restoring) this.#checkpoints.packReplaced();
  }

  /** A snapshot of the state and its history as of this call. Entries may be applied meanwhile. */
  async dump(): Promise<StateDump> {
    const appliedIndex = this.#appliedIndex;
    const parts: Uint8Array[] = [];
    const digest = await this.#streamSnapshot((frames) => parts.push(frames));
    return { appliedIndex, bytes: Buffer.concat([...parts, digest]) };
  }

  /** SHA-256 in hex over the state as of this call; equal on replicas that have applied the same entries. */
  async computeHash(): Promise<string> {
    return (await this.#streamSnapshot(() => {})).toString("hex");
  }

  /**
   * Replaces the state by a snapshot, durably; a crash leaves either the old state or the new one. Watches continue if
   * the new history reaches back to their revisions. Throws `SnapshotRefusedError`, having changed nothing, if the
   * bytes are damaged or older than the state. After any other error the process must end. Apply nothing until this
   * resolves.
   */
  async restore(bytes: Uint8Array, meta?: string): Promise<void> {
    assert(!this.#restoring, "one snapshot is restored at a time");
    const { contents, versions } = decodeSnapshot(bytes);
    const { appliedIndex, revision, compacted } = contents;
    if (appliedIndex < this.#appliedIndex || revision < this.revision) {
      throw new SnapshotRefusedError(
        `the snapshot is too old: it ends at entry ${appliedIndex}, the state at ${this.#appliedIndex}`,
      );
    }
    const { index } = VersionIndex.load(versions, revision, compacted);
    this.#restoring = true;
    await this.#checkpoints.whenIdle();
    const { durable } = this.#checkpoints;
    await removeOtherGenerations(this.#backend, durable.generation);
    const generation = durable.generation + 1;
    await writeGeneration(this.#backend, generation, versions);
    const position = { generation, appliedIndex, revision, compacted, inventory: computeInventory(versions) };
    const record = { ...durable, ...position, ...(meta !== undefined && { meta }) };
    await this.#backend.write([stateOperation(record)]);
    this.#appliedIndex = appliedIndex;
    this.#state.replace(index, generation);
    this.#checkpoints.rebase(record);
    this.#watches.wakeAll();
    await removeOtherGenerations(this.#backend, generation);
    this.#restoring = false;
  }

  /** Ends all watches, waits for a running checkpoint and closes the backend. Makes no checkpoint. */
  async close(): Promise<void> {
    this.#watches.close();
    try {
      await this.#checkpoints.whenIdle();
    } finally {
      await this.#backend.close();
    }
  }

  #transact(term: number, txn: Txn): TxnResult {
    const { result, versions } = decideTxn(this.#state.index, term, txn);
    for (const version of versions) this.#state.index.add(version);
    this.#checkpoints.add(versions);
    if (versions.length > 0) this.#watches.notifyChanges(versions);
    return result;
  }

  /** Passes the frames of a snapshot as of this call to `take`, and resolves with their digest. */
  async #streamSnapshot(take: (frames: Uint8Array) => void): Promise<Buffer> {
    const release = this.#checkpoints.suspendDeletions();
    try {
      const hash = new SnapshotHash();
      for await (const frames of snapshotFrames(this.#state, this.#appliedIndex)) {
        hash.add(frames);
        take(frames);
        // Values that are still in memory are read without waiting for the disk.
        const pause = this.#clock.pauseIfBusy?.();
        if (pause !== undefined) await pause;
      }
      return hash.digest();
    } finally {
      release();
    }
  }
}

export interface StateDump {
  /** The last entry in the snapshot. */
  readonly appliedIndex: number;
  readonly bytes: Uint8Array;
}
