/** Sends the object that a `create` command has built to the fleet. */
import type { Command } from "commander";
import type { CliContext } from "../../cli-actions.ts";
import type { Open, PlaceFlags } from "../object-options.ts";
import { type OutputForm, printOutcome } from "../output-form.ts";
import { parsePlainObject } from "../plain-object.ts";

export interface CreateFlags extends PlaceFlags {
  /** True for a dry run on the server. */
  readonly dryRun: boolean | "client";
  readonly output?: OutputForm;
}

/** A manifest without its name and namespace. */
export interface Draft {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata?: Partial<Record<"labels" | "annotations", Readonly<Record<string, string>>>>;
  readonly [field: string]: unknown;
}

/** Adds a subcommand that creates the object which `build` returns for a name and the options. */
export type AddKind = <Own>(
  parent: Command,
  word: string,
  description: string,
  build: (flags: Own, name: string, rest: readonly string[]) => Promise<Draft>,
) => Command;

const clusterKinds = ["Namespace", "ClusterRoleBinding"];

export async function createObject(
  open: Open,
  io: CliContext,
  { apiVersion, kind, metadata, ...content }: Draft,
  name: string,
  flags: CreateFlags,
  outcome: string,
): Promise<void> {
  const namespace = clusterKinds.includes(kind) ? undefined : flags.namespace;
  const body = { apiVersion, kind, metadata: { name, ...(namespace && { namespace }), ...metadata }, ...content };
  if (flags.dryRun === "client") return printOutcome(io, body, outcome, flags);
  const session = await open(flags);
  const path = session.pathOf({ kind: session.kinds.kindOfObject(apiVersion, kind), name: undefined });
  const query = { fieldManager: "bramble-create", ...(flags.dryRun && { dryRun: "All" }) };
  printOutcome(io, parsePlainObject(await session.request({ method: "POST", path, query, body })), outcome, flags);
}
