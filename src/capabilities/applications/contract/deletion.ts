/** Deletes an application in two steps: a plan that the user sees, and then exactly the objects of that plan. */

import { apiPath } from "#api/api-path.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { EndingPods, findUnheardBoards } from "#api/requests/ending-pods.ts";
import { deleteObject, findObject, listObjects } from "#api/requests/plain-objects.ts";
import { workloadResourceNames } from "#api/rules/applications/application-ref.ts";
import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { describeUnheardBoards } from "#api/rules/unheard-boards.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { askEveryMs, find, type RequestSession, warn, withoutServerWarnings } from "#api/typed-requests.ts";
import { projectLabel } from "#capabilities/compose/contract/annotations.ts";
import { readProjectLabel } from "#capabilities/compose/contract/workload-data.ts";
import { sharedWithAnnotation } from "#capabilities/ingress/contract/sharing.ts";
import { listDataOfDeletedClaim, listFullTrashWarnings } from "#capabilities/volumes/contract/trash-space.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { listPodsOf } from "./application-pods.ts";
import { chooseRemovals, type Removals } from "./choose-removals.ts";
import { isNamespaceEmpty } from "./empty-namespace.ts";
import { findProjectKey } from "./kept-secret.ts";
import { findOwnerOfObject, refuseOwned } from "./owner.ts";
import type { ReadApplication } from "./read-application.ts";
import { releaseObjects } from "./release-objects.ts";
import { listRestartWarnings } from "./steer.ts";

export interface DeletionPlan extends Removals {
  /** The namespace that the project has made, if nothing else is in it. It stays if data stays. */
  readonly namespace: PlainObject | undefined;
  readonly warnings: readonly string[];
  readonly pods: readonly Pod[];
  /** The boards with such pods that are away. */
  readonly unheardBoards: readonly string[];
}

/** Without these lists, it is unknown which workloads and data the application has, and what else uses its objects. */
const neededResources: readonly string[] = [
  ...workloadResourceNames,
  "replicasets",
  "pods",
  "services",
  "ingresses",
  "persistentvolumeclaims",
];
/** The other kinds of a namespace that name Secrets or ConfigMaps. */
const readerResources = ["serviceaccounts", "manifestsources", "mqttbridges", "boardjobs"];
const podsEndMsMax = 60_000;

const unlessForbidden = ignoreStatus(httpStatus.forbidden);

/** Changes nothing. Throws `UsageError` if the application has an owner, or if the user sees too little. */
export async function planDeletion(session: RequestSession, application: ReadApplication): Promise<DeletionPlan> {
  const { name, namespace, unreadable, workloads } = application;
  const send = session.request;
  await refuseOwned(session, application);
  const missing = unreadable.filter((resource) => neededResources.includes(resource));
  if (missing.length > 0)
    throw new UsageError(
      `you may not list the ${missing.join(", ")} of ${namespace}, so it is not known what belongs to ${name} alone: ask for the role edit, or delete its objects one by one`,
    );
  const key = findProjectKey(application);
  const lists = await Promise.all(
    readerResources.map((resource) => listObjects(send, { resource, namespace }).catch(unlessForbidden)),
  );
  const removals = chooseRemovals(application, {
    readers: lists.includes(undefined) ? undefined : lists.flatMap((list) => list ?? []),
    owned: await findOwnedParts(session, application),
    devices: key === undefined ? [] : await listDevices(send, key),
  });
  const going = [...removals.remove, ...removals.data];
  const home =
    key && (await findObject(send, apiPath({ resource: "namespaces", name: namespace })).catch(unlessForbidden));
  const isOwnHome = home && readProjectLabel(home) === key && (await isNamespaceEmpty(send, namespace, going));
  const pods = asPods(listPodsOf(application, workloads));
  const unheardBoards = await findUnheardBoards(session, pods);
  return {
    ...removals,
    namespace: isOwnHome && (await mayDelete(send, home)) ? home : undefined,
    pods,
    unheardBoards,
    warnings: [
      ...(unheardBoards.length > 0 ? [`${describeUnheardBoards(unheardBoards)}.`] : []),
      ...unreadable.map((resource) => `Its ${resource} stay, if it has any, because you may not list them.`),
      ...going
        .filter(({ metadata }) => metadata.annotations?.[sharedWithAnnotation] !== undefined)
        .map(({ kind, metadata }) => `The Ingresses of other namespaces may use the ${kind} ${metadata.name}.`),
      ...removals.data
        .filter(({ metadata }) => isBoardClaim(metadata.name))
        .map(
          ({ metadata }) =>
            `Folders of a board stay in any case. Without the empty claim ${metadata.name}, a new ${name} may start on another board.`,
        ),
      ...listPasswordWarnings(removals),
      ...listRestartWarnings(application),
      ...(await listTrashWarnings(session, removals.data)),
    ],
  };
}

/** Finds the parts that a source or a controller keeps. Helm does not create the claims of a removed release again. */
async function findOwnedParts(session: RequestSession, { parts, workloads }: ReadApplication) {
  const owned = new Map<PlainObject, string>();
  const isOfWorkload = ({ metadata }: PlainObject) =>
    metadata.ownerReferences?.some(
      ({ uid, controller }) => controller && workloads.some((each) => each.metadata.uid === uid),
    );
  for (const part of parts.filter((each) => !isOfWorkload(each))) {
    const owner = await findOwnerOfObject(session, part);
    const isLeftOver = owner?.isSuspended || (owner?.isHelm && workloads.length === 0);
    if (owner !== undefined && !isLeftOver) owned.set(part, `it ${owner.from.replace(/^C(.*)\.$/, "c$1")}`);
  }
  return owned;
}

/** A database's password or an encryption key may exist nowhere else, and data that stays is useless without it. */
function listPasswordWarnings({ remove, data }: Removals): string[] {
  const secrets = remove.filter((object) => object.kind === "Secret" && object["type"] === "Opaque");
  if (secrets.length === 0 || data.every(({ metadata }) => isBoardClaim(metadata.name))) return [];
  return [
    "Its Secrets go to the trash even if its data stays. To keep the data for longer, note its passwords and keys.",
  ];
}

/** Devices have no namespace. A user who may not list them could not have created any. */
async function listDevices(send: SendRequest, key: string): Promise<readonly PlainObject[]> {
  const query = { labelSelector: `${projectLabel}=${key}` };
  return (await listObjects(send, { resource: "devices" }, query).catch(unlessForbidden)) ?? [];
}

async function mayDelete(send: SendRequest, object: PlainObject): Promise<boolean> {
  const trial = deleteObject(send, object, { isDryRun: true }).then(() => true);
  return (await trial.catch(unlessForbidden)) ?? false;
}

async function listTrashWarnings(session: RequestSession, claims: readonly PlainObject[]): Promise<string[]> {
  const warnings: string[] = [];
  for (const claim of claims.filter(({ metadata }) => !isBoardClaim(metadata.name))) {
    const { volumeName } = persistentVolumeClaimResource.schema.parse(claim).spec;
    const volume = volumeName && (await find(session, persistentVolumeResource, volumeName).catch(unlessForbidden));
    if (!volume) continue;
    const trashed = listDataOfDeletedClaim(volume);
    const isRetained = volume.spec.persistentVolumeReclaimPolicy === "Retain";
    const fate = isRetained ? `it stays in the volume ${volumeName}` : "deleting it cannot be undone";
    if (trashed.length === 0) warnings.push(`The data of ${claim.metadata.name} does not go to the trash: ${fate}.`);
    warnings.push(...(await listFullTrashWarnings(session, trashed)));
  }
  return warnings;
}

/** Deletes nothing if the user may not delete everything. Waits for the pods to end, but not for a board that is away. */
export async function deleteApplication(
  session: RequestSession,
  plan: DeletionPlan,
  data: "keep" | "trash",
): Promise<void> {
  const send = session.request;
  const going = [...plan.remove, ...(data === "trash" ? plan.data : [])];
  for (const object of going) await deleteObject(send, object, { isDryRun: true });
  await releaseObjects(send, [...plan.kept.map(({ object }) => object), ...(data === "keep" ? plan.data : [])], going);
  // A Service without pods would raise an alert, and the pods keep their isolation until they have ended.
  // Without the Project, the services that are left would roll out by themselves.
  const first = ["Ingress", "Service"].flatMap((kind) => going.filter((object) => object.kind === kind));
  const last = ["NetworkPolicy", "Project"].flatMap((kind) => going.filter((object) => object.kind === kind));
  for (const object of new Set([...first, ...going])) if (!last.includes(object)) await deleteObject(send, object);
  await waitForPods(session, plan);
  for (const object of last) await deleteObject(send, object);
  const { namespace } = plan;
  if (namespace === undefined || (data === "keep" && plan.data.length > 0)) return;
  const quiet = withoutServerWarnings(session).request;
  if (await isNamespaceEmpty(quiet, namespace.metadata.name ?? "", going)) await deleteObject(quiet, namespace);
}

async function waitForPods(session: RequestSession, { pods, unheardBoards }: DeletionPlan): Promise<void> {
  const [first] = pods;
  if (first === undefined) return;
  const uids = new Set(pods.map(({ metadata }) => metadata.uid));
  const ending = new EndingPods(session, pods, unheardBoards);
  const [late] = await poll(session.io, { everyMs: askEveryMs, timeoutMs: podsEndMsMax }, async (isLate) => {
    const listed = await listObjects(session.request, { resource: "pods", namespace: first.metadata.namespace });
    const awaited = await ending.listAwaited(asPods(listed).filter(({ metadata }) => uids.has(metadata.uid)));
    return (awaited.length === 0 || isLate()) && awaited;
  });
  await ending.finish();
  if (late !== undefined)
    warn(session.io, `the pod ${late.metadata.name} has not ended yet. It ends when its board is online.`);
}

/** Pods are not parsed, because their schema is too large for the dashboard. */
function asPods(objects: readonly unknown[]): readonly Pod[] {
  return objects as readonly Pod[];
}
