/** The options and actions of commands that take Compose files. */

import type { Command } from "commander";
import type { AgeKeys } from "#api-machinery/sops/data-key.ts";
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import type { ApplyStep } from "#cli/objects/input-format.ts";
import type { PlaceFlags } from "#cli/objects/object-options.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { nameParser } from "#cli/option-values.ts";

export interface ComposeFlags extends PlaceFlags {
  readonly projectName?: string;
  readonly profile?: readonly string[];
  readonly envFile?: readonly string[];
  readonly board?: string;
}

export function addComposeOptions(command: Command): Command {
  const repeated = (text: string, earlier: readonly string[] = []) => [...earlier, text];
  return command
    .option("-p, --project-name <name>", "Compose: the project's name; by default the file's, or its folder's")
    .option("--profile <name>", "Compose: also the services of this profile; may be repeated", repeated)
    .option("--env-file <file>", "Compose: read variables from this file instead of .env; may be repeated", repeated)
    .option(
      "--board <board>",
      "Compose: the board that has the file's absolute paths and devices",
      nameParser("--board"),
    );
}

export interface ComposeActions {
  /** Reads the keys for files that SOPS has encrypted. */
  readAgeKeys(): Promise<AgeKeys>;
  /** Runs `docker build` or `podman build` with these arguments, and `input` on its standard input. */
  buildImage(args: readonly string[], input: string | undefined, signal: AbortSignal): Promise<void>;
  /** Describes the git commit of a folder; undefined if it has none. */
  describeCommit(folder: string): Promise<string | undefined>;
  /** Offers to store the logins that the project's images need. */
  readonly offerLogins: ApplyStep;
  /** Loads an image of this machine's engine into the fleet. */
  loadBuiltImage(session: ObjectSession, files: AdministratorFiles, image: string, signal: AbortSignal): Promise<void>;
  /** Warns if something else applies these objects, and so will take a change of them back. */
  warnOfSource(session: ObjectSession, changed: readonly PlainObject[]): Promise<void>;
}
