/** Watches the free space on this voter's disk. While it is short, the voter refuses writes and does not lead. */
import type { Logger } from "#lib/logger.ts";
import { type Raft, votersOf } from "#raft/raft.ts";
import { transferLeadership } from "#raft/transfer.ts";
import type { Disk } from "./log/disk.ts";
import { DiskFullError, NoLeaderError } from "./ports.ts";

/** The reserve must be exceeded by this factor before the disk counts as usable again, so that the state does not flap. */
const recoveryFactor = 1.25;

/** Whether the disk has more free space than the reserve. */
export class DiskSpace {
  readonly #disk: Pick<Disk, "freeBytes">;
  readonly #reserveBytes: number;
  #isShort = false;
  #refreshing: Promise<void> | undefined;

  /** With less than `reserveBytes` free, the voter refuses all writes that it can. */
  constructor(disk: Pick<Disk, "freeBytes">, reserveBytes: number) {
    this.#disk = disk;
    this.#reserveBytes = reserveBytes;
  }

  get isShort(): boolean {
    return this.#isShort;
  }

  /** Asks the file system for its free bytes. Resolves to whether `isShort` has changed. */
  async refresh(): Promise<boolean> {
    const before = this.#isShort;
    this.#refreshing ??= this.#refresh().finally(() => {
      this.#refreshing = undefined;
    });
    await this.#refreshing;
    return this.#isShort !== before;
  }

  async #refresh(): Promise<void> {
    const freeBytes = await this.#disk.freeBytes();
    this.#isShort = freeBytes < this.#reserveBytes * (this.#isShort ? recoveryFactor : 1);
  }
}

/** The minimum ticks between handovers, so that leadership does not keep moving when every disk is full. */
const handoverEveryTicks = 3_000;

/** Refuses writes while free space is short, and hands leadership to another voter. */
export class DiskPressure {
  readonly #diskSpace: DiskSpace;
  readonly #raft: Raft;
  readonly #logger: Logger;
  readonly #checkTicks: number;
  #tick = 0;
  #handedOverAtTick = -handoverEveryTicks;
  #writtenAtCheck = 0;

  constructor(diskSpace: DiskSpace, raft: Raft, checkTicks: number, logger: Logger) {
    this.#diskSpace = diskSpace;
    this.#raft = raft;
    this.#checkTicks = checkTicks;
    this.#logger = logger;
  }

  /** The error for a write that this voter cannot accept. A follower's writes go to the leader's disk, so they pass. */
  findWriteError(isStalled: boolean): DiskFullError | undefined {
    const takesPart = isStalled || this.#raft.role === "leader";
    return this.#diskSpace.isShort && takesPart ? new DiskFullError() : undefined;
  }

  /** Replaces `NoLeaderError` with `DiskFullError` if the full disk is the real cause. */
  explainError(error: unknown): unknown {
    return this.#diskSpace.isShort && error instanceof NoLeaderError ? new DiskFullError({ cause: error }) : error;
  }

  /** Checks the free space when due, and hands leadership over if it is low. `bytesWritten` is the log's total. */
  tick(bytesWritten: number): void {
    this.#tick += 1;
    if (this.#diskSpace.isShort) this.#handOverLeadership();
    const isDue =
      this.#tick % this.#checkTicks === 0 && (this.#diskSpace.isShort || bytesWritten !== this.#writtenAtCheck);
    if (!isDue) return;
    this.#writtenAtCheck = bytesWritten;
    this.#diskSpace.refresh().then(
      (hasChanged) => hasChanged && this.#logChange(),
      // Not fatal here: if the disk is broken, the next write to it fails.
      (error: unknown) => this.#logger.warn("cannot read the disk's free space", { error }),
    );
  }

  /** The number of ticks until the free space is checked; infinite while nothing is written. */
  ticksToCheck(bytesWritten: number): number {
    if (this.#diskSpace.isShort) return 1;
    return bytesWritten === this.#writtenAtCheck
      ? Number.POSITIVE_INFINITY
      : this.#checkTicks - (this.#tick % this.#checkTicks);
  }

  #logChange(): void {
    if (this.#diskSpace.isShort) {
      this.#logger.error(
        "the disk is full: this voter refuses writes until there is space; free some, for example by removing images",
      );
    } else this.#logger.info("the disk has free space again: this voter accepts writes");
  }

  #handOverLeadership(): void {
    const raft = this.#raft;
    if (raft.role !== "leader" || this.#tick - this.#handedOverAtTick < handoverEveryTicks) return;
    const successor = bestSuccessor(raft);
    if (successor === undefined) return;
    this.#handedOverAtTick = this.#tick;
    transferLeadership(raft, successor);
  }
}

/** Picks the next leader: the active voter with the most log entries. */
function bestSuccessor(raft: Raft): string | undefined {
  const matchOf = (id: string) => raft.progress.get(id)?.matchIndex ?? 0;
  return votersOf(raft)
    .filter((id) => id !== raft.id && raft.progress.get(id)?.recentlyActive)
    .sort((a, b) => matchOf(b) - matchOf(a))[0];
}
