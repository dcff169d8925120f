/** Chooses the namespace of each Compose project of a source: one of its own, or the source's. Pure. */

import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import {
  type DataWorkload,
  parseWorkloads,
  readMainService,
  readProjectLabel,
} from "#capabilities/compose/contract/workload-data.ts";
import type { Snapshot, SourceProject } from "./ports.ts";

export interface PlacementFacts {
  readonly namespace: string;
  /** The source's `namespace/name`. */
  readonly sourceKey: string;
  /** The claims and workloads of the source's namespace. */
  readonly live: readonly PlainObject[];
  /** For each existing namespace that a project could get: the source that has applied it, if any. */
  readonly namespaceOwners: ReadonlyMap<string, string | undefined>;
  readonly mayCreateNamespaces: boolean;
}

/** Splits a snapshot by namespaces. The source's namespace comes first, and has the manifests and the failures. */
export function placeProjects(snapshot: Snapshot, facts: PlacementFacts): ReadonlyMap<string, Snapshot> {
  const { projects = [] } = snapshot;
  const leaving = projects.filter((project) => getsOwnNamespace(project, snapshot, facts));
  const replaced = new Set(leaving.flatMap(({ objects }) => objects));
  const staying = {
    ...snapshot,
    objects: snapshot.objects.filter((object) => !replaced.has(object)),
    projects: projects.filter((project) => !leaving.includes(project)),
  };
  const parts = new Map<string, Snapshot>([[facts.namespace, staying]]);
  const variants = leaving.flatMap(({ alone }) => alone ?? []);
  for (const [namespace, own] of Map.groupBy(variants, ({ key }) => key))
    parts.set(namespace, { ...snapshot, objects: own.flatMap(({ objects }) => objects), projects: own, failures: [] });
  return parts;
}

/** A project never moves, because its data would stay behind. It never enters a namespace that others have made. */
function getsOwnNamespace(project: SourceProject, snapshot: Snapshot, facts: PlacementFacts): boolean {
  const { alone } = project;
  const { live, namespaceOwners, sourceKey } = facts;
  if (alone === undefined || live.some((object) => readProjectLabel(object) === project.key)) return false;
  if (namespaceOwners.has(alone.key)) return namespaceOwners.get(alone.key) === sourceKey;
  // Only projects in one namespace can share a volume.
  if (!facts.mayCreateNamespaces || project.shared.size > 0) return false;
  return !continuesOtherProject(project, snapshot, facts) && !hasManifestsBeside(alone.folder, snapshot);
}

/** Whether the project has a running service that has left another project, as after a renaming. */
function continuesOtherProject(project: SourceProject, { projects = [] }: Snapshot, facts: PlacementFacts): boolean {
  return parseWorkloads(facts.live).some(
    (workload) =>
      workload.project !== undefined &&
      workload.object.metadata.annotations?.[sourceAnnotation] === facts.sourceKey &&
      project.services.includes(readMainService(workload)) &&
      hasLeftProject(workload, projects),
  );
}

/** Whether the files no longer have the workload's service in the workload's project. */
export function hasLeftProject(workload: DataWorkload, projects: readonly SourceProject[]): boolean {
  return !projects.some(
    ({ key, services }) => key === workload.project && services.includes(readMainService(workload)),
  );
}

/** Manifests in a project's folder go into the source's namespace, and may refer to the project's objects. */
function hasManifestsBeside(folder: string, { objects, projects = [] }: Snapshot): boolean {
  const converted = new Set(projects.flatMap((project) => project.objects));
  return objects.some((each) => !converted.has(each) && each.placeOf().startsWith(`${folder}/`));
}
