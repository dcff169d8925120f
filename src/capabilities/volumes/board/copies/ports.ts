/** The ports that the code for copies needs from the rest of the board. */

import { z } from "zod";
import type { Position } from "#api/kinds/data-position.ts";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { CopyPlan } from "../../contract/copy-plan.ts";
import { type SitePromotion, sitePromotionSchema } from "../../contract/copy-plan.ts";
import type { TrashReason } from "../../contract/volume-report.ts";
import type { DataPositions } from "../positions/data-positions.ts";
import type { CopyLink, VolumeCopier } from "../transfer/ports.ts";

/** A volume in this board's desired state, with its copy plan. */
export interface PlannedVolume {
  readonly name: string;
  /** Where the volume is, or would be, on this board. */
  readonly directory: string;
  readonly claim: { readonly namespace: string; readonly name: string };
  readonly plan: CopyPlan;
  /** The furthest position that the fleet has seen. */
  readonly remembered?: Position | undefined;
  /** The volume is being deleted, and its reclaim policy does not retain the data. */
  readonly isDeleted: boolean;
  /** The volume's verification request. `promotesDamaged` names a board that may promote a damaged copy. */
  readonly verify?: string | undefined;
  readonly promotesDamaged?: string | undefined;
  /** On the standby: whether the board that has the volume is seen alive. */
  readonly isHolderSeen?: boolean;
  /** On the standby: the step of its own promotion. `plan` is then derived from the leader's. */
  readonly sitePromotion?: "checking" | "promoting" | "complete";
}

/** The board's stored state for one copied volume. It changes with the board's role, never with a data update. */
export const volumeRecordSchema = z.object({
  directory: z.string(),
  /**
   * Set if files of a copy may exist. `epoch` is that of the last board that completed the copy, or 0. A standby sets
   * `isBehind` when the copy gets stale while that board is alive.
   */
  copy: z.object({ epoch: z.int(), isBehind: z.boolean().optional() }).optional(),
  /** The last epoch (period on one board) whose old data this board has removed from the volume's directory. */
  cleared: z.int().optional(),
  /** The epoch in which this board's copy becomes the volume. It is stored before the promotion begins. */
  taking: z.int().optional(),
  /** Stored before a standby promotes its copy without the leader. The promotion is complete once `copy` is unset. */
  promoted: sitePromotionSchema.optional(),
});
export type VolumeRecord = Readonly<z.infer<typeof volumeRecordSchema>>;

/** Returns the standby's promotion if its copy has become the volume's directory. */
export function getCompletedPromotion(record: VolumeRecord | undefined): SitePromotion | undefined {
  return record?.copy === undefined ? record?.promoted : undefined;
}

/** Copies from the same moment: the time of each copy, by volume name. */
export type Moment = Readonly<Record<string, number>>;
export const momentsSchema = z.array(z.record(z.string(), z.number()));

/** The file operations for copies. Each change is on the disk when its promise resolves. */
export interface CopyFiles {
  /** Returns the records by volume name. A record that is damaged or from a later release is undefined. */
  readRecords(): Promise<ReadonlyMap<string, VolumeRecord | undefined>>;
  writeRecord(volume: string, record: VolumeRecord | undefined): Promise<void>;
  /** Reads which copies are from the same moment. Returns an empty list if the file is unreadable. */
  readMoments(): Promise<readonly Moment[]>;
  writeMoments(moments: readonly Moment[]): Promise<void>;
  /** Rejects if the disk for a volume's directory is missing. */
  requireDisk(directory: string): Promise<void>;
  isThere(path: string): Promise<boolean>;
  rename(from: string, to: string): Promise<void>;
  /** Moves a volume's directory, or a copy, to the board's trash. Does nothing if it is gone. */
  giveUp(path: string, reason: TrashReason): Promise<void>;
}

export interface CopyContext {
  readonly node: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly copier: VolumeCopier;
  readonly files: CopyFiles;
  readonly positions: DataPositions;
  /** Connects to a board, and authenticates it. */
  dial(board: string, signal: AbortSignal): Promise<CopyLink>;
  whilePaused<T>(claims: readonly PlannedVolume["claim"][], lastPass: () => Promise<T>): Promise<T>;
  /** Records an event on the volume's claim. */
  warn(volume: string, reason: string, message: string): void;
  /** Whether a pod of this board uses the volume. */
  isUsed(volume: string): boolean;
}
