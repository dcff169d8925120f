/** `bramble rollout`: the progress and the history of a workload's rollout, its restart and its undoing. */
import { z } from "zod";
import { ApiError } from "../../api/api-error.ts";
import { formatTime } from "../../api/meta/time.ts";
import { rolloutWait } from "../../api/rules/daemon-set/boards-reached.ts";
import {
  hasEarlierRevision,
  revisionResource,
  revisionsOf,
  type WorkloadRevision,
} from "../../api/rules/workload-revisions.ts";
import { UsageError } from "../../lib/errors.ts";
import { textTable } from "../output.ts";
import { type ObjectSession, shownName } from "./object-session.ts";
import { type PlainObject, plainList, plainObject } from "./plain-object.ts";
import { parseTarget, type Target } from "./targets.ts";

const workloadSchema = z.object({
  metadata: z.looseObject({ generation: z.number().default(0) }),
  spec: z.looseObject({
    replicas: z.number().optional(),
    updateStrategy: z
      .looseObject({
        rollingUpdate: z.looseObject({ partition: z.number().optional() }).optional(),
      })
      .optional(),
  }),
  status: z
    .looseObject({
      observedGeneration: z.number().default(0),
      desiredNumberScheduled: z.number().default(0),
      updatedNumberScheduled: z.number().default(0),
      numberAvailable: z.number().default(0),
      replicas: z.number().default(0),
      updatedReplicas: z.number().default(0),
      availableReplicas: z.number().default(0),
      readyReplicas: z.number().default(0),
      conditions: z.array(z.looseObject({ reason: z.string().optional(), message: z.string().optional() })).default([]),
    })
    .prefault({}),
});

/** How far a rollout is: a line to show, and whether it is at its end. Throws `UsageError` where it got stuck. */
export function rolloutProgress(kind: string, name: string, object: PlainObject): { done: boolean; line: string } {
  const { metadata, spec, status } = workloadSchema.parse(object);
  if (status.observedGeneration < metadata.generation)
    return { done: false, line: `Waiting for ${kind} spec update to be observed...` };
  const isDaemonSet = kind === "daemonset";
  const wanted = isDaemonSet ? status.desiredNumberScheduled : (spec.replicas ?? 1);
  // A StatefulSet leaves the pods below its partition as they are.
  const partition = Math.min(spec.updateStrategy?.rollingUpdate?.partition ?? 0, wanted);
  const updated = isDaemonSet ? status.updatedNumberScheduled : status.updatedReplicas;
  const available = isDaemonSet ? status.numberAvailable : (status.availableReplicas ?? status.readyReplicas);
  const stuck = status.conditions.find(({ reason }) => reason === "ProgressDeadlineExceeded");
  if (stuck !== undefined) {
    const advice = hasEarlierRevision(`${kind}s`, object.metadata)
      ? `Undo it with \`bramble rollout undo ${kind} ${name}\``
      : `See why with \`bramble describe ${kind} ${name}\``;
    throw new UsageError(`${stuck.message ?? "The rollout is stuck."} ${advice}`);
  }
  const waiting = `Waiting for ${kind} "${name}" rollout to finish:`;
  const wait = rolloutWait(status.conditions);
  const why = wait === undefined ? "" : ` (${wait})`;
  if (updated < wanted - partition)
    return {
      done: false,
      line: `${waiting} ${updated} out of ${wanted - partition} new pods have been updated...${why}`,
    };
  if (kind === "deployment" && status.replicas > updated)
    return { done: false, line: `${waiting} ${status.replicas - updated} old replicas are pending termination...` };
  if (available < wanted)
    return { done: false, line: `${waiting} ${available} of ${wanted} updated pods are available...` };
  return { done: true, line: `${kind} "${name}" successfully rolled out` };
}

export async function rolloutStatus(
  session: ObjectSession,
  words: readonly string[],
  { watch, timeoutMs }: { readonly watch: boolean; readonly timeoutMs: number },
): Promise<void> {
  const target = parseTarget(session.kinds, words);
  requireRollout(target);
  const collection = session.pathOf({ kind: target.kind, name: undefined });
  const show = (object: PlainObject) => {
    const { done, line } = rolloutProgress(target.kind.singular, target.name, object);
    session.io.out(`${line}\n`);
    return done;
  };
  const first = plainObject(await session.ask({ method: "GET", path: session.pathOf(target) }));
  if (show(first) || !watch) return;
  const timeout = timeoutMs === 0 ? undefined : AbortSignal.timeout(timeoutMs);
  const signal = timeout === undefined ? session.io.signal : AbortSignal.any([session.io.signal, timeout]);
  let resourceVersion = first.metadata.resourceVersion ?? "0";
  while (!signal.aborted) {
    const query = { watch: "true", resourceVersion, fieldSelector: `metadata.name=${target.name}` };
    try {
      for await (const { type, object } of session.api.watch({ method: "GET", path: collection, query }, signal)) {
        if (type === "ERROR") throw ApiError.fromReply(500, object);
        if (type === "DELETED") throw new UsageError(`${shownName(target.kind, target.name)} was deleted`);
        const next = plainObject(object);
        resourceVersion = next.metadata.resourceVersion ?? resourceVersion;
        if (type !== "BOOKMARK" && show(next)) return;
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
  if (timeout?.aborted === true)
    throw new UsageError(
      `the rollout is not complete yet: see \`bramble describe ${target.kind.singular} ${target.name}\``,
    );
}

/** Throws `UsageError` for Kubernetes' own kinds without a rollout. Kinds of applications may have one. */
function requireRollout({ kind: { group, plural, singular } }: Target): void {
  if (["", "apps", "batch"].includes(group) && revisionResource(plural) === undefined)
    throw new UsageError(`a ${singular} has no rollout: use a deployment, daemonset or statefulset`);
}

export async function restartRollout(session: ObjectSession, words: readonly string[]): Promise<void> {
  const target = parseTarget(session.kinds, words);
  requireRollout(target);
  const annotations = { "kubectl.kubernetes.io/restartedAt": formatTime(session.io.nowMs()) };
  const body = { spec: { template: { metadata: { annotations } } } };
  const contentType = "application/merge-patch+json";
  await session.ask({ method: "PATCH", path: session.pathOf(target), contentType, body });
  session.io.out(`${shownName(target.kind, target.name)} restarted\n`);
}

/** A paused Deployment keeps its pods, however its template changes. */
export async function setPaused(session: ObjectSession, words: readonly string[], isPaused: boolean): Promise<void> {
  const target = parseTarget(session.kinds, words);
  if (target.kind.singular !== "deployment")
    throw new UsageError(
      `the rollout of a ${target.kind.singular} cannot be paused or resumed: only a deployment's can`,
    );
  const body = { spec: { paused: isPaused } };
  await session.ask({
    method: "PATCH",
    path: session.pathOf(target),
    contentType: "application/merge-patch+json",
    body,
  });
  session.io.out(`${shownName(target.kind, target.name)} ${isPaused ? "paused" : "resumed"}\n`);
}

export async function rolloutHistory(session: ObjectSession, words: readonly string[]): Promise<void> {
  const target = parseTarget(session.kinds, words);
  const revisions = await readRevisions(session, target);
  const rows = revisions.map(({ revision, cause = "<none>" }) => [String(revision), cause]);
  session.io.out(`${shownName(target.kind, target.name)}\n${textTable([["REVISION", "CHANGE-CAUSE"], ...rows])}`);
}

/** Back to a revision, or to the one before the current; 0 means that. */
export async function undoRollout(session: ObjectSession, words: readonly string[], toRevision: number): Promise<void> {
  const target = parseTarget(session.kinds, words);
  const revisions = await readRevisions(session, target);
  const chosen = toRevision === 0 ? revisions.at(-2) : revisions.find(({ revision }) => revision === toRevision);
  if (chosen === undefined) {
    const known = revisions.map(({ revision }) => revision).join(", ");
    throw new UsageError(`there is no such revision: available are ${known || "none"}`);
  }
  await session.ask({
    method: "PATCH",
    path: session.pathOf(target),
    contentType: "application/strategic-merge-patch+json",
    body: chosen.data,
  });
  session.io.out(`${shownName(target.kind, target.name)} rolled back\n`);
}

/** Throws `UsageError` for kinds without revisions. */
async function readRevisions(session: ObjectSession, target: Target): Promise<readonly WorkloadRevision[]> {
  const { singular, plural, group } = target.kind;
  const kept = group === "apps" ? revisionResource(plural) : undefined;
  const kind = kept && session.kinds.find(`${kept}.apps`);
  if (kept === undefined || kind === undefined)
    throw new UsageError(`a ${singular} has no revisions: use a deployment, daemonset or statefulset`);
  const { metadata } = plainObject(await session.ask({ method: "GET", path: session.pathOf(target) }));
  const { items } = plainList(await session.ask({ method: "GET", path: session.pathOf({ kind, name: undefined }) }));
  return revisionsOf(kept, items, metadata.uid ?? "");
}
