/** `bramble rollout logs`: the logs of a revision that has failed, which the boards keep after its pods are gone. */

import { apiPath } from "#api/api-path.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { templateHashLabel } from "#api/rules/deployment/names.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import type { BoardChoice } from "#cli/board-choice.ts";
import { findLogBoards } from "#cli/objects/log-filter-options.ts";
import { listRuns, printStoredLogs } from "#cli/objects/log-history.ts";
import type { LogsFlags } from "#cli/objects/logs-command.ts";
import { type PlainObject, parsePlainObject } from "#cli/objects/plain-object.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { findMainFailure } from "../contract/failure-text.ts";
import { compareServices, findReplacedRevision } from "../contract/history/project-history.ts";
import { createProjectReader } from "../contract/history/project-reader.ts";
import { readRolloutStatus, readStoredRevisions } from "../contract/history/read-history.ts";
import { listGlobalServices } from "../contract/projects/revisions.ts";
import { isUnproven } from "../contract/rollout-state.ts";
import { isProjectTarget, type NamedRollout } from "./named-rollouts.ts";

export interface FailedLogsFlags extends BoardChoice, Pick<LogsFlags, "container" | "search" | "tail" | "timestamps"> {
  readonly revision?: number;
}

/** A workload as commands take it, and the hashes that the pods of one of its templates may have. */
interface Template {
  readonly word: string;
  readonly versions: readonly string[];
}

export async function printFailedLogs(rollouts: readonly NamedRollout[], flags: FailedLogsFlags): Promise<void> {
  const chosen = rollouts.filter(({ isReplicatedService }) => flags.revision === undefined || !isReplicatedService);
  const outcomes: Awaited<ReturnType<typeof printRevisionLogs>>[] = [];
  for (const rollout of chosen) outcomes.push(await printRevisionLogs(rollout, flags));
  if (outcomes.includes("printed")) return;
  if (outcomes.includes("noLog"))
    throw new UsageError("no board has a log of that revision: its containers never started, or their logs are gone");
  const lack = flags.revision === undefined ? "no failed revision" : `no revision ${flags.revision}`;
  throw new UsageError(`${chosen[0]?.shown} has ${lack}: choose one of \`bramble rollout history\` with --revision`);
}

async function printRevisionLogs(rollout: NamedRollout, given: FailedLogsFlags) {
  const { session, target, shown } = rollout;
  const workload = parsePlainObject(await session.quietRequest({ method: "GET", path: session.pathOf(target) }));
  const { revisions } = await readStoredRevisions(session.quietRequest, workload);
  const status = await readRolloutStatus(session.quietRequest, workload);
  // A command that has seen a crash may be quicker than the fleet's verdict.
  const likely = status && isUnproven(status) ? revisions.at(-1) : findGivenUp(revisions);
  const number = given.revision ?? (status && findMainFailure(status)?.revision) ?? likely?.revision;
  const revision = revisions.find((each) => [each.revision, ...each.earlierNumbers].some((own) => own === number));
  if (revision === undefined) return "noRevision";
  session.io.err(`${shown}: ${toOneLine(revision.failure ?? `revision ${number}`)}\n`);
  const boards = await findLogBoards(session, given);
  const flags = {
    onBoards: () => true,
    ...given,
    ...boards,
    history: true,
    allContainers: true,
    follow: false,
    previous: false,
  };
  const templates = await listTemplates(rollout, workload, revision);
  const lists = await Promise.all(
    templates.map(async ({ word, versions }) =>
      (await listRuns(session, [word], flags)).runs.filter(({ version = "" }) => versions.includes(version)),
    ),
  );
  const runs = lists.flat().sort((one, other) => one.startMs - other.startMs);
  if (runs.length > 0) {
    await printStoredLogs(session, runs, flags);
    return "printed";
  }
  // The fleet's copy of the last lines has no boards, containers or times to choose by.
  const isWhole = [boards.onBoards, given.container, given.search, given.tail].every((each) => each === undefined);
  const lastLines = isWhole && status?.failures?.find((each) => each.revision === number && each.log)?.log;
  if (!lastLines) return "noLog";
  session.io.err(
    "warning: no board that answers has this log, so these are only its last lines, which the fleet has saved\n",
  );
  session.io.out(`${lastLines.trimEnd()}\n`);
  return "printed";
}

/** The newest revision that has failed, or that a user has undone. The current one is the last of `revisions`. */
function findGivenUp(revisions: readonly WorkloadRevision[]): WorkloadRevision | undefined {
  const current = revisions.at(-1);
  if (current === undefined || current.failure !== undefined) return current;
  if (current.earlierNumbers.length > 0) return revisions.at(-2);
  return revisions.findLast(({ revision, failure }) => failure !== undefined || revision > current.revision);
}

/** Of an application, these are the services that the revision has changed or added. */
async function listTemplates(
  { session, target }: NamedRollout,
  workload: PlainObject,
  { revision, uid, podLabels }: WorkloadRevision,
): Promise<readonly Template[]> {
  if (isProjectTarget(target)) {
    const { revisions } = await createProjectReader(session.quietRequest)(workload);
    const own = revisions.find(({ number }) => number === revision);
    if (own === undefined) return [];
    const { changed, added } = compareServices(findReplacedRevision(revisions, own), own);
    return listGlobalServices(own.template)
      .filter(({ name }) => changed.includes(name) || added.includes(name))
      .map(({ name, version }) => ({ word: `daemonset/${name}`, versions: [version] }));
  }
  const word = `${target.kind.singular}/${target.name}`;
  if (target.kind.plural !== "deployments") return [{ word, versions: podLabels }];
  const path = apiPath({ resource: "replicasets", namespace: workload.metadata.namespace });
  const set = parsePlainList(await session.quietRequest({ method: "GET", path })).items.find(
    (each) => each.metadata.uid === uid,
  );
  return [{ word, versions: [set?.metadata.labels?.[templateHashLabel] ?? []].flat() }];
}
