/** Decides what is kept of an application whose objects are deleted one by one. Pure. */

import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { applicationKey } from "#api/rules/applications/application-ref.ts";
import type { Application } from "#api/rules/applications/find-applications.ts";
import { annotationsToRestore } from "#api/rules/applications/first-created.ts";
import { findPodTemplate } from "#api/rules/applications/object-uses.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "#api/volume-names.ts";
import { hasSameFiles } from "#capabilities/compose/contract/kept-files.ts";
import { isClaimObject, readProjectLabel } from "#capabilities/compose/contract/workload-data.ts";
import { deviceResource } from "#capabilities/devices/contract/device.ts";
import { hadDirectory } from "#capabilities/volumes/contract/volume-creation.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { isVariantOf } from "../contract/choose-removals.ts";
import {
  type DeletedApplication,
  type FormerVolume,
  findFile,
  isWorkload,
} from "../contract/deleted/deleted-application.ts";
import { findKeptSecret, findProjectKey } from "../contract/kept-secret.ts";

export interface NamespaceContents {
  readonly home: PlainObject;
  readonly objects: readonly PlainObject[];
  readonly devices: readonly PlainObject[];
  readonly volumes: ReadonlyMap<string, PersistentVolume>;
}

/** Returns undefined for an application that has neither data nor a Compose file. */
export function buildRecord(
  application: Application,
  { home, objects, devices, volumes }: NamespaceContents,
  deletedMs: number,
): DeletedApplication | undefined {
  const { namespace, name, type, workloads, parts, shared } = application;
  const whole = { ...application, objects, unreadable: [] };
  const file = findKeptSecret(whole);
  const used = [...workloads, ...parts, ...shared.map(({ object }) => object)];
  const claims = used.filter(isClaimObject);
  if (file === undefined && claims.length === 0) return undefined;
  const key = findProjectKey(whole);
  const isOwnDevice = (device: PlainObject) =>
    key !== undefined &&
    readProjectLabel(device) === key &&
    deviceResource.schema.parse(device).spec.namespaces.includes(namespace);
  const further = objects.filter(
    (object) => used.some((base) => isVariantOf(object, base)) || workloads.some((each) => isLoginOf(object, each)),
  );
  const kept = new Set([...(file ? [file] : []), ...used, ...further, ...devices.filter(isOwnDevice)]);
  return {
    namespace,
    name,
    type,
    deletedMs,
    home: toManifest(home),
    objects: Array.from(kept, toManifest),
    volumes: claims.flatMap((claim) => describeVolume(claim, volumes) ?? []),
  };
}

/** A pod needs its account and its logins to registries, although they belong to no application. */
function isLoginOf({ kind, metadata }: PlainObject, workload: PlainObject): boolean {
  if (kind !== "ServiceAccount" && kind !== "Secret") return false;
  const { serviceAccountName, imagePullSecrets = [] } = findPodTemplate(workload)?.spec ?? {};
  if (kind === "ServiceAccount") return metadata.name === serviceAccountName;
  return imagePullSecrets.some(({ name }) => name === metadata.name);
}

export function toManifest(object: PlainObject): PlainObject {
  const { metadata, status: _, ...fields } = object;
  const { namespace, name, uid, labels } = metadata;
  const annotations = annotationsToRestore(object);
  const managedFields = metadata.managedFields?.filter(({ subresource }) => subresource !== "status");
  return { ...fields, metadata: { namespace, name, uid, labels, annotations, managedFields } };
}

/** A claim's user can write any volume's name into it, so the volume must name the claim too. */
function describeVolume(object: PlainObject, volumes: NamespaceContents["volumes"]): FormerVolume | undefined {
  const claim = persistentVolumeClaimResource.schema.parse(object);
  const volume = volumeOfClaim(claim, (name) => volumes.get(name));
  if (volume === undefined) return undefined;
  const board = volume.metadata.labels?.[boardLabel];
  return {
    claim: claim.metadata.name,
    name: volume.metadata.name,
    board,
    hadDirectory: board === undefined || hadDirectory(volume),
    position: volume.status.position,
  };
}

/** Whether two records have the same application. One that was applied again with new claims is another. */
export function isSameApplication(earlier: DeletedApplication, present: DeletedApplication): boolean {
  const pairs = present.objects.flatMap((object) => {
    const before = earlier.objects.find((each) => hasSameName(each, object));
    return before === undefined ? [] : [{ object, isSame: before.metadata.uid === object.metadata.uid }];
  });
  return (
    applicationKey(earlier) === applicationKey(present) &&
    pairs.some(({ isSame }) => isSame) &&
    pairs.every(({ object, isSame }) => isSame || !isClaimObject(object))
  );
}

/**
 * Adds the objects that the same deletion has taken already. Objects that went long ago, or that an apply of other files
 * has pruned, are no longer part of an application that still has workloads.
 */
export function mergeRecords(earlier: DeletedApplication, present: DeletedApplication): DeletedApplication {
  const [before, now] = [earlier, present].map(findFile);
  const isRecent = Math.abs(present.deletedMs - earlier.deletedMs) < lifetimes.deletedApplications.graceMs;
  const hasNewFiles = now !== undefined && (before === undefined || !hasSameFiles(before, now));
  if (present.objects.some(isWorkload) && (!isRecent || hasNewFiles)) return present;
  return {
    ...earlier,
    objects: overlay(earlier.objects, present.objects, hasSameName),
    neighbours: overlay(earlier.neighbours ?? [], present.neighbours ?? [], (one, other) =>
      hasSameName(one.object, other.object),
    ),
    volumes: overlay(earlier.volumes, present.volumes, (one, other) => one.claim === other.claim),
  };
}

function overlay<T>(earlier: readonly T[], present: readonly T[], isSame: (one: T, other: T) => boolean): T[] {
  const renewed = earlier.map((one) => present.find((other) => isSame(one, other)) ?? one);
  return [...new Set([...renewed, ...present])];
}

function hasSameName(one: PlainObject, other: PlainObject): boolean {
  return one.kind === other.kind && one.metadata.name === other.metadata.name;
}
