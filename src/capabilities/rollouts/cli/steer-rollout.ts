import { formatTime } from "../../../api/meta/time.ts";
import { revisionResource, revisionsOf, type WorkloadRevision } from "../../../api/rules/workload-revisions.ts";
import { formatObjectName, type ObjectSession } from "../../../cli/objects/object-session.ts";
import { parsePlainList, parsePlainObject } from "../../../cli/objects/plain-object.ts";
import { parseTarget, type Target } from "../../../cli/objects/targets.ts";
import { textTable } from "../../../cli/output.ts";
import { UsageError } from "../../../lib/errors.ts";
import { toOneLine } from "../../../lib/one-line.ts";
import { approvalPatch, pausePatch } from "../contract/patches.ts";
import { readRolloutStatus } from "./rollout-objects.ts";
import { indentLog } from "./rollout-report.ts";

/** Throws `UsageError` for built-in kinds that have no rollouts. Custom kinds may have them. */
export function requireRollout({ kind: { group, plural, singular } }: Target): void {
  if (["", "apps", "batch"].includes(group) && revisionResource(plural) === undefined)
    throw new UsageError(`a ${singular} has no rollout: use a deployment, daemonset or statefulset`);
}

export async function restartRollout(session: ObjectSession, words: readonly string[]): Promise<void> {
  const target = parseTarget(session.kinds, words);
  requireRollout(target);
  const annotations = { "kubectl.kubernetes.io/restartedAt": formatTime(session.io.nowMs()) };
  await mergePatch(session, target, { spec: { template: { metadata: { annotations } } } });
  session.io.out(`${formatObjectName(target.kind, target.name)} restarted\n`);
}

/** Pauses or resumes a workload. A paused workload keeps its pods even if its template changes. */
export async function setPaused(session: ObjectSession, words: readonly string[], isPaused: boolean): Promise<void> {
  const target = parseTarget(session.kinds, words);
  const { group, plural, singular } = target.kind;
  if (group !== "apps" || revisionResource(plural) === undefined)
    throw new UsageError(`a ${singular} cannot be paused or resumed: use a deployment, daemonset or statefulset`);
  await mergePatch(session, target, pausePatch(plural, isPaused));
  session.io.out(`${formatObjectName(target.kind, target.name)} ${isPaused ? "paused" : "resumed"}\n`);
}

export async function approveStage(session: ObjectSession, words: readonly string[]): Promise<void> {
  const target = parseTarget(session.kinds, words);
  requireRollout(target);
  const shown = formatObjectName(target.kind, target.name);
  const workload = parsePlainObject(await session.request({ method: "GET", path: session.pathOf(target) }));
  const { approval, message } = (await readRolloutStatus(session, workload)) ?? {};
  if (approval === undefined)
    throw new UsageError(`no stage of ${shown} waits for approval${message ? `: ${toOneLine(message)}` : ""}`);
  await mergePatch(session, target, approvalPatch(approval));
  session.io.out(`${shown}: stage ${approval.split("/").at(-1)} approved\n`);
}

function mergePatch(session: ObjectSession, target: Target, body: object): Promise<unknown> {
  return session.request({
    method: "PATCH",
    path: session.pathOf(target),
    contentType: "application/merge-patch+json",
    body,
  });
}

export async function showRolloutHistory(session: ObjectSession, words: readonly string[]): Promise<void> {
  const target = parseTarget(session.kinds, words);
  const revisions = await readRevisions(session, target);
  const rows = revisions.map(({ revision, cause = "<none>" }) => [String(revision), toOneLine(cause)]);
  session.io.out(
    `${formatObjectName(target.kind, target.name)}\n${textTable([["REVISION", "CHANGE-CAUSE"], ...rows])}`,
  );
  const workload = parsePlainObject(await session.request({ method: "GET", path: session.pathOf(target) }));
  const { failures = [] } = (await readRolloutStatus(session, workload)) ?? {};
  for (const { revision } of revisions) {
    const log = failures.find((failure) => failure.revision === revision && failure.log)?.log;
    if (log) session.io.out(`\nThe last log lines of revision ${revision}:\n${indentLog(log)}`);
  }
}

/** Rolls back to a revision; 0 means the latest earlier revision that has not failed. */
export async function undoRollout(session: ObjectSession, words: readonly string[], toRevision: number): Promise<void> {
  const target = parseTarget(session.kinds, words);
  const revisions = await readRevisions(session, target);
  const chosen =
    toRevision === 0
      ? revisions.slice(0, -1).findLast(({ failure }) => failure === undefined)
      : revisions.find(({ revision }) => revision === toRevision);
  if (chosen === undefined) {
    const known = revisions.map(({ revision }) => revision).join(", ");
    throw new UsageError(`there is no such revision: available are ${known || "none"}`);
  }
  await session.request({
    method: "PATCH",
    path: session.pathOf(target),
    contentType: "application/strategic-merge-patch+json",
    body: chosen.data,
  });
  session.io.out(`${formatObjectName(target.kind, target.name)} rolled back\n`);
}

/** Reads the workload's revisions. Throws `UsageError` for kinds without revisions. */
async function readRevisions(session: ObjectSession, target: Target): Promise<readonly WorkloadRevision[]> {
  const { singular, plural, group } = target.kind;
  const kept = group === "apps" ? revisionResource(plural) : undefined;
  const kind = kept && session.kinds.find(`${kept}.apps`);
  if (kept === undefined || kind === undefined)
    throw new UsageError(`a ${singular} has no revisions: use a deployment, daemonset or statefulset`);
  const { metadata } = parsePlainObject(await session.request({ method: "GET", path: session.pathOf(target) }));
  const { items } = parsePlainList(
    await session.request({ method: "GET", path: session.pathOf({ kind, name: undefined }) }),
  );
  return revisionsOf(kept, items, metadata.uid ?? "");
}
