/** A problem as an entry of the history, in the words of its alert. Pure. */
import { findGroup } from "#api/rules/applications/application-ref.ts";
import { describeImpact } from "#telemetry/attention/describe-impact.ts";
import { isAbsence, type Problem } from "#telemetry/attention/lasting-problems.ts";
import type { Application } from "#telemetry/verdicts/application.ts";
import type { HistoryDraft } from "../../contract/draft.ts";

const idPattern = /^problem:(.+)@[\da-z-]+$/;

export function formatEntryId(key: string, nowMs: number): string {
  return `problem:${key}@${Math.floor(nowMs).toString(36)}`;
}

/** Returns the problem's key; undefined for the entries of other sources. */
export function findProblemKey(id: string): string | undefined {
  return idPattern.exec(id)?.[1];
}

/** Log lines are left out, because they may hold secrets. */
export function describeEntry(key: string, problem: Problem): Omit<HistoryDraft, "id"> {
  const { details, attention, nodes, workloads = [] } = problem;
  const { title, advice, namespace, node, page } = details;
  const workload = attention?.application;
  const [own] = workloads;
  return {
    type: isAbsence(key) ? "absence" : "problem",
    title,
    detail: describeImpact(details) || (isAbsence(key) ? undefined : advice),
    namespace,
    kind: attention?.kind,
    name: attention?.name,
    boards: nodes.length > 0 ? nodes : [node ?? []].flat(),
    page,
    ...(workload === undefined
      ? { affected: workloads.map((each) => `${each.namespace}/${findApplicationName(each)}/${each.name}`) }
      : { workload, application: own === undefined ? workload.name : findApplicationName(own) }),
  };
}

function findApplicationName({ metadata, name }: Application): string {
  return findGroup(metadata)?.name ?? name;
}
