import type { FileHandle } from "node:fs/promises";
import type { Clock } from "../../../../../lib/clock.ts";
import type { Channel } from "../../../board/transfer/channel.ts";
import type { MessageWriter } from "../../../board/transfer/frames.ts";
import type { FileCalls } from "../file-calls.ts";
import type { Listed } from "./list-volume.ts";
import type { ListingPages } from "./listing-pages.ts";
import type { SentHashes } from "./sent-hashes.ts";

/** What the passes of one copy share. */
export interface Source {
  /** In any pass of this copy. */
  hasSentChanges: boolean;
  readonly root: FileHandle;
  /** Whether the file system changes a settled file's times with every write. */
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
   * Present while the volume is held still. Such a pass waits neither for the target nor for writes to the disk. So it
   * sends a file whole if only the target has its hashes, up to `wholeBytesMax`, and leaves out further ones.
   */
  readonly held?: { readonly wholeBytesMax: number };
}
