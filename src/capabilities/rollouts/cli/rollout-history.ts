/** `bramble rollout history`: shows each revision's time, author, changes and fate. */

import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { RevisionTemplate } from "#api/rules/workload-revisions.ts";
import { yamlText } from "#api-machinery/yaml/yaml-text.ts";
import { type Answer, listFacts } from "#cli/answer.ts";
import { textTable } from "#cli/output.ts";
import { toOneLine } from "#lib/one-line.ts";
import { isProject, type LoggedEntry, readHistory } from "../contract/history/read-history.ts";
import type { HistoryEntry } from "../contract/history/revision-history.ts";
import { versionOfRevision } from "../contract/pins/choose-revisions.ts";
import { listPinLines } from "../contract/pins/describe-pins.ts";
import type { NamedRollout } from "./named-rollouts.ts";
import { readRevisedWorkload, requireRevision } from "./rollout-objects.ts";
import { indentLog } from "./rollout-report.ts";

export interface HistoryFlags {
  /** 0 for all revisions. */
  readonly revision: number;
}

/** The number of changes in a row of the table. `--revision` shows all. */
const changesMax = 4;

/** A Compose project has one history. Each workload of a Helm release has its own. */
export async function showRolloutHistory(rollouts: readonly NamedRollout[], flags: HistoryFlags): Promise<void> {
  const chosen = rollouts.filter(({ isReplicatedService }) => !isReplicatedService);
  for (const [index, rollout] of chosen.entries()) {
    const { text, ...answer } = await describeHistory(rollout, flags);
    await rollout.session.io.show({ ...answer, text: index > 0 ? `\n${text}` : text, isOneLine: chosen.length > 1 });
  }
}

async function describeHistory({ session, target, shown }: NamedRollout, flags: HistoryFlags): Promise<Answer> {
  const workload = await readRevisedWorkload(session, target);
  const history = await readHistory(session.request, workload);
  const { revisions } = history;
  const entries = history.entries.toSorted((one, other) => one.revision - other.revision);
  const chosen = flags.revision === 0 ? undefined : requireRevision(revisions, flags.revision);
  const one = entries.find(({ revision }) => revision === chosen?.revision);
  // No pod is made from a Project's template.
  const template = isProject(workload) ? undefined : chosen?.template;
  const text = one ? formatRevision(one, template) : formatHistory(entries, isProject(workload));
  const pins = Array.from(readBoardPins(workload)).filter(
    ([, { version }]) => !chosen || version === versionOfRevision(chosen),
  );
  const lines = listPinLines(new Map(pins), revisions, session.io.nowMs());
  return {
    text: `${shown}\n${text}${lines.length > 0 ? `\n${lines.join("\n")}\n` : ""}`,
    items: listFacts(
      one ? [one] : entries,
      { rollout: () => shown },
      "revision",
      "changeCause",
      "time",
      "author",
      "fate",
      "failure",
      {
        ready: ({ pods }) => pods?.ready,
        total: ({ pods }) => pods?.total,
        pinnedBoards: ({ pins = [] }) => pins.map(({ board }) => board),
      },
      "changes",
      "images",
    ),
    json: one ? { ...one, template } : { revisions: entries },
  };
}

function formatHistory(entries: readonly LoggedEntry[], isOfProject: boolean): string {
  const rows = entries.map(
    ({ revision, changeCause = "<none>", time = "<unknown>", author = "<unknown>", ...rest }) => {
      const more = rest.changes.length - changesMax;
      const changes = [...rest.changes.slice(0, changesMax), ...(more > 0 ? [`and ${more} more`] : [])];
      const boards = isOfProject ? [`${rest.pods?.total ?? "<unknown>"}`] : [];
      const cells = [toOneLine(changeCause), time, author, rest.fate, ...boards];
      return [String(revision), ...cells, changes.join(isOfProject ? "; " : ", ")];
    },
  );
  const heads = isOfProject
    ? ["REVISION", "DESCRIPTION", "TIME", "AUTHOR", "FATE", "BOARDS", "CHANGES"]
    : ["REVISION", "CHANGE-CAUSE", "TIME", "AUTHOR", "FATE", "CHANGES"];
  const table = textTable([heads, ...rows]);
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

function formatRevision(entry: LoggedEntry, template: RevisionTemplate | undefined): string {
  const isOfProject = entry.services !== undefined;
  const { revision, time, author, changeCause, fate, failure, pods, builds, changes, comparedWith } = entry;
  const formatRows = (label: string, values: readonly (string | undefined)[]) =>
    values.filter((value) => value !== undefined).map((value, index) => [index === 0 ? `${label}:` : "", value]);
  const facts = textTable([
    ...formatRows("Revision", [String(revision)]),
    ...formatRows("Time", [time]),
    ...formatRows("Author", [author ?? "<unknown>"]),
    ...formatRows(isOfProject ? "Description" : "Change cause", [changeCause]),
    ...formatRows("Fate", [fate, failure]),
    ...formatRows(isOfProject ? "Boards" : "Pods", [pods && `${pods.ready} of ${pods.total} ready`]),
    ...formatRows("Images", isOfProject ? [...new Set(entry.images)] : []),
    ...formatRows("Builds", builds),
    ...formatRows(comparedWith === undefined ? "Began with" : `Changes since ${comparedWith}`, changes),
  ]);
  return `${facts}${template ? `Template:\n${indentLog(yamlText(template).trimEnd())}` : ""}${formatLog(entry)}`;
}
