/** `bramble get runs` and `bramble describe boardjob`: the results of BoardJobs. */

import { ApiError } from "#api/api-error.ts";
import { apiPath } from "#api/api-path.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { describeObject } from "#cli/objects/describe-command.ts";
import type { GetFlags } from "#cli/objects/get-command.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { boardJobResource, summarizeBoards } from "../contract/board-job.ts";
import type { RunTable } from "../contract/run-table.ts";
import { readRunTable } from "./read-run-table.ts";
import { formatRunTable, listRunFacts } from "./run-table-text.ts";

const watchEveryMs = 3_000;

export async function showRuns(session: ObjectSession, words: readonly string[], flags: GetFlags): Promise<void> {
  if (flags.output === "name" || flags.fieldSelector !== undefined || flags.showLabels)
    throw new UsageError("runs are no objects, so they have no names, fields or labels: use -o wide or -o json");
  if (words.length > 0 && session.namespace === undefined)
    throw new UsageError("a BoardJob is named within one namespace: use -n instead of -A");
  const { io } = session;
  const names = words.map((word) => word.replace(/^boardjobs?(\.bramble\.io)?\//i, ""));
  let printed: string | undefined;
  await poll(io, { everyMs: watchEveryMs, signal: io.signal }, async () => {
    const tables: RunTable[] = [];
    for (const { name = "", namespace } of await listJobs(session, names, flags))
      tables.push(await readRunTable(session, name, { namespace }));
    const isSingle = names.length === 1;
    const text = formatTables(session, tables, isSingle, flags);
    const json = isSingle ? tables[0] : { items: tables };
    const current = io.wantsData() ? JSON.stringify(json) : text;
    if (current === printed) return false;
    if (tables.length === 0) io.err("There are no BoardJobs: see `bramble create boardjob --help`\n");
    const view = { isOneLine: flags.watch, omitsHeading: !flags.headers };
    await io.show({ ...view, text: printed === undefined ? text : `\n${text}`, items: listRunFacts(tables), json });
    printed = current;
    return !flags.watch;
  });
}

async function listJobs(
  { request, namespace }: ObjectSession,
  names: readonly string[],
  { selector }: GetFlags,
): Promise<readonly Pick<PlainObject["metadata"], "name" | "namespace">[]> {
  if (names.length > 0) return names.map((name) => ({ name }));
  const path = apiPath({ resource: boardJobResource.plural, namespace });
  const query = selector === undefined ? {} : { labelSelector: selector };
  return parsePlainList(await request({ method: "GET", path, query })).items.map(({ metadata }) => metadata);
}

function formatTables(session: ObjectSession, tables: readonly RunTable[], isSingle: boolean, flags: GetFlags): string {
  const view = { isWide: flags.output === "wide", hasHeaders: flags.headers };
  return tables
    .map((table) => `${isSingle ? "" : `${table.namespace}/${table.name}:\n`}${formatTable(session, table, view)}`)
    .join("\n");
}

function formatTable(
  { io }: ObjectSession,
  { namespace, name, boards }: RunTable,
  view = { isWide: false, hasHeaders: true },
): string {
  const wideCommand = `bramble get runs -n ${namespace} ${name} -o wide`;
  return formatRunTable(boards, { ...view, wideCommand, nowMs: io.nowMs() });
}

/** Replaces the status, which repeats the template and names every board, by a summary and the table. */
export async function describeBoardJob(session: ObjectSession, object: PlainObject): Promise<string> {
  const { metadata, status } = boardJobResource.schema.parse(object);
  const { phase, message, stages } = status;
  const summary = {
    phase: phase ?? "<none>",
    ...(message !== undefined && { message }),
    ...(stages !== undefined && { begunStages: stages.map(({ name }) => name).join(", ") || "<none>" }),
    boards: summarizeBoards(status) || "<none>",
  };
  const runs = await readRunTable(session, metadata.name, { namespace: metadata.namespace }).then(
    (table) => formatTable(session, table),
    (error: unknown) => (error instanceof ApiError ? `They cannot be read: ${error.message}\n` : Promise.reject(error)),
  );
  return `${describeObject({ ...object, status: summary })}Runs:\n${runs}`;
}
