/** Options that several commands for objects have. */
import { type Command, InvalidArgumentError, Option } from "commander";
import type { AdministratorFiles, CliActions, CliContext } from "../cli-actions.ts";
import { createOutputOption } from "../output.ts";
import { addConnectionOptions } from "../shared-options.ts";
import { ObjectSession } from "./object-session.ts";
import { parseWholeNumber } from "./object-values.ts";
import { outputForms } from "./output-form.ts";

export interface PlaceFlags extends AdministratorFiles {
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
}

/** The options of a command, as commander has read them. */
export type Flags = PlaceFlags & Record<string, unknown>;

/** If all of `onlyKinds` are core kinds, other groups are not discovered. */
export type Open = (flags: PlaceFlags, onlyKinds?: readonly string[]) => Promise<ObjectSession>;

export function sessionOpener(actions: CliActions, io: CliContext): Open {
  return async (flags, onlyKinds) => ObjectSession.open(await actions.connect(flags), io, flags, onlyKinds);
}

/** Adds the connection options and `--namespace` to a command. */
export function namespacedCommand(command: Command, allNamespaces = false): Command {
  addConnectionOptions(command).option(
    "-n, --namespace <namespace>",
    "namespace of the objects; by default the kubeconfig's",
  );
  return allNamespaces ? command.option("-A, --all-namespaces", "in every namespace") : command;
}

export const outputOption = () => createOutputOption(outputForms);
export const listOutputOption = (...tables: readonly string[]) =>
  createOutputOption([...outputForms, "csv"], ...tables);
export const selectorOption = () =>
  new Option("-l, --selector <labels>", "objects with these labels, as in app=web,tier!=test");
export const dryRunOption = () =>
  new Option("--dry-run [server]", "only show what would change").default(false).argParser(parseDryRun);

/** Parses the value of `--dry-run`. Rejects other words, because the user may have meant them as object names. */
function parseDryRun(text: string): boolean {
  if (["server", "client", "true"].includes(text)) return true;
  if (["none", "false"].includes(text)) return false;
  throw new InvalidArgumentError("write --dry-run=server, or put --dry-run last");
}
export const graceOption = () =>
  new Option("--grace-period <seconds>", "time that pods have to stop").argParser(parseWholeNumber);
