/** Decides what a source applies of its Compose projects, which share one namespace. Pure. */

import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { PlacedObject } from "#api/rules/manifests/placed-object.ts";
import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import type { ServiceNames } from "#capabilities/compose/contract/convert/conversion.ts";
import { findAbandonedData } from "#capabilities/compose/contract/left-data.ts";
import { chooseServiceNames, listChosenNames } from "#capabilities/compose/contract/name-services.ts";
import { describeNamesake } from "#capabilities/compose/contract/same-name.ts";
import {
  findProjectConflict,
  type ProjectObjects,
  separateProject,
  withClaimNames,
} from "#capabilities/compose/contract/separate-project.ts";
import { type DataWorkload, parseWorkloads } from "#capabilities/compose/contract/workload-data.ts";
import { hasLeftProject } from "./place-projects.ts";
import type { Snapshot, SourceProject } from "./ports.ts";

export interface Separation {
  readonly objects: readonly PlacedObject[];
  /** Projects that are not applied, or that share data by accident. */
  readonly failures: readonly string[];
  /** Notes on the Compose files. */
  readonly notes: readonly string[];
  /** Warnings about the changes of this round. */
  readonly warnings: readonly string[];
}

export interface Namespace {
  readonly name: string;
  /** The namespace's claims and workloads, and other objects that have the names of the projects' new objects. */
  readonly live: readonly PlainObject[];
  /** Whether the ManifestSource with this key is the current one, or has been deleted. */
  isOwnSource(key: string): boolean;
  /** Whether the current source has applied this object before. */
  wasApplied(object: PlainObject): boolean;
}

/** Chooses the names of services that other projects have, too. The result has only projects with such a service. */
export function nameProjectServices(
  projects: readonly SourceProject[],
  namespace: Pick<Namespace, "live" | "isOwnSource">,
): Readonly<Record<string, ServiceNames>> {
  const mayTakeOver = (workload: DataWorkload) => isLeftBehind(workload, projects, namespace);
  const chosen = new Map<string, ServiceNames>();
  const reserved: string[] = [];
  // A second project with the same name is refused later.
  for (const project of projects.filter((each) => each === projects.find(({ key }) => key === each.key))) {
    const names = chooseServiceNames(project, { live: namespace.live, reserved, mayTakeOver });
    reserved.push(...listChosenNames(project, names));
    if (Object.keys(names).length > 0) chosen.set(project.key, names);
  }
  return Object.fromEntries(chosen);
}

/** Whether the source has applied the workload, and its project was renamed or its service has moved since then. */
function isLeftBehind(
  workload: DataWorkload,
  projects: readonly SourceProject[],
  { isOwnSource }: Pick<Namespace, "isOwnSource">,
): boolean {
  const source = workload.object.metadata.annotations?.[sourceAnnotation] ?? "";
  return isOwnSource(source) && hasLeftProject(workload, projects);
}

export function separateProjects(snapshot: Snapshot, namespace: Namespace): Separation {
  const { objects: all, projects = [] } = snapshot;
  const { live } = namespace;
  const ofProjects = new Set(projects.flatMap(({ objects }) => objects));
  const manifests = all.filter((object) => !ofProjects.has(object));
  const beside = manifests
    .map(({ object }) => object)
    .filter(({ metadata }) => (metadata.namespace ?? namespace.name) === namespace.name);
  const plain = parseWorkloads(beside).map(({ object }) => object);
  const serviceNames = ({ objects }: SourceProject) =>
    parseWorkloads(objects.map(({ object }) => object)).map(({ service }) => service);
  // While a project cannot be converted, it is unknown whether a workload was left behind.
  const mayTakeOver = (workload: DataWorkload) =>
    snapshot.failures.length === 0 && isLeftBehind(workload, projects, namespace);
  const mayReplace = (object: PlainObject) =>
    namespace.wasApplied(object) || namespace.isOwnSource(object.metadata.annotations?.[sourceAnnotation] ?? "");
  const running = new Set(parseWorkloads(live).map(({ service }) => service));
  const isNew = (project: SourceProject) => !serviceNames(project).some((service) => running.has(service));
  const objects: PlacedObject[] = [];
  const failures = [...snapshot.failures];
  const notes: string[] = [];
  const warnings: string[] = [];
  // Running projects come first, so they keep their claim names.
  for (const project of projects.toSorted((one, other) => Number(isNew(one)) - Number(isNew(other)))) {
    const given: ProjectObjects = {
      ...project,
      namespace: namespace.name,
      objects: project.objects.map(({ object }) => object),
    };
    const prefixWithLocation = (object: PlainObject | undefined, text: string) =>
      `${(project.objects.find((each) => each.object === object) ?? project.objects[0])?.placeOf()}: ${text}`;
    const neighbours = { live, earlier: [...plain, ...objects.map(({ object }) => object)], mayTakeOver, mayReplace };
    const clash = findProjectConflict(given, neighbours) ?? findNamesake(given, live, mayReplace);
    if (clash !== undefined) {
      failures.push(prefixWithLocation(clash.object, `this project is not applied, because ${clash.text}`));
      continue;
    }
    const separated = separateProject(given, neighbours);
    for (const each of project.objects) {
      const object = separated.objects.get(each.object);
      if (object !== undefined) objects.push({ ...each, object, name: object.metadata.name ?? "" });
    }
    notes.push(...project.notes.map((note) => withClaimNames(note, separated.renamed)));
    for (const { object, type, text } of separated.findings)
      if (type !== "lends") (type === "note" ? warnings : failures).push(prefixWithLocation(object, text));
    const left = findAbandonedData({ key: project.key, objects: [...separated.objects.values()], inactive: [], live });
    warnings.push(...left.map(({ text }) => prefixWithLocation(undefined, text)));
  }
  return { objects: [...objects, ...manifests], failures, notes, warnings };
}

/** Finds a project with the same name that a person or another source has applied. Both would use the same claims. */
function findNamesake(
  { key, objects }: ProjectObjects,
  live: readonly PlainObject[],
  isOwn: (object: PlainObject) => boolean,
) {
  const workloads = parseWorkloads(live).filter(({ project }) => project === key);
  if (workloads.some(({ object }) => isOwn(object))) return undefined;
  const services = parseWorkloads(objects).map(({ service }) => service);
  const why = describeNamesake({ key, file: undefined, services }, live, () => false);
  return why === undefined ? undefined : { object: undefined, text: `${why}: give this file a \`name:\` of its own` };
}
