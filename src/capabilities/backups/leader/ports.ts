/** What the leader's work for backups needs of its voter. */
import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import type { TimeZones } from "../../../api/rules/cron-job/time-zone.ts";
import type { ApiClient } from "../../../client/api-client.ts";
import type { BoardStreams } from "../../../protocol/board-stream.ts";
import type { FormerBoard } from "../../volumes/contract/copy-plan.ts";
import type { BackupOwner } from "../contract/backup-catalogue.ts";

export interface JobPorts {
  readonly boards: BoardStreams;
  /** This voter's own board. */
  readonly node: string;
}

export interface RestorePorts extends JobPorts {
  /** Gives data that a board has put aside a claim, as copies do. Resolves with its place, for messages. */
  readonly keepAside: (
    client: ApiClient,
    of: PersistentVolume,
    former: FormerBoard,
    signal: AbortSignal,
  ) => Promise<string>;
}

export interface BackupPorts extends RestorePorts, Omit<BackupOwner, "schedule"> {
  /** The time that schedules go by; undefined while it may be wrong. */
  readonly timeMs: () => number | undefined;
  readonly timeZones: TimeZones;
  /** The content of the two files of `bramble snapshot save`. */
  readonly takeState: () => Promise<{ readonly parts: readonly Uint8Array[]; readonly keys: string | undefined }>;
}
