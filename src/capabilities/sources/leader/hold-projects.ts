/**
 * Holds back the Compose projects that an earlier release applied. Today's leader converts the same files to other
 * objects, and an upgrade must neither restart pods nor change their network. Pure.
 */

import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { templateAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { appNameLabel } from "#capabilities/compose/contract/annotations.ts";
import {
  currentRules,
  listNewChanges,
  listOutdatedWorkloads,
  rulesAnnotation,
} from "#capabilities/compose/contract/earlier-rules.ts";
import { lifecycleAnnotation } from "#capabilities/compose/contract/lifecycle.ts";
import { isSaltedWorkload } from "#capabilities/compose/contract/salt-content.ts";
import { type DataWorkload, parseWorkloads, readProjectLabel } from "#capabilities/compose/contract/workload-data.ts";
import { contentVersion } from "#lib/content-version.ts";
import type { EarlierProject, ManifestSource } from "../contract/manifest-source.ts";
import { formatAcceptCommand, type Holding, isAccepted, isWorkload, toApplyConfiguration } from "./plan.ts";
import type { Snapshot, SourceProject } from "./ports.ts";

/** Begins each stored hash, because a hash by other rules says nothing about the files. */
const versionPrefix = `${currentRules}-`;

/** The projects of one namespace. */
export interface PlacedProjects {
  readonly projects: readonly SourceProject[];
  /** The objects that the round would apply. */
  readonly objects: readonly PlainObject[];
  /** The namespace's workloads. */
  readonly live: readonly PlainObject[];
}

/** Decides which projects are held. */
export function holdProjects(source: ManifestSource, snapshot: Snapshot, places: readonly PlacedProjects[]): Holding {
  const earlierProjects = listUnreadProjects(source, snapshot);
  const messages: string[] = [];
  const needed = new Set<PlainObject>();
  for (const { projects, objects, live } of places)
    for (const project of projects) {
      const { key } = project;
      const own = objects.filter((object) => readProjectLabel(object) === key);
      const outdated = listOutdatedWorkloads(own, live).filter((workload) => workload.project === key);
      if (outdated.length === 0) continue;
      const restarted = outdated.filter((workload) => isKnownToRestart(workload, own));
      const changes = listNewChanges(project.changes, outdated);
      const version = `${versionPrefix}${contentVersion(project.objects.map(({ object }) => object))}`;
      const isHeld = restarted.length + changes.length > 0 && isUnchanged(source, snapshot, key, version);
      earlierProjects.push({ name: key, ...(isHeld && { heldVersion: version }) });
      if (!isHeld) continue;
      for (const secret of listSecretsWithoutWorkload(own, live)) needed.add(secret);
      const accept = formatAcceptCommand(source, snapshot.revision);
      messages.push(
        `The Compose project ${projectNameFromKey(key)} stays as an earlier release applied it, until its files change or you run: ${accept}`,
        ...changes.map(({ text }) => `After that, ${text}`),
        ...restarted.map(({ service }) => `After that, ${service} is restarted once`),
      );
    }
  return { earlierProjects, messages, needed };
}

/** The objects of `own` have no salt yet. So for a workload that has one, only the declared changes tell of a restart. */
function isKnownToRestart({ object, service }: DataWorkload, own: readonly PlainObject[]): boolean {
  if (isSaltedWorkload(object)) return false;
  // A service with a Secret gets a salted hash.
  return own.some((next) => isSecretOf(service, next)) || !own.some((next) => hasSamePods(next, object));
}

function isSecretOf(service: string, { kind, metadata }: PlainObject): boolean {
  return kind === "Secret" && metadata.labels?.[appNameLabel] === service;
}

function listSecretsWithoutWorkload(objects: readonly PlainObject[], live: readonly PlainObject[]): PlainObject[] {
  const running = new Set(parseWorkloads(live).map(({ service }) => service));
  return objects.filter(
    ({ kind, metadata }) => kind === "Secret" && !running.has(metadata.labels?.[appNameLabel] ?? ""),
  );
}

/** Lists the recorded projects that may be missing only because of a mistake in a file. They keep their hash meanwhile. */
export function listUnreadProjects(
  { status }: ManifestSource,
  { projects = [], failures }: Snapshot,
): EarlierProject[] {
  if (failures.length === 0) return [];
  const isRead = (name: string) => projects.some(({ key, alone }) => key === name || alone?.key === name);
  return (status.earlierProjects ?? []).filter(({ name }) => !isRead(name));
}

/** Whether the project's files are those that the earlier release applied, and nobody has accepted today's rules. */
function isUnchanged(source: ManifestSource, { revision }: Snapshot, key: string, version: string): boolean {
  const { spec, status } = source;
  if (status.revision === undefined || isAccepted(source, revision)) return false;
  const entry = status.earlierProjects?.find(({ name }) => name === key);
  // A folder's revision includes the converted objects, so an upgrade changes it even if no file has changed.
  if (entry === undefined || entry.heldVersion?.startsWith(versionPrefix) === false)
    return spec.git === undefined || revision === status.revision;
  return entry.heldVersion !== undefined && (entry.heldVersion === version || revision === status.revision);
}

/** Whether applying `next` would leave the pods of the live workload as they are. A Job's name has a hash of its spec. */
function hasSamePods(next: PlainObject, live: PlainObject): boolean {
  if (next.kind !== live.kind || next.metadata.name !== live.metadata.name) return false;
  const readHash = ({ metadata }: PlainObject) => metadata.annotations?.[templateAnnotation];
  return readHash(toApplyConfiguration(next, undefined, "")) === readHash(live);
}

export function isHeldProject(holding: Holding | undefined, key: string | undefined): boolean {
  return (holding?.earlierProjects ?? []).some(({ name, heldVersion }) => name === key && heldVersion !== undefined);
}

export function isOfHeldProject(holding: Holding | undefined, object: PlainObject): boolean {
  return isHeldProject(holding, readProjectLabel(object)) && !holding?.needed?.has(object);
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
  if (live === undefined) return wasApplied ? object : undefined;
  if (!(isWorkload(object) && hasSamePods(object, live))) return undefined;
  const isOfRules = ([key]: readonly [string, string]) => key === rulesAnnotation || key === lifecycleAnnotation.key;
  const annotations = Object.fromEntries([
    ...Object.entries(object.metadata.annotations ?? {}).filter((entry) => !isOfRules(entry)),
    ...Object.entries(live.metadata.annotations ?? {}).filter(isOfRules),
  ]);
  return { ...object, metadata: { ...object.metadata, annotations } };
}
