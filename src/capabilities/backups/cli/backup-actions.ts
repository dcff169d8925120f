/** The actions behind `bramble backup` that need no fleet. */

import type { BoardPath } from "#capabilities/volumes/contract/host-paths.ts";
import type { RestoredFleet, RestoreOptions } from "#cli/cli-actions.ts";
import type { Backup, ListedBackups } from "../contract/backup-catalogue.ts";

/** A backup repository, and its credential files. Other credentials come from restic's environment variables. */
export interface RepositoryOptions {
  /** The repository's address, in restic's notation. */
  readonly repository: string;
  readonly passwordFile?: string;
  readonly sshKey?: string;
  readonly knownHosts?: string;
  readonly caFile?: string;
}

export interface BackupRestoreOptions extends RepositoryOptions, Omit<RestoreOptions, "path"> {
  /** The ID of the backup to restore; by default the newest. */
  readonly backup?: string;
  /** Boards that still have their data. */
  readonly keptBoards: readonly string[];
  /** No pod is placed on this board until it is uncordoned. */
  readonly cordon: boolean;
  /** The data directory is that of the systemd service, which the restore may stop and start. */
  readonly usesService: boolean;
}

export interface FleetFromBackup extends RestoredFleet {
  readonly backup: Backup;
  readonly lostBoards: readonly string[];
  /** The claims of lost boards, with the times of their data. The time is undefined if no backup has the claim. */
  readonly claims: readonly {
    readonly claim: string;
    readonly timeMs: number | undefined;
    /** Set for a board's own claim. */
    readonly board?: string | undefined;
  }[];
  /** Claims of lost boards that have a copy on a board that still has its data. */
  readonly copied: readonly string[];
  /** Claims whose volumes were made by hand on a board. */
  readonly byHand: readonly string[];
  /** The paths that backups have of the other lost boards, each with the newest backup up to the chosen one. */
  readonly paths: readonly (BoardPath & { readonly backup: string })[];
  /** The lost board whose labels and folders this board gets. */
  readonly heirOf: string | undefined;
  readonly labels: Readonly<Record<string, string>>;
  /** A warning for each claim and path that gets an older backup than its last one. */
  readonly newerBackups: readonly string[];
  /** True if claims wait for the reports of boards. */
  readonly isSearching: boolean;
  /** True if a later backup shows a rekey. A rekey that no backup has followed cannot be seen. */
  readonly isBeforeRekey: boolean;
  /** Set if a theft was reported after the state was saved. `original` is the backup that first had that state. */
  readonly theft: { readonly original: string | undefined; readonly missingClaims: readonly string[] } | undefined;
}

export interface FolderOutcome extends BoardPath {
  readonly backup: string;
  /** Why the folder is not restored. */
  readonly obstacle?: string;
  /** Where the data is that the folder had before. */
  readonly aside?: string | undefined;
}

export interface CompletedFleetRestore extends FleetFromBackup {
  readonly type: "restored";
  readonly folders: readonly FolderOutcome[];
  /** Where the keys and the state of the replaced fleet are. */
  readonly aside: string | undefined;
  readonly isStarted: boolean;
}

/** With `repeated`, the board had the restored fleet already. */
export type FleetRestoreOutcome = CompletedFleetRestore | { readonly type: "repeated"; readonly fleet: string };

/** The fleet of this board, and what takes its place. */
export interface FleetReplacement {
  readonly fleet: string;
  readonly node: string;
  readonly backup: Backup;
  readonly newName: string;
  readonly folders: readonly BoardPath[];
}

export interface FleetRestoreDialogue {
  progress(line: string): void;
  /** Throws `UsageError` unless the person agrees. */
  confirm(replacement: FleetReplacement): Promise<void>;
}

export interface BackupActions {
  /** Runs restic on this machine, and needs no fleet. */
  listRepository(options: RepositoryOptions, signal: AbortSignal): Promise<ListedBackups>;
  /** Creates the fleet again from a repository, with this board as its only voter. */
  restoreBackup(
    options: BackupRestoreOptions,
    dialogue: FleetRestoreDialogue,
    signal: AbortSignal,
  ): Promise<FleetRestoreOutcome>;
}
