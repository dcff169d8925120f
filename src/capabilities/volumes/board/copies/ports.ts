/** What a board's work with copies gets from the rest of the board. */
import { z } from "zod";
import type { Clock } from "../../../../lib/clock.ts";
import type { Logger } from "../../../../lib/logger.ts";
import type { CopyPlan } from "../../contract/copy-plan.ts";
import type { TrashReason } from "../../contract/volume-report.ts";
import type { CopyLink, VolumeCopier } from "../transfer/ports.ts";

/** A volume of the slice that has a plan. */
export interface PlannedVolume {
  readonly name: string;
  /** Where the volume is, or would be, on this board. */
  readonly directory: string;
  readonly claim: { readonly namespace: string; readonly name: string };
  readonly plan: CopyPlan;
  /** It is being deleted, and its policy does not retain its data. */
  readonly isDeleted: boolean;
  /** The values of `verifyAnnotation` and `promoteDamagedAnnotation`. */
  readonly verify?: string | undefined;
  readonly promotesDamaged?: string | undefined;
}

/** What the board must remember of a volume across a power cut. It changes with roles, never with a pass. */
export const volumeRecordSchema = z.object({
  directory: z.string(),
  /** There may be files of a copy. `epoch` is that of the last source that has completed it, or 0. */
  copy: z.object({ epoch: z.int() }).optional(),
  /** See `CopyReport`. */
  cleared: z.int().optional(),
  /** The epoch for which the copy becomes the volume, from before the first step of that. */
  taking: z.int().optional(),
});
export type VolumeRecord = Readonly<z.infer<typeof volumeRecordSchema>>;

/** Copies that show one moment: the time of each, by the name of its volume. */
export type Moment = Readonly<Record<string, number>>;
export const momentsSchema = z.array(z.record(z.string(), z.number()));

/** Each change is durable once it resolves. */
export interface CopyFiles {
  /** By the names of the volumes. Undefined for a record that is damaged, or from a later release. */
  readRecords(): Promise<ReadonlyMap<string, VolumeRecord | undefined>>;
  writeRecord(volume: string, record: VolumeRecord | undefined): Promise<void>;
  /** Empty if they cannot be read: no copies then count as one moment, until the next pass. */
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
  /** Connects to a board, which has proven its name. */
  dial(board: string, signal: AbortSignal): Promise<CopyLink>;
  holdStill<T>(claims: readonly PlannedVolume["claim"][], lastPass: () => Promise<T>): Promise<T>;
  /** Records an event on the volume's claim. */
  warn(volume: string, reason: string, message: string): void;
  /** Whether a pod of this board uses the volume. */
  isUsed(volume: string): boolean;
}
