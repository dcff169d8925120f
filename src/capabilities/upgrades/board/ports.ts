/** The port through which the `upgrade` part replaces a board's program or system. */

import type { ReleaseFile } from "../contract/release-list.ts";
import type { DataPath } from "./data-paths.ts";

/** The installed versions. Read from disk, so they are the same after a restart or a power cut. */
export interface Installed {
  readonly running: string;
  /** The version that the board can roll back to without a download. */
  readonly previous?: string;
  /** The version that is fully installed in the inactive slot, but has not been started yet. */
  readonly staged?: string;
  /** Set while the running version is on trial. If it is not confirmed in time, `previous` runs again. */
  readonly trial?: {
    readonly note: string;
    /** Time since the program started or the system booted, and the limit after which the board rolls back. */
    readonly time?: { readonly elapsedMs: number; readonly limitMs: number };
  };
  /** Describes the rollback after a failed trial or late crashes. Set until the next `start`. */
  readonly returned?: { readonly from: string; readonly cause: string; readonly note: string };
}

/** Storage for two versions, one of which is running. Every method is idempotent, and safe against a power cut. */
export interface Slots {
  read(): Promise<Installed>;
  /** The bytes that `stage` needs for this file, and the bytes that are free. */
  measureSpace(file: ReleaseFile): Promise<{ readonly needed: number; readonly free: number }>;
  /** Explains why a new system would not see the data at one of these paths, and what to do. Only for system slots. */
  findObstacle?(paths: readonly DataPath[]): Promise<string | undefined>;
  /** Fills the other slot from `path`. The caller has checked the signature of `file`; this checks the bytes against it. */
  stage(version: string, file: ReleaseFile, path: string, signal: AbortSignal): Promise<void>;
  /** Starts a trial of the staged or previous version by a restart or reboot. `note` is stored for the caller. */
  start(version: string, note: string): Promise<void>;
  confirmTrial(): Promise<void>;
  /** Ends the trial, and restarts with the previous version. */
  abortTrial(cause: string): Promise<void>;
  /**
   * Begins to count the restarts of the running, confirmed version. At the third, `previous` runs again, without any
   * help from the running version, and `returned` has `note` or that of the trial. A program's count begins again
   * with each boot. A system's does not, because its kernel may cause the reboots.
   */
  beginWatch(note: string): Promise<void>;
  endWatch(): Promise<void>;
}

/** The board's slots, or why it has none and what to do, such as "runs from a checkout". */
export type FoundSlots = { readonly slots: Slots; readonly compatible?: string } | { readonly unavailable: string };
