/** The wait of `bramble delete`. It says what it waits for, and does not wait for a board that is away. */
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { checkBoardsEveryMs, EndingPods, findUnheardBoards } from "#api/requests/ending-pods.ts";
import { listObjects } from "#api/requests/plain-objects.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { describeUnheardBoards, describeWaitForWriters, listBoardsOfPods } from "#api/rules/unheard-boards.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { successBody } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { poll } from "#lib/poll.ts";
import type { ObjectSession } from "./object-session.ts";
import { type PlainObject, parsePlainObject } from "./plain-object.ts";
import type { ServedKind } from "./served-kinds.ts";

export interface DeletionTarget {
  readonly kind: ServedKind;
  readonly name: string;
  readonly namespace: string | undefined;
}

export interface DeletedTarget extends DeletionTarget {
  readonly uid: string | undefined;
}

const askEveryMs = 250;
/** The fleet needs less than this many checks to give up the pods of a board that is away, if it may. */
const stuckChecksMax = 4;
const claims = "persistentvolumeclaims";
const resourcesWithPods = [
  "namespaces",
  "pods",
  claims,
  "daemonsets",
  "deployments",
  "jobs",
  "replicasets",
  "statefulsets",
];

/** Notes the pods that end with the targets, and warns of their boards that are away. Call it before the deletion. */
export async function followPods(session: ObjectSession, targets: readonly DeletionTarget[]): Promise<EndingPods> {
  const ending = targets.filter(({ kind }) => kind.plural !== claims);
  const pods = await listPodsOf(session, ending);
  const away = await findUnheardBoards(session, pods);
  // The API warns of a namespace's boards.
  if (away.length > 0 && !ending.some(({ kind }) => kind.plural === "namespaces"))
    session.io.err(`Warning: ${describeUnheardBoards(away)}\n`);
  return new EndingPods(session, pods, away);
}

/**
 * Waits until the object is gone, or replaced by a new object with the same name. Throws `UsageError` if a namespace or
 * claim has to stay until a board returns.
 */
export async function waitUntilGone(session: ObjectSession, target: DeletedTarget, ending: EndingPods): Promise<void> {
  const path = session.pathOf(target, target.namespace);
  const shown = `${target.kind.singular}/${target.name}`;
  let checkMs = session.io.nowMs() + checkBoardsEveryMs;
  let stuckChecks = 0;
  let lastCause: string | undefined;
  let explained: string | undefined;
  await poll(session.io, { everyMs: askEveryMs }, async () => {
    const reply = await session.reply({ method: "GET", path });
    if (reply.status === 404) return true;
    const object = parsePlainObject(successBody(reply));
    if (target.uid !== undefined && object.metadata.uid !== target.uid) return true;
    if (session.io.nowMs() < checkMs) return false;
    const pods = await listPodsOf(session, [target]);
    const [awaited] = await ending.listAwaited(pods.filter(isTerminating));
    checkMs = session.io.nowMs() + checkBoardsEveryMs;
    const isStuck = awaited === undefined && pods.length > 0 && pods.every(isTerminating);
    stuckChecks = isStuck ? stuckChecks + 1 : 0;
    if (isStuck && target.kind.plural === "pods") return true;
    if (stuckChecks === stuckChecksMax && ["namespaces", claims].includes(target.kind.plural))
      throw new UsageError(`${shown} stays for now, because ${describeWaitForWriters(listBoardsOfPods(pods))}`);
    const cause = awaited === undefined && !isStuck ? explainWait(object, pods) : undefined;
    // Every deletion passes through such states, so only one that lasts is told.
    if (cause !== undefined && cause === lastCause && cause !== explained) {
      session.io.err(`Waiting for ${shown}: ${toOneLine(cause)}\n`);
      explained = cause;
    }
    lastCause = cause;
    return false;
  });
}

function explainWait({ kind, metadata, status }: PlainObject, pods: readonly Pod[]): string | undefined {
  const user = pods.find((pod) => !isTerminating(pod));
  if (kind === "PersistentVolumeClaim" && user !== undefined)
    return `the pod ${user.metadata.name} uses it: delete that pod's workload`;
  const { conditions = [] } = (kind === "Namespace" ? (status ?? {}) : {}) as Pick<Pod["status"], "conditions">;
  const causes = conditions.filter((condition) => condition.status === "True").map(({ message }) => message);
  if (causes.length > 0) return causes.join(". ");
  const { finalizers } = metadata;
  return Array.isArray(finalizers) ? `it has the finalizers ${finalizers.join(", ")}` : undefined;
}

/** Lists the unfinished pods that belong to the targets or use them. Leaves out those that the user may not list. */
async function listPodsOf(session: ObjectSession, targets: readonly DeletionTarget[]): Promise<readonly Pod[]> {
  const found: Pod[] = [];
  const concerned = targets.filter(({ kind }) => resourcesWithPods.includes(kind.plural));
  const byNamespace = Map.groupBy(concerned, ({ kind, name, namespace }) => (kind.namespaced ? namespace : name));
  for (const [namespace, here] of byNamespace) {
    const listing = listObjects(session.request, { resource: "pods", namespace });
    const pods: readonly unknown[] = (await listing.catch(ignoreStatus(httpStatus.forbidden))) ?? [];
    found.push(...(pods as readonly Pod[]).filter((pod) => here.some((target) => belongsTo(pod, target))));
  }
  return found.filter((pod) => !isPodFinished(pod));
}

function belongsTo(pod: Pod, { kind: { plural }, name }: DeletionTarget): boolean {
  if (plural === "namespaces") return true;
  if (plural === "pods") return pod.metadata.name === name;
  if (plural === claims) return claimsOfPod(pod).some((claim) => claim.name === name);
  const owner = podOwner(pod);
  return owner?.resource === plural && owner.name === name;
}
