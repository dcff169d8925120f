/** What a board can replace, its program or its system, as the part `upgrade` sees it. */

import type { ReleaseFile } from "../contract/release-list.ts";
import type { DataPath } from "./data-paths.ts";

/** All of it is read from the disk, so it is the same after a restart or a power cut. */
export interface Installed {
  readonly running: string;
  /** What the board can go back to without a download. */
  readonly previous?: string;
  /** Complete in the other slot, and not yet started. */
  readonly staged?: string;
  /** `running` has not been confirmed. If nothing confirms it in time, `previous` runs again. */
  readonly trial?: {
    readonly note: string;
    /** Since the program's start or the system's boot, and when the board returns by itself. */
    readonly time?: { readonly elapsedMs: number; readonly limitMs: number };
  };
  /** The last trial failed. Stays until the next `start`. */
  readonly returned?: { readonly from: string; readonly cause: string; readonly note: string };
}

/** Two slots, one of which runs. Every method is safe against a power cut at any moment, and may be repeated. */
export interface Slots {
  read(): Promise<Installed>;
  /** Bytes that `stage` needs for this file, and bytes that there are. */
  space(file: ReleaseFile): Promise<{ readonly needed: number; readonly free: number }>;
  /** Why a new version would not see the data at one of these paths, with the remedy. A new program sees all. */
  obstacle?(paths: readonly DataPath[]): Promise<string | undefined>;
  /** Fills the other slot from `path`. The caller has checked the signature of `file`; this checks the bytes against it. */
  stage(version: string, file: ReleaseFile, path: string, signal: AbortSignal): Promise<void>;
  /** Begins the trial of the staged or the previous version, and restarts the program or the board. `note` is the caller's. */
  start(version: string, note: string): Promise<void>;
  confirm(): Promise<void>;
  /** Ends the trial, and restarts with the previous version. */
  giveUp(cause: string): Promise<void>;
}

/** `unavailable` has cause and remedy, such as "runs from a checkout" or "the card has one slot". */
export type FoundSlots = { readonly slots: Slots; readonly compatible?: string } | { readonly unavailable: string };
