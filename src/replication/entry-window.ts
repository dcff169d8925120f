/** Limits how many applied entries stay in memory. Peers that are slightly behind get them without a snapshot. */
import { entryAt, lastIndex } from "#raft/log.ts";
import { type Entry, entryBytes, totalBytes } from "#raft/message.ts";
import { peersOf, type Raft } from "#raft/raft.ts";
import { compactLog } from "#raft/ready.ts";

export interface WindowLimits {
  readonly windowEntriesMax: number;
  readonly windowBytesMax: number;
}

/** A voter without peers keeps entries only for one that joins, which can as well get a snapshot. */
const aloneBytesMax = 1024 * 1024;

export class EntryWindow {
  readonly #limits: WindowLimits;
  /** Size of the applied entries in memory. */
  #bytes: number;

  constructor(raft: Raft, limits: WindowLimits) {
    this.#limits = limits;
    this.#bytes = totalBytes(raft.log.entries.filter((entry) => entry.index <= raft.appliedIndex));
  }

  noteApplied(entries: readonly Entry[]): void {
    this.#bytes += totalBytes(entries);
  }

  noteReset(): void {
    this.#bytes = 0;
  }

  /** When a limit is exceeded, drops the older half of the applied entries at once, so that this is rare. */
  trim(raft: Raft): void {
    const { windowEntriesMax, windowBytesMax: bytesMax } = this.#limits;
    const windowBytesMax = peersOf(raft).length > 1 ? bytesMax : Math.min(bytesMax, aloneBytesMax);
    const { base } = raft.log;
    if (raft.appliedIndex - base.index <= windowEntriesMax && this.#bytes <= windowBytesMax) return;
    let index = Math.max(
      base.index,
      Math.min(raft.appliedIndex, lastIndex(raft.log) - Math.floor(windowEntriesMax / 2)),
    );
    let bytes = this.#bytes;
    for (let dropped = base.index + 1; dropped <= raft.appliedIndex; dropped += 1) {
      if (dropped > index && bytes <= windowBytesMax / 2) break;
      const entry = entryAt(raft.log, dropped);
      if (entry !== undefined) bytes -= entryBytes(entry);
      index = Math.max(index, dropped);
    }
    this.#bytes = bytes;
    compactLog(raft, index);
  }
}
