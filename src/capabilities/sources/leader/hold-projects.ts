/**
 * Holds back the Compose projects that an earlier release applied. Today's leader converts the same files to other
 * objects, and an upgrade must neither restart pods nor change their network. Pure.
 */

import type { PlainObject } from "../../../api/rules/manifests/manifest-object.ts";
import { templateAnnotation } from "../../../api/rules/manifests/plan-prune.ts";
import { contentVersion } from "../../../lib/content-version.ts";
import { listOutdatedWorkloads, rulesAnnotation } from "../../compose/contract/earlier-rules.ts";
import { lifecycleAnnotation } from "../../compose/contract/lifecycle.ts";
import { projectNameFromKey } from "../../compose/contract/separate-project.ts";
import { readProjectLabel } from "../../compose/contract/workload-data.ts";
import type { EarlierProject, ManifestSource } from "../contract/manifest-source.ts";
import { formatAcceptCommand, type Holding, isAccepted, isWorkload, toApplyConfiguration } from "./plan.ts";
import type { Snapshot } from "./ports.ts";

/** Decides which projects are held. `objects` are those that the round would apply, and `live` has the workloads. */
export function holdProjects(
  source: ManifestSource,
  snapshot: Snapshot,
  objects: readonly PlainObject[],
  live: readonly PlainObject[],
): Holding {
  const earlierProjects = listUnreadProjects(source, snapshot);
  const messages: string[] = [];
  for (const { key, changes, objects: converted } of snapshot.projects ?? []) {
    const own = objects.filter((object) => readProjectLabel(object) === key);
    const outdated = listOutdatedWorkloads(own, live).filter(({ project }) => project === key);
    if (outdated.length === 0) continue;
    const restarted = outdated.filter(({ object }) => !own.some((next) => hasSamePods(next, object)));
    const version = contentVersion(converted.map(({ object }) => object));
    const isHeld = restarted.length + changes.length > 0 && isUnchanged(source, snapshot, key, version);
    earlierProjects.push({ name: key, ...(isHeld && { heldVersion: version }) });
    if (!isHeld) continue;
    const accept = formatAcceptCommand(source, snapshot.revision);
    messages.push(
      `The Compose project ${projectNameFromKey(key)} stays as an earlier release applied it, until its files change or you run: ${accept}`,
      ...changes.map((change) => `After that, ${change}`),
      ...restarted.map(({ service }) => `After that, ${service} is restarted once`),
    );
  }
  return { earlierProjects, messages };
}

/** Lists the recorded projects that may be missing only because of a mistake in a file. They keep their hash meanwhile. */
export function listUnreadProjects(
  { status }: ManifestSource,
  { projects = [], failures }: Snapshot,
): EarlierProject[] {
  if (failures.length === 0) return [];
  return (status.earlierProjects ?? []).filter(({ name }) => !projects.some(({ key }) => key === name));
}

/** Whether the project's files are those that the earlier release applied, and nobody has accepted today's rules. */
function isUnchanged(source: ManifestSource, { revision }: Snapshot, key: string, version: string): boolean {
  const { spec, status } = source;
  if (status.revision === undefined || isAccepted(source, revision)) return false;
  const entry = status.earlierProjects?.find(({ name }) => name === key);
  // A folder's revision includes the converted objects, so an upgrade changes it even if no file has changed.
  if (entry === undefined) return spec.git === undefined || revision === status.revision;
  return entry.heldVersion !== undefined && (entry.heldVersion === version || revision === status.revision);
}

/** Whether applying `next` would leave the pods of the live workload as they are. A Job's name has a hash of its spec. */
function hasSamePods(next: PlainObject, live: PlainObject): boolean {
  if (next.kind !== live.kind || next.metadata.name !== live.metadata.name) return false;
  const readHash = ({ metadata }: PlainObject) => metadata.annotations?.[templateAnnotation];
  return readHash(toApplyConfiguration(next, undefined, "")) === readHash(live);
}

export function isOfHeldProject(holding: Holding | undefined, object: PlainObject): boolean {
  return (holding?.earlierProjects ?? []).some(
    ({ name, heldVersion }) => name === readProjectLabel(object) && heldVersion !== undefined,
  );
}

/**
 * Returns what to apply for an object of a held project, or undefined to leave it alone. A deleted object is created again,
 * and a workload is repaired if today's rules give it the same pods.
 */
export function planHeldObject(
  object: PlainObject,
  live: PlainObject | undefined,
  wasApplied: boolean,
): PlainObject | undefined {
  if (live === undefined ? !wasApplied : !(isWorkload(object) && hasSamePods(object, live))) return undefined;
  const {
    [rulesAnnotation]: _rules,
    [lifecycleAnnotation.key]: _lifecycle,
    ...annotations
  } = object.metadata.annotations ?? {};
  return { ...object, metadata: { ...object.metadata, annotations } };
}
