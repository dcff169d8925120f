/** Carries out Raft's decisions: persists, then sends, then applies. Makes checkpoints and cuts the log behind them. */
import { assert } from "#lib/assert.ts";
import type { Clock } from "#lib/clock.ts";
import { type Logger, silentLogger } from "#lib/logger.ts";
import { suspectLeader } from "#raft/election.ts";
import type { EntryPosition, Message, Snapshot } from "#raft/message.ts";
import { peersOf, type Raft } from "#raft/raft.ts";
import {
  markPersisted,
  type Ready,
  takeCommitted,
  takeReads,
  takeReady,
  takeSnapshotRequests,
  takeUrgent,
} from "#raft/ready.ts";
import { broadcastCommit, sendSnapshot } from "#raft/replication.ts";
import { step } from "#raft/step.ts";
import { tick, ticksToEffect } from "#raft/tick.ts";
import type { Applied, Applier } from "./applier.ts";
import type { DiskSpace } from "./disk-space.ts";
import { encodeMessage } from "./encoding/message-codec.ts";
import { EntryWindow } from "./entry-window.ts";
import type { SegmentLog } from "./log/segment-log.ts";
import { persistReady } from "./persist-ready.ts";
import { DiskFullError, type VoterId, type VoterTransport } from "./ports.ts";
import type { ReplicationTuning } from "./tuning.ts";

export interface DriverEvents {
  /** Called before Raft's decisions are carried out, so that the handler can propose entries and request reads. */
  beforePump(): void;
  applied(applied: Applied): void;
  /** Called when a snapshot has replaced the state and the log up to `position`. */
  snapshotInstalled(position: EntryPosition): void;
  /** Called when Raft confirms the read `id`, which may be served once `index` is applied. */
  readable(id: string, index: number): void;
  afterPump(): void;
  /** Called when the voter cannot continue; the process must then exit. */
  failed(error: unknown): void;
}

export interface DriverCounts {
  snapshotsSent: number;
  snapshotsInstalled: number;
  checkpoints: number;
  /** Size of the last snapshot sent and of the last one installed, or 0. */
  snapshotSentBytes: number;
  snapshotInstalledBytes: number;
}

export class RaftDriver {
  readonly raft: Raft;
  readonly counts: DriverCounts = {
    snapshotsSent: 0,
    snapshotsInstalled: 0,
    checkpoints: 0,
    snapshotSentBytes: 0,
    snapshotInstalledBytes: 0,
  };
  readonly #log: SegmentLog;
  readonly #applier: Applier;
  readonly #diskSpace: DiskSpace;
  readonly #transport: VoterTransport;
  readonly #clock: Clock;
  readonly #context: string | undefined;
  readonly #tuning: ReplicationTuning;
  readonly #events: DriverEvents;
  readonly #logger: Logger;
  readonly #window: EntryWindow;
  /** The last entry of the log on disk. */
  #diskEnd: EntryPosition;
  #bytesAtCheckpoint = 0;
  /** The commit index that was last sent to the followers, or is about to be. */
  #broadcastIndex = 0;
  #isScheduled = false;
  #isStopped = false;
  #hasFailed = false;
  #ticksSinceWrite = 0;
  #writing: Promise<void> | undefined;
  /** The write that waits for disk space. */
  #stalled: Ready | undefined;
  #checkpointing: Promise<void> | undefined;

  constructor(
    raft: Raft,
    options: {
      readonly log: SegmentLog;
      readonly diskSpace: DiskSpace;
      readonly applier: Applier;
      readonly transport: VoterTransport;
      readonly clock: Clock;
      readonly context: string | undefined;
    },
    diskEnd: EntryPosition,
    tuning: ReplicationTuning,
    events: DriverEvents,
    logger: Logger = silentLogger,
  ) {
    this.raft = raft;
    this.#log = options.log;
    this.#diskSpace = options.diskSpace;
    this.#applier = options.applier;
    this.#transport = options.transport;
    this.#clock = options.clock;
    this.#context = options.context;
    this.#diskEnd = diskEnd;
    this.#tuning = tuning;
    this.#events = events;
    this.#logger = logger;
    this.#window = new EntryWindow(raft, tuning);
  }

  /** Whether this voter waits for disk space, and so can neither vote nor acknowledge. */
  get isStalled(): boolean {
    return this.#stalled !== undefined;
  }

  /** The number of ticks until the next one that may have an effect, if nothing else happens first. */
  get ticksToEffect(): number {
    if (this.isStalled) return 1;
    const { markAfterTicks, restAfterTicks, restOverlaySize } = this.#tuning;
    const quietTicks = Math.min(
      this.#log.isMarked ? Number.POSITIVE_INFINITY : markAfterTicks,
      this.#applier.machine.overlaySize < restOverlaySize ? Number.POSITIVE_INFINITY : restAfterTicks,
    );
    return Math.min(ticksToEffect(this.raft), Math.max(1, quietTicks - this.#ticksSinceWrite));
  }

  receive(message: Message): void {
    // Drop the message as if the network had lost it, because a stalled voter cannot answer.
    if (this.isStalled) return;
    this.#runOrFail(() => step(this.raft, message));
    this.schedulePendingWork();
  }

  /** Tells Raft that the process of voter `id` seems to have ended, so that an election can start sooner. */
  suspectVoter(id: VoterId): void {
    this.#runOrFail(() => suspectLeader(this.raft, id));
  }

  tick(): void {
    this.#ticksSinceWrite += 1;
    if (this.#stalled !== undefined && this.#ticksSinceWrite >= this.#tuning.diskCheckTicks) this.#write(this.#stalled);
    // A stalled leader keeps ticking, so that it steps down. A stalled follower must not campaign.
    if (!this.isStalled || this.raft.role === "leader") this.#runOrFail(() => tick(this.raft));
    this.#markIfQuiet();
    this.#applier.machine.packHistory();
    this.schedulePendingWork();
  }

  /** Schedules Raft's pending work in one microtask, so that all proposals until then are grouped. */
  schedulePendingWork(): void {
    if (this.#isScheduled || this.#isStopped) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.#runOrFail(() => this.#runPendingWork());
    });
  }

  /** Stops this voter as if its disk had failed. */
  halt(error: unknown): void {
    this.#fail(error);
  }

  /** Waits for writes in progress, then makes a last checkpoint if entries were applied since the previous one. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#writing;
    await this.#checkpointing;
    // After a failure the content of the disk is unknown until the next start, and a full disk accepts no writes.
    if (this.#hasFailed || this.#diskSpace.isShort) return;
    if (this.raft.pendingSnapshot === undefined) await this.#checkpoint();
    await this.#log.writeDurableMark();
  }

  #runOrFail(action: () => void): void {
    if (this.#isStopped) return;
    try {
      action();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#events.failed(error);
  }

  #runPendingWork(): void {
    this.#events.beforePump();
    this.#sendAll(takeUrgent(this.raft));
    // Start the disk write first, so that it runs while this thread applies the committed entries.
    this.#persist();
    this.#applyCommitted();
    for (const { id, index } of takeReads(this.raft)) this.#events.readable(id, index);
    this.#sendSnapshots();
    this.#broadcastCommitSoon();
    this.#checkpointIfDue();
    this.#events.afterPump();
  }

  #sendAll(messages: readonly Message[]): void {
    if (messages.length === 0) return;
    const context = this.#context ?? peersOf(this.raft).find((peer) => peer.id === this.raft.id)?.context ?? "";
    for (const message of messages) {
      this.#transport.send(message.to as VoterId, "raft", encodeMessage(message, context));
    }
  }

  #persist(): void {
    const ready = takeReady(this.raft);
    if (ready === undefined) return;
    if (!ready.mustPersist) {
      this.#finishWrite(ready);
      return;
    }
    this.#write(ready);
  }

  #write(ready: Ready): void {
    this.#ticksSinceWrite = 0;
    this.#stalled = undefined;
    this.#writing = persistReady(this.#log, this.#applier, ready, this.#diskEnd).then(
      () => {
        this.#writing = undefined;
        this.#runOrFail(() => this.#finishWrite(ready));
      },
      (error: unknown) => {
        this.#writing = undefined;
        if (error instanceof DiskFullError) this.#stalled = ready;
        else this.#fail(error);
      },
    );
  }

  /** Runs after a write is on disk: sends the messages that waited for it, and reports it to Raft. */
  #finishWrite(ready: Ready): void {
    this.#diskEnd = ready.entries.at(-1) ?? ready.snapshot ?? this.#diskEnd;
    this.#sendAll(ready.messages);
    markPersisted(this.raft, ready);
    if (ready.snapshot !== undefined) this.#noteInstalled(ready.snapshot);
    this.schedulePendingWork();
  }

  #noteInstalled(snapshot: Snapshot): void {
    assert(this.#applier.position.index === snapshot.index, "the state is at the snapshot's index");
    this.counts.snapshotsInstalled += 1;
    this.counts.snapshotInstalledBytes = snapshot.data.byteLength;
    this.#window.noteReset();
    this.#logger.info("installed a snapshot", { index: snapshot.index, term: snapshot.term });
    this.#events.snapshotInstalled({ index: snapshot.index, term: snapshot.term });
  }

  /** Sends the commit index after a zero delay, so that entries proposed in the meantime can carry it instead. */
  #broadcastCommitSoon(): void {
    const { role, commitIndex } = this.raft;
    if (role !== "leader" || commitIndex === this.#broadcastIndex) return;
    this.#broadcastIndex = commitIndex;
    if (peersOf(this.raft).every(({ id }) => id === this.raft.id)) return;
    this.#clock.after(0, () => {
      this.#runOrFail(() => broadcastCommit(this.raft));
      this.schedulePendingWork();
    });
  }

  #applyCommitted(): void {
    const entries = takeCommitted(this.raft);
    if (entries.length === 0) return;
    for (const entry of entries) this.#events.applied(this.#applier.apply(entry));
    this.#window.noteApplied(entries);
    this.#window.trim(this.raft);
  }

  #sendSnapshots(): void {
    const peers = takeSnapshotRequests(this.raft);
    if (peers.length === 0) return;
    this.#applier.dump().then(
      (snapshot) => {
        for (const peer of peers) {
          this.counts.snapshotsSent += 1;
          this.counts.snapshotSentBytes = snapshot.data.byteLength;
          this.#runOrFail(() => sendSnapshot(this.raft, peer, snapshot));
        }
        this.schedulePendingWork();
      },
      // Raft will request the snapshot again later.
      (error: unknown) => this.#logger.warn("cannot make a snapshot, will retry", { error }),
    );
  }

  #markIfQuiet(): void {
    if (this.#ticksSinceWrite < this.#tuning.markAfterTicks || this.#isStopped || this.#log.isMarked) return;
    if (this.#diskSpace.isShort) return;
    this.#log.writeDurableMark().catch((error: unknown) => {
      if (!(error instanceof DiskFullError)) this.#fail(error);
    });
  }

  #checkpointIfDue(): void {
    const entries = this.raft.appliedIndex - this.#applier.durableIndex;
    const bytes = this.#log.plainBytesWritten - this.#bytesAtCheckpoint;
    const { checkpointEntries, checkpointBytes, checkpointOverlaySize, restAfterTicks, restOverlaySize } = this.#tuning;
    const overlaySizeMax = this.#ticksSinceWrite < restAfterTicks ? checkpointOverlaySize : restOverlaySize;
    const isLarge = bytes >= checkpointBytes || this.#applier.machine.overlaySize >= overlaySizeMax;
    const isDue = entries >= checkpointEntries || (isLarge && entries > 0);
    // LevelDB accepts no writes after one has found the disk full, so no checkpoint is tried on a full disk.
    if (
      !isDue ||
      this.#diskSpace.isShort ||
      this.#checkpointing !== undefined ||
      this.raft.pendingSnapshot !== undefined
    )
      return;
    this.#checkpointing = this.#checkpoint().then(
      () => {
        this.#checkpointing = undefined;
      },
      (error: unknown) => this.#fail(error),
    );
  }

  /** Writes a checkpoint, then removes old log segments, but only entries that the checkpoint contains. */
  async #checkpoint(): Promise<void> {
    if (this.#applier.position.index === this.#applier.durableIndex) return;
    this.#bytesAtCheckpoint = this.#log.plainBytesWritten;
    await this.#applier.checkpoint();
    this.counts.checkpoints += 1;
    const { durableIndex } = this.#applier;
    // A restart loads all entries that the log retains, so remove those that were already dropped from memory.
    const { index } = this.raft.log.base;
    await this.#log.removeThrough(Math.max(durableIndex - this.#tuning.retainedEntries, Math.min(durableIndex, index)));
  }
}
