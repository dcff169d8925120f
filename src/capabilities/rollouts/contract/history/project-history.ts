/** Tells which services each revision of a Project has changed, added and removed. */

import type { ControllerRevision } from "#api/kinds/apps/controller-revision.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { listObjects } from "#api/requests/plain-objects.ts";
import { hashLabel } from "#api/rules/daemon-set/template-hash.ts";
import { failureAnnotation, templateHashLabel } from "#api/rules/deployment/names.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { revisionsOf, type WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { sameJson } from "#lib/same-json.ts";
import { valuesSince } from "../projects/membership.ts";
import { listGlobalServices, type ProjectRevision, readProjectRevision } from "../projects/revisions.ts";
import type { HistoryEntry } from "./revision-history.ts";
import { listTemplateChanges } from "./template-changes.ts";

/** The names of services. Without an earlier revision to compare with, all count as added. */
export interface ServiceChanges {
  readonly changed: readonly string[];
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

/** `stored` are ControllerRevisions, also those of others. The result is sorted by number. */
export function listProjectRevisions({ metadata }: PlainObject, stored: readonly PlainObject[]): ProjectRevision[] {
  return (stored as readonly unknown[] as readonly ControllerRevision[])
    .filter((object) => controllerOf(object)?.uid === metadata.uid)
    .map(readProjectRevision)
    .sort((one, other) => one.number - other.number);
}

/** Finds the revision that `own` has replaced, which is not one that the fleet had undone. */
export function findReplacedRevision(
  all: readonly ProjectRevision[],
  own: ProjectRevision,
): ProjectRevision | undefined {
  return all.findLast(
    ({ number, object }) =>
      number <= findReplacedNumber(own) && object.metadata.annotations?.[failureAnnotation] === undefined,
  );
}

/** A restored Project may have replaced its own number. */
export function findReplacedNumber({ number, replaces = number }: ProjectRevision): number {
  return Math.min(replaces, number - 1);
}

export function compareServices(before: ProjectRevision | undefined, after: ProjectRevision): ServiceChanges {
  const old = mapServices(before);
  const next = mapServices(after);
  const names = [...next.keys()].sort();
  return {
    changed: names.filter((name) => old.has(name) && !sameJson(old.get(name), next.get(name))),
    added: names.filter((name) => !old.has(name)),
    removed: [...old.keys()].filter((name) => !next.has(name)).sort(),
  };
}

function mapServices(revision: ProjectRevision | undefined) {
  const services = revision ? [...listGlobalServices(revision.template), ...revision.replicated] : [];
  const findApplied = (name: string) => revision?.applied.services.find((each) => each.name === name);
  return new Map(services.map((service) => [service.name, { ...findApplied(service.name), ...service }]));
}

/** Returns a text such as `changed db, till; removed legacy`. */
export function describeServiceChanges(changes: ServiceChanges): string {
  const groups = Object.entries<readonly string[]>({ ...changes }).filter(([, names]) => names.length > 0);
  return groups.map(([verb, names]) => `${verb} ${names.join(", ")}`).join("; ") || "changed no service";
}

/** Gives the entries their descriptions, and the changes of their services in place of those of the summary template. */
export async function addServiceChanges(
  send: SendRequest,
  project: PlainObject,
  stored: readonly PlainObject[],
  entries: readonly HistoryEntry[],
): Promise<readonly (HistoryEntry & { readonly services?: ServiceChanges })[]> {
  const all = listProjectRevisions(project, stored);
  const { namespace } = project.metadata;
  // The services' revisions have the labels of their pods, which do not name the Project.
  const lists = ["controllerrevisions", "replicasets"].map((resource) =>
    listObjects(send, { resource, namespace }).catch(ignoreStatus(httpStatus.forbidden)),
  );
  const kept = (await Promise.all(lists)).flatMap((list) => list ?? []);
  const findIn = (revision: ProjectRevision | undefined, service: string) =>
    findServiceRevision(kept, service, mapServices(revision).get(service)?.version);
  return entries.map((entry) => {
    const own = all.find(({ number }) => number === entry.revision);
    if (own === undefined) return entry;
    const before = findReplacedRevision(all, own);
    const services = compareServices(before, own);
    const describe = (service: string, verb: "changed" | "added") => {
      const old = findIn(before, service);
      const next = findIn(own, service);
      const isKnown = next !== undefined && (verb === "added" || (old !== undefined && old.uid !== next.uid));
      const since = valuesSince.read({ metadata: { annotations: next?.annotations } }).value;
      const values = old && since?.[mapServices(before).get(service)?.version ?? ""];
      const details = isKnown ? listTemplateChanges(old?.template, next.template, values, "compose").join(", ") : "";
      return verb === "added" ? `${service} added${details && `: ${details}`}` : `${service}: ${details || "changed"}`;
    };
    const changes = [
      ...services.changed.map((service) => describe(service, "changed")),
      ...services.added.map((service) => describe(service, "added")),
      ...services.removed.map((service) => `${service} removed`),
    ];
    const next = all.find(({ number }) => number === own.number + 1);
    const fate = entry.fate === "replaced" && next && findReplacedNumber(next) < own.number ? "undone" : entry.fate;
    return { ...entry, fate, changeCause: own.applied.description, comparedWith: before?.number, changes, services };
  });
}

/** Finds a version among the ControllerRevisions and ReplicaSets of the services. */
export function findServiceRevision(
  kept: readonly PlainObject[],
  service: string,
  version: string | undefined,
): WorkloadRevision | undefined {
  const findOwner = ({ metadata }: PlainObject) => metadata.ownerReferences?.find(({ name }) => name === service);
  const found = kept.find((object) => {
    const { labels = {} } = object.metadata;
    return findOwner(object) !== undefined && (labels[templateHashLabel] ?? labels[hashLabel] ?? "") === version;
  });
  if (found === undefined) return undefined;
  const resource = found.kind === "ReplicaSet" ? "replicasets" : "controllerrevisions";
  return revisionsOf(resource, [found], findOwner(found)?.uid ?? "")[0];
}
