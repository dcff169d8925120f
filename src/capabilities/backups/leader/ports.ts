/** The ports that the backup controllers need from their voter. */

import type { Secret } from "#api/kinds/secret.ts";
import type { ObjectCache } from "#client/object-cache.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { BackupOwner } from "../contract/backup-catalogue.ts";
import type { BackupError } from "../contract/backup-jobs.ts";
import type { BackupSchedule } from "../contract/backup-schedule.ts";
import type { JobInput } from "./board-job.ts";

export interface JobPorts {
  readonly boards: BoardStreams;
  /** This voter's own board. */
  readonly node: string;
}

export interface BackupPorts extends JobPorts, Omit<BackupOwner, "schedule"> {
  /** The ID of the fleet's present CA, unless that is its first one. */
  readonly rekey?: string | undefined;
  /** The time for schedules; undefined while the clock may be wrong. */
  readonly timeMs: () => number | undefined;
  /** Takes a snapshot of the fleet's state and keys, as `bramble snapshot save` does. */
  readonly takeState: () => Promise<{ readonly parts: JobInput; readonly keys: string | undefined }>;
}

export type ClaimRestorePorts = JobPorts & Pick<BackupOwner, "authority">;

/** Returns why the schedule's repository must not get the fleet's state; undefined if it may. */
export type FindExposure = (schedule: BackupSchedule, secrets: ObjectCache<Secret>) => BackupError | undefined;
