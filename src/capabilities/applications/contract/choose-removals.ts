/** Decides which objects go with an application. Pure. An object stays if another may need it, or if that is unknown. */

import { findGroup } from "#api/rules/applications/application-ref.ts";
import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import { findPodTemplate } from "#api/rules/applications/object-uses.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { isMarkedToKeep } from "#api/rules/manifests/plan-prune.ts";
import { externalAnnotation } from "#capabilities/compose/contract/separate-project.ts";
import { isClaimObject } from "#capabilities/compose/contract/workload-data.ts";
import { deviceResource } from "#capabilities/devices/contract/device.ts";
import { deviceResourceName } from "#capabilities/devices/contract/device-names.ts";
import { certificateVersionAnnotation } from "#capabilities/ingress/contract/made-secrets.ts";
import { variantBaseName } from "#capabilities/rollouts/contract/values/variant.ts";
import { findKeptSecret } from "./kept-secret.ts";
import type { ReadApplication } from "./read-application.ts";

export interface Removals {
  /** The objects that go in any case. */
  readonly remove: readonly PlainObject[];
  /** The claims, which go only if the user chooses that. */
  readonly data: readonly PlainObject[];
  /** The objects that stay, each with a reason such as `wiki uses it too`. */
  readonly kept: readonly { readonly object: PlainObject; readonly reason: string }[];
}

interface RemovalContext {
  /** The namespace's other objects that may name a Secret or ConfigMap; undefined if some could not be listed. */
  readonly readers: readonly PlainObject[] | undefined;
  /** The parts that something else would create again, each with its origin. */
  readonly owned: ReadonlyMap<PlainObject, string>;
  /** The Devices of the application's project. */
  readonly devices: readonly PlainObject[];
}

export function chooseRemovals(application: ReadApplication, context: RemovalContext): Removals {
  const { workloads, parts, shared, objects } = application;
  const kept = shared.map(({ object, users }) => ({ object, reason: `it is also used by ${users.join(", ")}` }));
  const going: PlainObject[] = [];
  for (const object of [...parts, ...context.devices]) {
    const reason = findReasonToKeep(object, application, context);
    if (reason === undefined) going.push(object);
    else kept.push({ object, reason });
  }
  const variants = objects.filter((object) => going.some((base) => isVariantOf(object, base)));
  const claims = going.filter(isClaimObject);
  // The empty claim that binds a project to a board must stay for as long as data stays there.
  const mayHaveFolders = workloads.length === 0 || workloads.some(mountsBoardPath);
  const data = mayHaveFolders || claims.some(({ metadata }) => !isBoardClaim(metadata.name)) ? claims : [];
  const others = going.filter((object) => !data.includes(object));
  const keptFile = findKeptSecret(application);
  return { remove: [...new Set([...workloads, ...others, ...variants, ...(keptFile ? [keptFile] : [])])], data, kept };
}

function mountsBoardPath(workload: PlainObject): boolean {
  return findPodTemplate(workload)?.spec.volumes?.some(({ hostPath }) => hostPath !== undefined) ?? false;
}

function findReasonToKeep(object: PlainObject, application: ReadApplication, context: RemovalContext) {
  const { kind, metadata } = object;
  const { readers, owned } = context;
  const isMade = findGroup(metadata)?.name === application.name;
  if (owned.has(object)) return owned.get(object);
  if (isMarkedToKeep(object)) return "it is marked to be kept";
  const isExternal = metadata.annotations?.[externalAnnotation] && !isBoardClaim(metadata.name);
  if (isClaimObject(object)) return isExternal ? "its volume is external" : undefined;
  if (kind === "Device") return findOtherDeviceUser(object, application);
  if (kind !== "Secret" && kind !== "ConfigMap") return undefined;
  const ingresses = application.objects.filter((each) => each.kind === "Ingress" && !application.parts.includes(each));
  const reader = [...ingresses, ...(readers ?? [])].find((each) => mentions(each, metadata.name));
  if (reader !== undefined) return `the ${reader.kind} ${reader.metadata.name} may use it`;
  if (isMade || metadata.annotations?.[certificateVersionAnnotation] !== undefined) return undefined;
  if (object["type"] === "kubernetes.io/tls") return "it has a certificate that the fleet cannot order again";
  // The fleet's own settings, such as a BackupSchedule, name the Secrets of this namespace.
  const isUnknown = readers === undefined || metadata.namespace === "kube-system";
  return isUnknown ? "it is not known whether something else uses it" : undefined;
}

export function isVariantOf({ kind, metadata }: PlainObject, base: PlainObject): boolean {
  const { name = "", labels } = metadata;
  return kind === base.kind && variantBaseName({ metadata: { name, labels } }) === base.metadata.name;
}

/** Whether a setting of the object has this text. Its own name and labels, and the names of Services, do not count. */
function mentions({ apiVersion: _, kind, metadata, status: __, ...fields }: PlainObject, name: string | undefined) {
  const settings = kind === "Ingress" ? [] : fields;
  const annotations = Object.values(metadata.annotations ?? {}).map((value) => value.replace(/^[\w-]+\//, ""));
  return JSON.stringify([settings, annotations]).includes(JSON.stringify(name));
}

function findOtherDeviceUser(device: PlainObject, { namespace, objects, workloads }: ReadApplication) {
  const { namespaces = [] } = deviceResource.schema.parse(device).spec;
  if (namespaces.some((each) => each !== namespace)) return "other namespaces may use it";
  const resource = JSON.stringify(deviceResourceName(device.metadata.name ?? ""));
  const user = objects
    .filter((each) => each.metadata.ownerReferences === undefined && !workloads.includes(each))
    .find(({ spec }) => JSON.stringify(spec ?? {}).includes(resource));
  return user && `it is also used by ${user.metadata.name}`;
}
