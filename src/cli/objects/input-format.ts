/** How `apply`, `diff` and `delete` turn the files of `-f` into objects. */
import type { Command } from "commander";
import { UsageError } from "#lib/errors.ts";
import type { PruneFlags, RetireLeftovers } from "./find-pruned.ts";
import { readManifests } from "./manifests.ts";
import type { PlaceFlags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import type { PlainObject } from "./plain-object.ts";

export interface FileFlags extends PlaceFlags {
  readonly filename: readonly string[];
  readonly recursive: boolean;
  /** The folder of a kustomization, instead of files. */
  readonly kustomize?: string;
}

export interface BatchFlags extends FileFlags, PruneFlags {
  readonly forceConflicts: boolean;
  /** Whether the command changes nothing, as in `diff` or a dry run. */
  readonly isPreview: boolean;
}

export type BeforeObject = (manifest: PlainObject) => Promise<void>;

/** Begins a capability's step for one apply. With `isPreview`, the step changes nothing. */
export type ApplyStep = (session: ObjectSession, isPreview: boolean) => Promise<BeforeObject>;

/** Objects that are applied and pruned together. */
export interface Batch {
  readonly objects: readonly PlainObject[];
  /** Finds the objects to prune after the apply. If it is set, the flags for pruning do not count. */
  readonly findLeftovers?: () => Promise<readonly PlainObject[]>;
  readonly retire?: RetireLeftovers | undefined;
  /** Runs just before the objects are applied. With `isPreview`, it only prints what it would do. */
  readonly prepare?: (isPreview: boolean) => Promise<void>;
  /** Runs before each object, when those before it exist. */
  readonly beforeObject?: BeforeObject | undefined;
  /** Runs after the objects have been applied and pruned, but not in a dry run. */
  readonly finish?: () => Promise<void>;
}

export interface InputFormat {
  /** Describes the accepted files, for help texts. */
  readonly files: string;
  /** For `--prune`, also with manifests that were converted from these files. */
  readonly retire?: RetireLeftovers;
  addOptions(command: Command): Command;
  batches(session: ObjectSession, flags: BatchFlags): Promise<readonly Batch[]>;
  toDelete(
    session: ObjectSession,
    flags: FileFlags,
  ): Promise<{ readonly objects: readonly PlainObject[]; readonly ignoreNotFound?: boolean }>;
}

export const manifestFormat: InputFormat = {
  files: "manifests",
  addOptions: (command) => command,
  batches: async ({ io }, { filename, recursive }) => [
    { objects: readManifests(filename, recursive, (warning) => io.err(`Warning: ${warning}\n`)) },
  ],
  toDelete: async (_, { filename, recursive }) => ({ objects: readManifests(filename, recursive) }),
};

/** Returns the objects of the kustomization in a folder. Throws `UsageError`. */
export type ReadKustomization = (folder: string, warn: (warning: string) => void) => Promise<readonly PlainObject[]>;

/** Adds `-k` to a format. */
export function addKustomizeOption(format: InputFormat, read: ReadKustomization): InputFormat {
  const readAlone = ({ io }: ObjectSession, folder: string, { filename, recursive }: FileFlags) => {
    if (filename.length > 0 || recursive) throw new UsageError("-k cannot be used with -f or -R: give only one");
    return read(folder, (warning) => io.err(`Warning: ${warning}\n`));
  };
  return {
    ...format,
    addOptions: (command) =>
      format.addOptions(command).option("-k, --kustomize <folder>", "the objects of a kustomization, instead of -f"),
    batches: async (session, flags) =>
      flags.kustomize === undefined
        ? format.batches(session, flags)
        : [{ objects: await readAlone(session, flags.kustomize, flags) }],
    toDelete: async (session, flags) =>
      flags.kustomize === undefined
        ? format.toDelete(session, flags)
        : { objects: await readAlone(session, flags.kustomize, flags) },
  };
}
