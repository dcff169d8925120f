import { formatTime } from "#api/meta/time.ts";
import { readObject } from "#api/requests/plain-objects.ts";
import { restoreRevision } from "#api/requests/restore-revision.ts";
import { revisionResource } from "#api/rules/workload-revisions.ts";
import { findKindCommands, type KindCommands } from "#cli/objects/kind-commands.ts";
import { formatObjectName, type ObjectSession } from "#cli/objects/object-session.ts";
import { parsePlainObject } from "#cli/objects/plain-object.ts";
import { parseTarget, type Target } from "#cli/objects/targets.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { readRolloutStatus } from "../contract/history/read-history.ts";
import { approvalPatch, pausePatch } from "../contract/patches.ts";
import { overrideForUndo } from "./busy-pods.ts";
import { isProjectTarget, type NamedRollout } from "./named-rollouts.ts";
import { hasRevisions, listRevisions, requireRevision } from "./rollout-objects.ts";

/** Throws `UsageError` for built-in kinds that have no rollouts. Custom kinds may have them. */
export function requireRollout({ kind: { group, plural, singular } }: Target): void {
  if (["", "apps", "batch"].includes(group) && revisionResource(plural) === undefined)
    throw new UsageError(`a ${singular} has no rollout: use a deployment, daemonset or statefulset`);
}

export async function restartRollout(
  session: ObjectSession,
  words: readonly string[],
  kinds: readonly KindCommands[],
): Promise<void> {
  const target = parseTarget(session.kinds, words);
  requireRollout(target);
  if (isProjectTarget(target)) throw new UsageError("name the application to restart it, as in `app/shop`");
  const verbs = await findKindCommands(kinds, target.kind)?.load();
  if (verbs?.restart) return verbs.restart(session, await readObject(session.request, session.pathOf(target)));
  const annotations = { "kubectl.kubernetes.io/restartedAt": formatTime(session.io.nowMs()) };
  await mergePatch(session, target, { spec: { template: { metadata: { annotations } } } });
  session.io.out(`${formatObjectName(target.kind, target.name)} restarted\n`);
}

/** Pauses or resumes a workload. A paused workload keeps its pods even if its template changes. */
export async function setPaused(
  { session, target, shown }: NamedRollout,
  isPaused: boolean,
  kinds: readonly KindCommands[],
): Promise<void> {
  const { plural, singular } = target.kind;
  if (!hasRevisions(target) && findKindCommands(kinds, target.kind) === undefined)
    throw new UsageError(`a ${singular} cannot be paused or resumed: use a deployment, daemonset or statefulset`);
  await mergePatch(session, target, pausePatch(plural, isPaused));
  session.io.out(`${shown} ${isPaused ? "paused" : "resumed"}\n`);
}

/** Approves the waiting stage of each workload that has one. Throws `UsageError` if none has. */
export async function approveStages(workloads: readonly NamedRollout[], kinds: readonly KindCommands[]): Promise<void> {
  const refusals: string[] = [];
  for (const { session, target, shown } of workloads) {
    requireRollout(target);
    const workload = parsePlainObject(await session.request({ method: "GET", path: session.pathOf(target) }));
    const verbs = await findKindCommands(kinds, target.kind)?.load();
    const { approval, message } =
      verbs?.readApproval(workload) ?? (await readRolloutStatus(session.request, workload)) ?? {};
    if (approval === undefined) {
      refusals.push(`no stage of ${shown} waits for approval${message ? `: ${toOneLine(message)}` : ""}`);
      continue;
    }
    await mergePatch(session, target, approvalPatch(approval));
    session.io.out(`${shown}: stage ${approval.split("/").at(-1)} approved\n`);
  }
  if (refusals.length === workloads.length) throw new UsageError(refusals.join("; "));
}

function mergePatch(session: ObjectSession, target: Target, body: object): Promise<unknown> {
  return session.request({
    method: "PATCH",
    path: session.pathOf(target),
    contentType: "application/merge-patch+json",
    body,
  });
}

/** Rolls back to a revision; 0 means the latest earlier revision that has not failed. */
export async function undoRollout(session: ObjectSession, words: readonly string[], toRevision: number): Promise<void> {
  const target = parseTarget(session.kinds, words);
  if (isProjectTarget(target)) throw new UsageError("name the application to undo its last change, as in `app/shop`");
  const revisions = await listRevisions(session, target);
  const previous = revisions.slice(0, -1).findLast(({ failure }) => failure === undefined);
  const chosen = requireRevision(revisions, toRevision === 0 ? previous?.revision : toRevision);
  if (chosen.failure !== undefined)
    session.io.err(`Warning: this revision has failed before: ${toOneLine(chosen.failure)}\n`);
  const restored = await restoreRevision(session.request, session.pathOf(target), chosen.data);
  await overrideForUndo(session, parsePlainObject(restored), chosen);
  session.io.out(`${formatObjectName(target.kind, target.name)} rolled back\n`);
}
