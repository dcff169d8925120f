/** `bramble rollout history`: shows each revision's time, author, changes and fate. */

import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { yamlText } from "#api-machinery/yaml/yaml-text.ts";
import { formatObjectName, type ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { parseTarget } from "#cli/objects/targets.ts";
import { textTable } from "#cli/output.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type LoggedEntry, readHistory } from "../contract/history/read-history.ts";
import type { HistoryEntry } from "../contract/history/revision-history.ts";
import { versionOfRevision } from "../contract/pins/choose-revisions.ts";
import { listPinLines } from "../contract/pins/describe-pins.ts";
import { readRevisedWorkload, requireRevision } from "./rollout-objects.ts";
import { indentLog } from "./rollout-report.ts";

export interface HistoryFlags {
  /** 0 for all revisions. */
  readonly revision: number;
  readonly output?: "json" | "yaml";
}

/** The number of changes in a row of the table. `--revision` shows all. */
const changesMax = 4;

export async function showRolloutHistory(
  session: ObjectSession,
  words: readonly string[],
  flags: HistoryFlags,
): Promise<void> {
  const target = parseTarget(session.kinds, words);
  const workload = await readRevisedWorkload(session, target);
  const { revisions, entries } = await readHistory(session.request, workload);
  const chosen = flags.revision === 0 ? undefined : requireRevision(revisions, flags.revision);
  const one = entries.find(({ revision }) => revision === chosen?.revision);
  const name = formatObjectName(target.kind, target.name);
  const { out } = session.io;
  if (flags.output !== undefined) {
    const json = JSON.stringify(one ? { ...one, template: chosen?.template } : { revisions: entries }, undefined, 4);
    out(flags.output === "json" ? `${json}\n` : yamlText(JSON.parse(json)));
    return;
  }
  out(one && chosen ? `${name}\n${formatRevision(one, chosen)}` : `${name}\n${formatHistory(entries)}`);
  const pins = Array.from(readBoardPins(workload)).filter(
    ([, { version }]) => !chosen || version === versionOfRevision(chosen),
  );
  const lines = listPinLines(new Map(pins), revisions, session.io.nowMs());
  if (lines.length > 0) out(`\n${lines.join("\n")}\n`);
}

/** Shows the histories of an application's workloads, each of which counts its own revisions. */
export async function showHistoryOfWorkloads(
  session: ObjectSession,
  workloads: readonly PlainObject[],
  flags: HistoryFlags,
): Promise<void> {
  const words = workloads.map(({ kind, metadata }) => `${kind.toLowerCase()}/${metadata.name}`);
  if (words.length > 1 && (flags.revision !== 0 || flags.output !== undefined))
    throw new UsageError(`--revision and --output are for one workload: name one of ${words.join(", ")}`);
  for (const [index, { metadata }] of workloads.entries()) {
    if (index > 0) session.io.out("\n");
    await showRolloutHistory(session.inNamespace(metadata.namespace ?? ""), words.slice(index, index + 1), flags);
  }
}

function formatHistory(entries: readonly LoggedEntry[]): string {
  const rows = entries.map(
    ({ revision, changeCause = "<none>", time = "<unknown>", author = "<unknown>", ...rest }) => {
      const more = rest.changes.length - changesMax;
      const changes = [...rest.changes.slice(0, changesMax), ...(more > 0 ? [`and ${more} more`] : [])];
      return [String(revision), changeCause, time, author, rest.fate, changes.join(", ")];
    },
  );
  const table = textTable([["REVISION", "CHANGE-CAUSE", "TIME", "AUTHOR", "FATE", "CHANGES"], ...rows]);
  return `${table}${entries.map((entry) => `${formatFailure(entry)}${formatLog(entry)}`).join("")}`;
}

/** Describes a failure, unless the table has it already: the fleet adds it to the change cause when it undoes. */
function formatFailure({ revision, failure, changeCause }: HistoryEntry): string {
  if (failure === undefined || changeCause?.includes(failure)) return "";
  const start = `revision ${revision} failed`;
  return `\nRevision ${revision} failed${toOneLine(failure.startsWith(start) ? failure.slice(start.length) : `: ${failure}`)}\n`;
}

function formatLog({ revision, log }: LoggedEntry): string {
  return log ? `\nThe last log lines of revision ${revision}:\n${indentLog(log)}` : "";
}

function formatRevision(entry: LoggedEntry, { template }: WorkloadRevision): string {
  const { revision, time, author, changeCause, fate, failure, pods, builds, changes, comparedWith } = entry;
  const formatRows = (label: string, values: readonly (string | undefined)[]) =>
    values.filter((value) => value !== undefined).map((value, index) => [index === 0 ? `${label}:` : "", value]);
  const facts = textTable([
    ...formatRows("Revision", [String(revision)]),
    ...formatRows("Time", [time]),
    ...formatRows("Author", [author ?? "<unknown>"]),
    ...formatRows("Change cause", [changeCause]),
    ...formatRows("Fate", [fate, failure]),
    ...formatRows("Pods", [pods && `${pods.ready} of ${pods.total} ready`]),
    ...formatRows("Builds", builds),
    ...formatRows(comparedWith === undefined ? "Began with" : `Changes since ${comparedWith}`, changes),
  ]);
  return `${facts}Template:\n${indentLog(yamlText(template).trimEnd())}${formatLog(entry)}`;
}
