/** `bramble get`: prints objects as tables, CSV, JSON or YAML, and can watch for changes. */

import { ApiError } from "#api/api-error.ts";
import type { ApiRequest } from "#api/exchange.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { fieldEquals } from "#api/selectors/field-selector.ts";
import { successBody } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { podNameOf } from "../local/local-session.ts";
import { formatObjectName, type ObjectSession, tableAccept } from "./object-session.ts";
import { formatObjects } from "./output-form.ts";
import { parsePlainObject } from "./plain-object.ts";
import type { ServedKind } from "./served-kinds.ts";
import { listTableFacts, parseTable, type ShownTable, type TableView, tableText } from "./table-text.ts";
import { parseTargets, type Target } from "./targets.ts";
import { watchUntilInterrupted } from "./watch-until-interrupted.ts";

export interface GetFlags {
  readonly output?: string;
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
  // `get nodes` stays as in kubectl. A watch would not see measurements change.
  const hasMeasurements =
    (output === "wide" || session.io.wantsData()) && !flags.watch && /^boards?(\/|$)/i.test(words[0] ?? "");
  if (output !== "json" && output !== "yaml") return printTables(session, targets, flags, hasMeasurements);
  if (flags.watch) {
    await Promise.all(targets.map((target) => watchDocuments(session, target, output, flags)));
    return;
  }
  const objects = (await Promise.all(targets.map((target) => fetchObjects(session, target, flags)))).flat();
  const single = targets.length === 1 && targets[0]?.name !== undefined;
  if (objects.length > 0 || !single) session.io.verbatim.out(formatObjects(objects, output, single));
}

/** Prints a table for each kind. A target that is forbidden or missing fails the command after the others are shown. */
async function printTables(
  session: ObjectSession,
  targets: readonly Target[],
  flags: GetFlags,
  hasMeasurements: boolean,
): Promise<void> {
  const refusals: ApiError[] = [];
  const keepRefusal = (error: unknown) => {
    if (!(error instanceof ApiError && [403, 404].includes(error.code))) throw error;
    refusals.push(error);
    return concatTables([]);
  };
  const fetched = await Promise.all(
    targets.map(async (target) => ({ target, table: await fetchTable(session, target, flags).catch(keepRefusal) })),
  );
  const tables = Array.from(
    Map.groupBy(fetched, ({ target }) => target.kind),
    ([kind, alike]) => ({ kind, table: concatTables(alike.map(({ table }) => table)) }),
  );
  const several = tables.length > 1;
  for (const each of hasMeasurements ? tables.filter(({ kind }) => kind.kind === "Node") : [])
    each.table = await (await import("../board-measurements.ts")).addMeasurements(session, each.table);
  const shown = tables.filter(({ table }) => table.rows.length > 0);
  await session.io.show({
    text: shown
      .map(({ kind, table }) => rowsText(session, kind, table, flags, several))
      .join(flags.output === "name" ? "" : "\n"),
    items: listTableFacts(tables, several),
    isOneLine: flags.watch,
    omitsHeading: !flags.headers,
  });
  for (const { message } of refusals.slice(1)) session.io.err(`bramble: ${message}\n`);
  if (refusals.length > 0) throw refusals[0];
  if (flags.watch) {
    await Promise.all(fetched.map(({ target, table }) => watchRows(session, target, table, flags, several)));
  } else if (shown.length === 0 && !flags.ignoreNotFound) {
    const place = session.namespace === undefined ? "" : ` in ${session.namespace} namespace`;
    session.io.err(`No resources found${place}.\n`);
  }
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
    const reply = await session.reply(asTable(session, { method: "GET", path, query }));
    if (reply.status === 404 && flags.ignoreNotFound && target.name !== undefined) return parseTable({ rows: [] });
    const table = parseTable(successBody(reply));
    whole = whole === undefined ? table : { ...table, rows: [...whole.rows, ...table.rows] };
    next = table.metadata.continue || undefined;
  }
  return whole ?? parseTable({ rows: [] });
}

function asTable({ io }: ObjectSession, request: ApiRequest): ApiRequest {
  return { ...request, query: { ...request.query, ...(io.wantsData() && { cells: "values" }) }, accept: tableAccept };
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
async function watchRows(
  session: ObjectSession,
  target: Target,
  table: ShownTable,
  flags: GetFlags,
  several: boolean,
): Promise<void> {
  const isNamed = target.name !== undefined;
  // The version of one object may be older than the history that voters keep.
  const resourceVersion = isNamed ? "0" : (table.metadata.resourceVersion ?? "0");
  const versionOf = ({ rows }: ShownTable) => rows[0]?.metadata.resourceVersion;
  let { columnDefinitions } = table;
  const request = asTable(session, watchRequest(session, target, flags, resourceVersion));
  for await (const { object } of watchUntilInterrupted(session, request)) {
    const change = parseTable(object);
    if (isNamed && versionOf(change) === versionOf(table)) continue;
    if (columnDefinitions.length === 0) columnDefinitions = change.columnDefinitions;
    const row = { ...change, columnDefinitions };
    await session.io.show({
      text: rowsText(session, target.kind, row, { ...flags, headers: false }, several),
      items: listTableFacts([{ kind: target.kind, table: row }], several),
      isOneLine: true,
      omitsHeading: !flags.headers,
    });
  }
}

/** Prints each object, and then each change, as a document of its own. */
async function watchDocuments(
  session: ObjectSession,
  target: Target,
  form: "json" | "yaml",
  flags: GetFlags,
): Promise<void> {
  // A watch of a mistyped name would show nothing, and not fail.
  if (target.name !== undefined) await fetchObjects(session, target, flags);
  for await (const { object } of watchUntilInterrupted(session, watchRequest(session, target, flags, "0"))) {
    const text = formatObjects([parsePlainObject(object)], form, true);
    session.io.verbatim.out(form === "yaml" ? `---\n${text}` : text);
  }
}

function watchRequest(
  session: ObjectSession,
  { kind, name }: Target,
  flags: GetFlags,
  resourceVersion: string,
): ApiRequest {
  const selectors = selectorQuery(
    name === undefined ? flags : { ...flags, fieldSelector: fieldEquals("metadata.name", name) },
  );
  const query = { ...selectors, watch: "true", resourceVersion };
  return { method: "GET", path: session.pathOf({ kind, name: undefined }), query };
}

function rowsText(
  session: ObjectSession,
  kind: ServedKind,
  table: ShownTable,
  flags: GetFlags,
  several: boolean,
): string {
  if (flags.output === "name") {
    return table.rows.map(({ metadata }) => `${formatObjectName(kind, metadata.name ?? "")}\n`).join("");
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
