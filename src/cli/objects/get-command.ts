/** `bramble get`: prints objects as tables, JSON or YAML, and can watch for changes. */

import { successBody } from "../../client/reply.ts";
import { UsageError } from "../../lib/errors.ts";
import { podNameOf } from "../local/local-session.ts";
import { formatObjectName, type ObjectSession, tableAccept } from "./object-session.ts";
import { formatObjects, type OutputForm } from "./output-form.ts";
import { parsePlainList, parsePlainObject } from "./plain-object.ts";
import type { ServedKind } from "./served-kinds.ts";
import { parseTable, type ShownTable, type TableView, tableText } from "./table-text.ts";
import { parseTargets, type Target } from "./targets.ts";
import { watchUntilInterrupted } from "./watch-until-interrupted.ts";

export interface GetFlags {
  readonly output?: OutputForm;
  readonly selector?: string;
  readonly fieldSelector?: string;
  readonly showLabels: boolean;
  readonly headers: boolean;
  readonly watch: boolean;
  readonly ignoreNotFound: boolean;
}

const pageSize = 500;

export async function getObjects(session: ObjectSession, words: readonly string[], flags: GetFlags): Promise<void> {
  const named = parseTargets(session.kinds, words);
  const targets = named.filter(({ kind }) => kind.verbs.includes("list"));
  if (targets.length === 0)
    throw new UsageError(`${named[0]?.kind.plural} cannot be listed: see \`bramble api-resources --verbs list\``);
  const { output } = flags;
  if (output === "json" || output === "yaml") {
    const objects = (await Promise.all(targets.map((target) => fetchObjects(session, target, flags)))).flat();
    const single = targets.length === 1 && targets[0]?.name !== undefined;
    if (objects.length > 0 || !single) session.io.verbatim.out(formatObjects(objects, output, single));
    return;
  }
  const tables = await Promise.all(
    Array.from(
      Map.groupBy(targets, ({ kind }) => kind),
      async ([kind, alike]) => ({
        kind,
        table: concatTables(await Promise.all(alike.map((target) => fetchTable(session, target, flags)))),
      }),
    ),
  );
  const shown = tables.filter(({ table }) => table.rows.length > 0);
  if (shown.length === 0 && !flags.watch) {
    const place = session.namespace === undefined ? "" : ` in ${session.namespace} namespace`;
    if (!flags.ignoreNotFound) session.io.err(`No resources found${place}.\n`);
    return;
  }
  for (const [place, { kind, table }] of shown.entries()) {
    if (place > 0 && output !== "name") session.io.out("\n");
    session.io.out(rowsText(session, kind, table, flags, tables.length > 1));
  }
  const [first] = targets;
  if (flags.watch && first !== undefined)
    await watchChanges(session, first, tables[0]?.table ?? concatTables([]), flags);
}

/**
 * Returns the pod names in `words` (empty for all) if the local board can answer this `get`. Undefined for other kinds,
 * and for machine-readable output: a script would mistake one board for the whole fleet.
 */
export function localPodNames(words: readonly string[], flags: GetFlags): readonly string[] | undefined {
  const isForPeople = (flags.output ?? "wide") === "wide" && flags.headers && !flags.ignoreNotFound;
  if (!isForPeople || flags.watch || flags.fieldSelector !== undefined) return undefined;
  const [kind = "", ...names] = words;
  if (/^(po|pods?)$/i.test(kind)) return names;
  return words.every((word) => word.includes("/") && podNameOf(word) !== undefined) ? words : undefined;
}

async function fetchObjects(session: ObjectSession, target: Target, flags: GetFlags) {
  const path = session.pathOf(target);
  if (target.name !== undefined) {
    const reply = await session.reply({ method: "GET", path });
    if (reply.status === 404 && flags.ignoreNotFound) return [];
    return [parsePlainObject(successBody(reply))];
  }
  const objects = [];
  let next: string | undefined = "";
  while (next !== undefined) {
    const list = parsePlainList(
      await session.request({ method: "GET", path, query: { ...selectorQuery(flags), ...pageQuery(next) } }),
    );
    objects.push(...list.items);
    next = list.metadata.continue || undefined;
  }
  return objects;
}

async function fetchTable(session: ObjectSession, target: Target, flags: GetFlags): Promise<ShownTable> {
  const path = session.pathOf(target);
  let whole: ShownTable | undefined;
  let next: string | undefined = "";
  while (next !== undefined) {
    const query = target.name === undefined ? { ...selectorQuery(flags), ...pageQuery(next) } : {};
    const reply = await session.reply({ method: "GET", path, query, accept: tableAccept });
    if (reply.status === 404 && flags.ignoreNotFound && target.name !== undefined) return parseTable({ rows: [] });
    const table = parseTable(successBody(reply));
    whole = whole === undefined ? table : { ...table, rows: [...whole.rows, ...table.rows] };
    next = table.metadata?.continue || undefined;
  }
  return whole ?? parseTable({ rows: [] });
}

/** Concatenates tables that have the same columns. An empty table may have no column definitions. */
function concatTables(tables: readonly ShownTable[]): ShownTable {
  const rows = tables.flatMap((table) => table.rows);
  return {
    ...(tables.find(({ columnDefinitions }) => columnDefinitions.length > 0) ?? parseTable({ rows: null })),
    rows,
  };
}

/** Prints each change as a row, until the user interrupts the command. */
async function watchChanges(session: ObjectSession, target: Target, table: ShownTable, flags: GetFlags): Promise<void> {
  const collection = session.pathOf({ kind: target.kind, name: undefined });
  const fieldSelector = target.name === undefined ? flags.fieldSelector : `metadata.name=${target.name}`;
  const resourceVersion = table.metadata?.resourceVersion ?? table.rows[0]?.object?.metadata.resourceVersion ?? "0";
  const query = {
    ...selectorQuery({ ...flags, ...(fieldSelector !== undefined && { fieldSelector }) }),
    watch: "true",
    resourceVersion,
  };
  const request = { method: "GET", path: collection, query, accept: tableAccept } as const;
  for await (const { object } of watchUntilInterrupted(session, request)) {
    const row = parseTable(object);
    session.io.out(
      rowsText(
        session,
        target.kind,
        { ...row, columnDefinitions: table.columnDefinitions },
        { ...flags, headers: false },
        false,
      ),
    );
  }
}

function rowsText(
  session: ObjectSession,
  kind: ServedKind,
  table: ShownTable,
  flags: GetFlags,
  several: boolean,
): string {
  if (flags.output === "name") {
    return table.rows.map(({ object }) => `${formatObjectName(kind, object?.metadata.name ?? "")}\n`).join("");
  }
  const view: TableView = {
    wide: flags.output === "wide",
    showNamespace: session.namespace === undefined && kind.namespaced,
    showLabels: flags.showLabels,
    headers: flags.headers,
    namePrefix: several ? formatObjectName(kind, "") : "",
  };
  return tableText(table, view);
}

function selectorQuery({
  selector,
  fieldSelector,
}: Pick<GetFlags, "selector" | "fieldSelector">): Record<string, string> {
  return {
    ...(selector !== undefined && { labelSelector: selector }),
    ...(fieldSelector !== undefined && { fieldSelector }),
  };
}

function pageQuery(token: string): Record<string, string> {
  return { limit: String(pageSize), ...(token !== "" && { continue: token }) };
}
