/** Options that several commands for objects have. */
import { type Command, InvalidArgumentError, Option } from "commander";
import type { AdministratorFiles, CliActions, CliContext } from "../cli-actions.ts";
import { administratorOptions } from "../shared-options.ts";
import { ObjectSession } from "./object-session.ts";
import { naturalValue } from "./object-values.ts";
import { outputFormValue } from "./output-form.ts";

export interface PlaceFlags extends AdministratorFiles {
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
}

/** The options of a command, as commander has read them. */
export type Flags = PlaceFlags & Record<string, unknown>;

export type Open = (flags: PlaceFlags) => Promise<ObjectSession>;

export function sessionOpener(actions: CliActions, io: CliContext): Open {
  return async (flags) => ObjectSession.open(await actions.connect(flags), io, flags);
}

/** Adds the connection options and `--namespace` to a command. */
export function namespacedCommand(command: Command, allNamespaces = false): Command {
  administratorOptions(command).option(
    "-n, --namespace <namespace>",
    "namespace of the objects; by default the kubeconfig's",
  );
  return allNamespaces ? command.option("-A, --all-namespaces", "in every namespace") : command;
}

export const outputOption = () =>
  new Option("-o, --output <form>", "wide, name, json or yaml").argParser(outputFormValue);
export const selectorOption = () =>
  new Option("-l, --selector <labels>", "objects with these labels, as in app=web,tier!=test");
export const dryRunOption = () =>
  new Option("--dry-run [server]", "only show what would change").default(false).argParser(dryRunValue);

/** The option consumes the next argument, which the user may have meant as an object's name. */
function dryRunValue(text: string): boolean {
  if (["server", "client", "true"].includes(text)) return true;
  if (["none", "false"].includes(text)) return false;
  throw new InvalidArgumentError("write --dry-run=server, or put --dry-run last");
}
export const graceOption = () =>
  new Option("--grace-period <seconds>", "time that pods have to stop").argParser(naturalValue);
