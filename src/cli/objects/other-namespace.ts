/** After a command has missed an object: names the namespace that has one of that name. */
import type { Command } from "commander";
import { ApiError } from "#api/api-error.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { collectionPath } from "#api/resource-path.ts";
import { fieldEquals } from "#api/selectors/field-selector.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { Open, PlaceFlags } from "./object-options.ts";

/** So that no Secret's content is fetched for a hint. */
const metadataAccept = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io,application/json";
const namespacesMax = 5;

/** A command has missed a name, and has seen it in these other namespaces. */
export class ElsewhereError extends UsageError {
  readonly namespaces: readonly string[];

  constructor(message: string, namespaces: readonly string[]) {
    super(message);
    this.namespaces = namespaces;
  }
}

/** Calls `run`. If that fails for an object that `args` name and another namespace has, the error says what to type. */
export async function withNamespaceHint(
  program: Command,
  args: readonly string[],
  open: Open,
  run: () => Promise<void>,
): Promise<void> {
  let flags: PlaceFlags | undefined;
  program.hook("preAction", (_, command) => {
    if (command.options.some(({ long }) => long === "--namespace")) flags = command.opts<PlaceFlags>();
  });
  try {
    await run();
  } catch (cause) {
    if (flags === undefined) throw cause;
    // A user who may not list the whole fleet gets the plain answer.
    const namespaces = await findOtherNamespaces(cause, args, flags, open).catch(() => []);
    if (namespaces.length === 0) throw cause;
    throw new UsageError(`${messageOf(cause)}; ${describeOtherNamespaces(namespaces, args)}`, { cause });
  }
}

async function findOtherNamespaces(error: unknown, args: readonly string[], flags: PlaceFlags, open: Open) {
  if (error instanceof ElsewhereError) return error.namespaces;
  if (!(error instanceof ApiError) || error.code !== 404) return [];
  const { name, group, kind: plural } = error.details ?? {};
  if (name === undefined || plural === undefined || !args.some((arg) => arg.split(/[/:]/).includes(name))) return [];
  const word = group ? `${plural}.${group}` : plural;
  const session = await open(flags, [word]);
  const kind = session.kinds.find(word);
  if (kind?.namespaced !== true) return [];
  const path = collectionPath(kind, undefined);
  const query = { fieldSelector: fieldEquals("metadata.name", name) };
  const { items } = parsePlainList(await session.request({ method: "GET", path, query, accept: metadataAccept }));
  return items.flatMap(({ metadata }) => metadata.namespace ?? []).filter((each) => each !== session.namespace);
}

function describeOtherNamespaces(namespaces: readonly string[], args: readonly string[]): string {
  const [first = "", ...others] = namespaces;
  if (others.length > 0) {
    const more = namespaces.length > namespacesMax ? " and others" : "";
    return `the namespaces ${namespaces.slice(0, namespacesMax).join(", ")}${more} have one: choose with -n`;
  }
  const command = formatCommandIn(first, args);
  return `the namespace ${first} has one: ${command === undefined ? `use \`-n ${first}\`` : `\`${command}\``}`;
}

/** Returns undefined if the arguments hold more than names: a value may be secret, or need quotes. */
function formatCommandIn(namespace: string, args: readonly string[]): string | undefined {
  const isOption = (arg: string | undefined) => arg === "-n" || arg === "--namespace";
  const kept = args.filter((arg, place) => !/^(-n|--namespace\b)/.test(arg) && !isOption(args[place - 1]));
  if (kept.some((arg) => arg === "--" || !/^[\w./:,-]+$/.test(arg))) return undefined;
  return ["bramble", ...kept, "-n", namespace].join(" ");
}
