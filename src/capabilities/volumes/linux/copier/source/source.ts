import type { FileHandle } from "node:fs/promises";
import type { Clock } from "#lib/clock.ts";
import type { Channel } from "../../../board/transfer/channel.ts";
import type { MessageWriter } from "../../../board/transfer/frames.ts";
import type { FileCalls } from "../file-calls.ts";
import type { Listed } from "./list-volume.ts";
import type { ListingPages } from "./listing-pages.ts";
import type { SentHashes } from "./sent-hashes.ts";

/** The state that the passes of one copy share. */
export interface Source {
  /** True if any pass of this copy has sent changes. */
  hasSentChanges: boolean;
  readonly root: FileHandle;
  /** Whether the file system updates a flushed file's times with every write. */
  readonly hasReliableTimes: boolean;
  readonly channel: Channel;
  readonly pages: ListingPages;
  readonly hashes: SentHashes;
  readonly calls: FileCalls;
  readonly clock: Clock;
  readonly scratchDirectory: string;
  /** Throws if a volume with this listing must not be copied. */
  readonly check: (listed: Listed) => void;
}

export interface PassOptions {
  readonly writer: MessageWriter;
  readonly signal: AbortSignal;
  /**
   * Set while the pods are paused. The pass then waits neither for the receiver nor for disk writes. So a file without
   * local hashes is sent whole, up to `wholeBytesMax` in total; further such files are skipped.
   */
  readonly paused?: { readonly wholeBytesMax: number };
}
