/** Finds applications among objects, from their labels and references: see `docs/design/applications.md`. */
import { rootCaName } from "../../root-ca-name.ts";
import type { PlainObject } from "../manifests/manifest-object.ts";
import {
  type ApplicationRef,
  applicationKey,
  applicationOfWorkload,
  compareApplications,
  findGroup,
  workloadResourceNames,
} from "./application-ref.ts";
import { findPodTemplate, matchReadObjects, readIngressUses, scalesWorkload, selectsPods } from "./object-uses.ts";

export interface Application extends ApplicationRef {
  /** Empty for a project that was taken down, and has left its claims. */
  readonly workloads: readonly PlainObject[];
  /** The other objects that belong to this application alone. */
  readonly parts: readonly PlainObject[];
  /** The objects that it has made or uses, but that also belong to these others. */
  readonly shared: readonly { readonly object: PlainObject; readonly users: readonly string[] }[];
}

/** An application, or something else that uses objects, such as a pod without a workload. */
interface User {
  readonly ref: ApplicationRef;
  readonly isApplication: boolean;
}

const selectingKinds = ["Service", "NetworkPolicy", "PodDisruptionBudget"];

/** Groups the objects of any namespaces. The result is sorted by namespace and name. */
export function findApplications(objects: readonly PlainObject[]): Application[] {
  return [...Map.groupBy(objects, ({ metadata }) => metadata.namespace ?? "")]
    .flatMap(([namespace, own]) => (namespace === "" ? [] : findInNamespace(namespace, own)))
    .sort(compareApplications);
}

function findInNamespace(namespace: string, all: readonly PlainObject[]): Application[] {
  const objects = all.filter((object) => !isMadeByAnother(object, all));
  const users = findUsers(namespace, objects);
  const refs = new Map(
    [...users.values()].flat().flatMap(({ ref, isApplication }) => (isApplication ? [[applicationKey(ref), ref]] : [])),
  );
  return Array.from(refs, ([key, ref]) => {
    const listOthers = (object: PlainObject) => (users.get(object) ?? []).filter((each) => !isUser(each, key));
    const own = objects.filter((object) => users.get(object)?.some((each) => isUser(each, key)));
    const workloads = own.filter(isWorkload);
    const rest = own.filter((object) => !isWorkload(object));
    return {
      ...ref,
      workloads,
      parts: rest.filter((object) => listOthers(object).length === 0),
      shared: rest
        .map((object) => ({ object, users: [...new Set(listOthers(object).map((each) => each.ref.name))] }))
        .filter(({ users }) => users.length > 0),
    };
  });
}

function isUser({ ref }: User, key: string): boolean {
  return applicationKey(ref) === key;
}

/** Returns the maker and the users of each object. */
function findUsers(namespace: string, objects: readonly PlainObject[]): ReadonlyMap<PlainObject, readonly User[]> {
  const users = new Map(objects.map((object) => [object, findMakers(namespace, object)]));
  const add = (object: PlainObject, added: readonly User[] = []) => users.get(object)?.push(...added);
  const listKind = (kind: string) => objects.filter((object) => object.kind === kind);
  for (const runner of objects) {
    const template = findPodTemplate(runner);
    if (template === undefined) continue;
    const isRead = matchReadObjects(runner, template);
    const isUsed = (object: PlainObject) =>
      selectingKinds.includes(object.kind)
        ? selectsPods(object, template)
        : isRead(object) || scalesWorkload(object, runner);
    for (const object of objects) if (!isOfNamespace(object) && isUsed(object)) add(object, users.get(runner));
  }
  for (const ingress of listKind("Ingress")) {
    const { services, secrets } = readIngressUses(ingress);
    const backends = listKind("Service").filter(({ metadata }) => services.includes(metadata.name ?? ""));
    for (const service of backends) {
      const behind = users.get(service) ?? [];
      add(ingress, behind.length > 0 ? behind : [toStranger(namespace, service)]);
    }
    const served = users.get(ingress) ?? [];
    for (const secret of listKind("Secret").filter(({ metadata }) => secrets.includes(metadata.name ?? "")))
      add(secret, served.length > 0 ? served : [toStranger(namespace, ingress)]);
  }
  return users;
}

/** Returns a list with the application that an object is or has the labels of, or an empty one. */
function findMakers(namespace: string, object: PlainObject): User[] {
  const { kind, metadata } = object;
  if (kind === "Pod" || kind === "ReplicaSet") return [toStranger(namespace, object)];
  const application = findGroup(metadata);
  if (application !== undefined || isWorkload(object)) {
    const entry = { namespace, resource: toResource(kind), name: metadata.name ?? "", application };
    return [{ ref: applicationOfWorkload(entry), isApplication: true }];
  }
  return [];
}

function toStranger(namespace: string, { kind, metadata }: PlainObject): User {
  return { ref: { namespace, type: kind, name: `the ${kind} ${metadata.name}` }, isApplication: false };
}

function toResource(kind: string): string {
  return `${kind.toLowerCase()}s`;
}

function isWorkload({ kind }: PlainObject): boolean {
  return workloadResourceNames.some((resource) => resource === toResource(kind));
}

/**
 * Whether a controller has made the object for one of the others, and deletes it with that: a ReplicaSet, a CronJob's Job.
 * A claim that outlasts its pod is data, whoever owns it. A service that its Project owns still runs on some boards.
 */
function isMadeByAnother({ kind, metadata }: PlainObject, all: readonly PlainObject[]): boolean {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller === true);
  if (kind === "PersistentVolumeClaim" && owner?.kind !== "Pod") return false;
  return owner !== undefined && owner.kind !== "Project" && all.some((other) => other.metadata.uid === owner.uid);
}

/** Whether the object serves any pod of its namespace, so that a reference to it does not make it an application's. */
function isOfNamespace({ kind, metadata, type }: PlainObject): boolean {
  if (kind === "ConfigMap") return metadata.name === rootCaName;
  return kind === "Secret" && /^kubernetes\.io\/(docker|service-account)/.test(String(type));
}
