/**
 * Keeps an application's objects in the transaction that deletes one of them, or their namespace. So it does not matter
 * which program deletes them, or whether it finishes: see `docs/design/applications.md`.
 */

import { createHash } from "node:crypto";
import { z } from "zod";
import { groupOf } from "#api/api-path.ts";
import { isConfigMap, isSecret, isVolume } from "#api/kinds/kind-guards.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { formatTime } from "#api/meta/time.ts";
import { findGroup, workloadResourceNames } from "#api/rules/applications/application-ref.ts";
import { mayTieClaims } from "#api/rules/applications/claim-ties.ts";
import { type Application, findApplications } from "#api/rules/applications/find-applications.ts";
import { type PlainObject, plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import {
  type AdmissionContext,
  type AdmissionRequest,
  mergeSideWrites,
  noSideWrites,
  type SideWrites,
} from "#apiserver/admission/admission.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { encodeObject } from "#apiserver/storage/object-codec.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { isClaimObject } from "#capabilities/compose/contract/workload-data.ts";
import { withoutRevisions } from "#capabilities/rollouts/contract/projects/without-revisions.ts";
import { withRunningValues } from "#capabilities/rollouts/contract/values/running-values.ts";
import { isCopyName } from "#capabilities/rollouts/contract/values/stamped-copies.ts";
import { describeWayBack } from "#capabilities/volumes/contract/restore-command.ts";
import { noteApplication } from "#capabilities/volumes/contract/volume-origin.ts";
import { epochMs } from "#lib/dates.ts";
import { memoize } from "#lib/memoize.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  buildRecordData,
  type DeletedApplication,
  isWorkload,
  readRecord,
  recordPrefix,
  recordsNamespace,
  recordType,
  type StoredRecord,
} from "../contract/deleted/deleted-application.ts";
import { partResources } from "../contract/read-application.ts";
import { buildRecord, isSameApplication, mergeRecords, type NamespaceContents } from "./build-record.ts";
import { isGuard, readNeighbours } from "./read-neighbours.ts";

const keptResources = [...workloadResourceNames, ...partResources].filter(
  (resource) => resource !== "pods" && resource !== "replicasets",
);
const ownerResources: readonly string[] = [...workloadResourceNames, "persistentvolumeclaims"];
const valueResources = ["configmaps", "secrets"];
/** The API's limit of 1 MiB for a Secret, in base64 and with a margin. It holds for all records of one deletion. */
const dataLengthMax = 1_300_000;

const encodeRecord = memoize(buildRecordData);

export const applicationsApiPlugin: ApiPlugin = {
  admission: {
    validate: [(context, request) => (mayEndApplication(request) ? keepOrWarn(context, request) : undefined)],
  },
};

/** One object that cannot be read must not make all others of its namespace undeletable. */
function keepOrWarn(context: AdmissionContext, request: AdmissionRequest): Promise<SideWrites | undefined> {
  return keep(context, request).catch((thrown: unknown) => {
    if (!(thrown instanceof z.ZodError)) throw thrown;
    request.warn("an object of the namespace cannot be read, so only the data of its applications can be restored");
    return undefined;
  });
}

function mayEndApplication({ operation, resource, name, oldObject }: AdmissionRequest): boolean {
  if (operation !== "DELETE" || oldObject === undefined || oldObject.metadata.deletionTimestamp !== undefined)
    return false;
  const { group, plural } = resource;
  if (group !== groupOf(plural) || isCopyName(name) || controllerOf(oldObject) !== undefined) return false;
  return plural === "namespaces" || (keptResources.includes(plural) && mayBeKept(oldObject));
}

/** False for a workload that has no claim, and belongs to no project or release. A namespace may have thousands. */
function mayBeKept(object: ApiObject): boolean {
  return !isWorkload(object) || findGroup(object.metadata) !== undefined || mayTieClaims(object);
}

async function keep(context: AdmissionContext, request: AdmissionRequest): Promise<SideWrites | undefined> {
  const isWhole = request.namespace === undefined;
  const found = await findAffected(context, request);
  if (found === undefined) return undefined;
  const { affected, contents } = found;
  const built = affected.flatMap((application) => {
    const own = buildRecord(application, contents, epochMs(context.clock.now()));
    return own === undefined ? [] : { application, own };
  });
  const taken = new Set(built.flatMap(({ own }) => own.objects.map(({ metadata }) => metadata.uid)));
  const neighbours = await readNeighbours(context, request.namespace ?? request.name, { isWhole, taken });
  // Read last, so that the records have every object that another deletion has taken meanwhile.
  const stored = await readCollection(context.fleet, secretResource, recordsNamespace);
  const records = stored.flatMap(({ object }) => readRecord(object) ?? []);
  let writes = noSideWrites;
  let lengthLeft = dataLengthMax;
  for (const [index, { application, own }] of built.entries()) {
    const present = { ...own, neighbours };
    const earlier = records.find(({ deleted }) => isSameApplication(deleted, present));
    const whole = earlier === undefined ? present : mergeRecords(earlier.deleted, present);
    // The rest of the namespace must leave space for the applications that follow.
    const deleted = shrink(whole, lengthLeft, lengthLeft / (built.length - index));
    if (deleted.isTooLarge === true && earlier?.deleted.isTooLarge !== true)
      request.warn(`the objects of ${application.name} are too large to keep: only its data can be restored`);
    else if (deleted !== whole)
      request.warn(
        `the namespace is too large to keep: ${application.name} returns only with policies, quotas and roles`,
      );
    if (measure(deleted) > lengthLeft) continue;
    if (isWhole && application.workloads.length > 0)
      request.warn(`the namespace has an application. ${describeWayBack(application)}`);
    if (sameJson(encodeRecord(deleted), earlier?.secret["data"])) continue;
    lengthLeft -= measure(deleted);
    writes = mergeSideWrites(writes, putRecord(context, deleted, earlier));
    writes = mergeSideWrites(writes, await markVolumes(context, application, present));
  }
  return writes;
}

/** Gives up the rest of the namespace first, and then all but the claims. The guards stay in any case. */
function shrink(whole: DeletedApplication, lengthMax: number, share: number): DeletedApplication {
  const guards = whole.neighbours?.filter(({ object }) => isGuard(object));
  const guarded = guards?.length === whole.neighbours?.length ? whole : { ...whole, neighbours: guards };
  if (measure(whole) <= share) return whole;
  if (measure(guarded) <= lengthMax) return guarded;
  return { ...guarded, objects: whole.objects.filter(isClaimObject), isTooLarge: true };
}

/** Returns undefined if nothing is to keep. The applications of a namespace that is being deleted were kept when that began. */
async function findAffected(
  { fleet, builtInKinds }: AdmissionContext,
  { namespace, name, oldObject }: AdmissionRequest,
) {
  const home = (await fleet.get(objectKey(namespaceResource, { name: namespace ?? name })))?.object;
  if (home === undefined || oldObject === undefined || home.metadata.deletionTimestamp !== undefined) return undefined;
  const read = async (plurals: readonly string[]) => {
    const kinds = builtInKinds.stored.filter(
      ({ group, plural }) => plurals.includes(plural) && group === groupOf(plural),
    );
    const lists = await Promise.all(kinds.map((kind) => readCollection(fleet, kind, home.metadata.name)));
    return lists.flat().map(({ object }) => object);
  };
  const isAffected = ({ workloads, parts }: Application) =>
    namespace === undefined || [...workloads, ...parts].some(({ metadata }) => metadata.uid === oldObject.metadata.uid);
  const mayHaveRecord = ({ type, parts, shared }: Application) =>
    type === "compose" || [...parts, ...shared.map(({ object }) => object)].some(isClaimObject);
  const listAffected = (objects: readonly PlainObject[]) =>
    findApplications(objects).filter(isAffected).filter(mayHaveRecord);
  // Most namespaces have neither claims nor projects, and their deletions must not pay for reading all Services.
  const owners = (await read(ownerResources)).filter(mayBeKept);
  if (namespace !== undefined && owners.length === 0 && findGroup(oldObject.metadata) === undefined) return undefined;
  // The values are read only when they are needed, because they are many, large and encrypted.
  const others = await read(keptResources.filter((each) => ![...ownerResources, ...valueResources].includes(each)));
  const frame = [...owners, ...others].map(toPlain);
  const isValue = isSecret(oldObject) || isConfigMap(oldObject);
  if (listAffected(isValue ? [...frame, toPlain(oldObject)] : frame).length === 0) return undefined;
  const values = await read([...valueResources, "serviceaccounts", "rolloutstates"]);
  const objects = withRunningValues([...owners, ...others, ...values])
    .map(withoutRevisions)
    .map(toPlain);
  const volumes = (await read(["persistentvolumes"])).filter(isVolume);
  const contents: NamespaceContents = {
    home: toPlain(home),
    objects,
    devices: (await read(["devices"])).map(toPlain),
    volumes: new Map(volumes.map((volume) => [volume.metadata.name, volume])),
  };
  return { affected: listAffected(objects), contents };
}

function toPlain(object: ApiObject): PlainObject {
  return plainObjectSchema.parse(object);
}

function measure(deleted: DeletedApplication): number {
  return Object.values(encodeRecord(deleted)).join("").length;
}

function putRecord(
  { newUid, clock }: AdmissionContext,
  deleted: DeletedApplication,
  earlier: StoredRecord | undefined,
): SideWrites {
  // Deletions of one application that are decided at the same time choose the same name, so one record results.
  const id = earlier?.id ?? chooseId(deleted);
  const { uid = newUid(), creationTimestamp = formatTime(clock.now()) } = earlier?.secret.metadata ?? {};
  const metadata = { name: recordPrefix + id, namespace: recordsNamespace, uid, creationTimestamp };
  const secret = { apiVersion: "v1", kind: "Secret", metadata, type: recordType, data: encodeRecord(deleted) };
  const key = objectKey(secretResource, metadata);
  return { compares: [], mutations: [{ type: "put", key, value: encodeObject(secret) }] };
}

function chooseId({ namespace, name, type, objects }: DeletedApplication): string {
  const uids = objects.map(({ metadata }) => metadata.uid).sort();
  return createHash("sha256")
    .update(JSON.stringify([namespace, name, type, uids]))
    .digest("hex")
    .slice(0, 10);
}

/** Tells the boards which claims belong together. The claims of a project or a release have that in their labels. */
async function markVolumes(
  { fleet }: AdmissionContext,
  { name, parts }: Application,
  { volumes }: DeletedApplication,
): Promise<SideWrites> {
  const unlabelled = parts.filter((part) => isClaimObject(part) && findGroup(part.metadata) === undefined);
  let writes = noSideWrites;
  for (const former of volumes.filter(({ claim }) => unlabelled.some(({ metadata }) => metadata.name === claim))) {
    const key = objectKey(persistentVolumeResource, former);
    const { object: volume, modRevision } = (await fleet.get(key)) ?? {};
    if (volume === undefined || modRevision === undefined || !isVolume(volume) || former.board === undefined) continue;
    const annotations = { ...volume.metadata.annotations, ...noteApplication(volume, name) };
    if (sameJson(annotations, volume.metadata.annotations)) continue;
    const value = encodeObject({ ...volume, metadata: { ...volume.metadata, annotations } });
    writes = mergeSideWrites(writes, { compares: [{ key, modRevision }], mutations: [{ type: "put", key, value }] });
  }
  return writes;
}
