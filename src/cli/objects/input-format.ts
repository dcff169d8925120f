/** How `apply`, `diff` and `delete` turn the files of `-f` into objects. */
import type { Command } from "commander";
import type { PruneFlags } from "./find-pruned.ts";
import { readManifests } from "./manifests.ts";
import type { PlaceFlags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import type { PlainObject } from "./plain-object.ts";

export interface FileFlags extends PlaceFlags {
  readonly filename: readonly string[];
  readonly recursive: boolean;
}

export interface BatchFlags extends FileFlags, PruneFlags {
  readonly forceConflicts: boolean;
  /** Whether the command changes nothing, as in `diff` or a dry run. */
  readonly isPreview: boolean;
}

/** Objects that are applied and pruned together. */
export interface Batch {
  readonly objects: readonly PlainObject[];
  readonly pruning?: Partial<PruneFlags>;
  /** Runs just before the objects are applied. With `isPreview`, it only prints what it would do. */
  readonly prepare?: (isPreview: boolean) => Promise<void>;
}

export interface InputFormat {
  /** Describes the accepted files, for help texts. */
  readonly files: string;
  addOptions(command: Command): Command;
  batches(session: ObjectSession, flags: BatchFlags): Promise<readonly Batch[]>;
  toDelete(flags: FileFlags): Promise<{ readonly objects: readonly PlainObject[]; readonly ignoreNotFound?: boolean }>;
}

export const manifestFormat: InputFormat = {
  files: "manifests",
  addOptions: (command) => command,
  batches: async (_, { filename, recursive }) => [{ objects: readManifests(filename, recursive) }],
  toDelete: async ({ filename, recursive }) => ({ objects: readManifests(filename, recursive) }),
};
