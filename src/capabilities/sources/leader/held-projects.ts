/**
 * A source converts a Compose project again only when its files change. If the converter makes other objects of the same
 * files, the project is *held*: it stays as it was applied, so that an upgrade restarts and prunes nothing. Pure.
 */

import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { PlacedObject } from "#api/rules/manifests/placed-object.ts";
import { templateAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { appNameLabel } from "#capabilities/compose/contract/annotations.ts";
import { lifecycleAnnotation } from "#capabilities/compose/contract/lifecycle.ts";
import { hashWithSalt } from "#capabilities/compose/contract/salt-content.ts";
import {
  isEntryOf,
  isProjectObject,
  readProjectSpec,
  withDigest,
} from "#capabilities/compose/contract/seal-project.ts";
import { readProjectLabel } from "#capabilities/compose/contract/workload-data.ts";
import { steeringAnnotations } from "#capabilities/rollouts/contract/annotations.ts";
import { appliedAnnotation, readAppliedDigest } from "#capabilities/rollouts/contract/projects/membership.ts";
import { formatAcceptCommand } from "../contract/annotations.ts";
import type { AppliedProject, ManifestSource } from "../contract/manifest-source.ts";
import { isAccepted, isWorkload, toApplyConfiguration } from "./plan.ts";
import type { Snapshot, SourceProject } from "./ports.ts";

/** By the key of each held project: its services that have a workload. */
export type HeldProjects = ReadonlyMap<string, ReadonlySet<string>>;

/** Everybody who may view the source sees the digests, and could try passwords against them without the `salt`. */
export async function buildProjectRecord({ key, inputs, objects }: SourceProject, salt = ""): Promise<AppliedProject> {
  const digest = async (text: string) => (await hashWithSalt(text, salt)).slice(0, 16);
  return {
    name: key,
    files: await digest(inputs.files),
    variables: await digest(inputs.variables),
    objects: await digest(JSON.stringify(objects.map(({ object }) => object))),
  };
}

/** For a project that runs, returns the record to keep if it is held. `present` is the record of its present conversion. */
export function findHeldRecord(
  source: ManifestSource,
  { revision }: Snapshot,
  project: SourceProject,
  present: AppliedProject,
): AppliedProject | undefined {
  const { spec, status } = source;
  if (revision === status.revision && isAccepted(source, revision)) return undefined;
  const { objects, ...inputs } = present;
  // The revision also tells if the converter reads a further file. With another path, the same commit has other files.
  const isSameRevision =
    revision === status.revision && project.objects.some(({ file }) => status.files?.includes(file) ?? true);
  // Without records, a folder's revision cannot be compared.
  if (status.projects === undefined) return isSameRevision || spec.git === undefined ? inputs : undefined;
  const applied = status.projects.find(({ name }) => name === project.key);
  if (applied === undefined || applied.objects === objects || applied.variables !== inputs.variables) return undefined;
  if (applied.files !== inputs.files && !isSameRevision) return undefined;
  return { ...applied, ...inputs };
}

/** Lists the records of projects that may be missing only because of a mistake in a file. */
export function listUnreadRecords({ status }: ManifestSource, { projects = [], failures }: Snapshot): AppliedProject[] {
  const isRead = (name: string) => projects.some(({ key, alone }) => key === name || alone?.key === name);
  return failures.length === 0 ? [] : (status.projects ?? []).filter(({ name }) => !isRead(name));
}

export function describeHeldProject({ metadata }: ManifestSource, { revision }: Snapshot, key: string): string {
  return `The Compose project ${projectNameFromKey(key)} stays as it was applied until its files change. To convert it again now, which may restart it, run: ${formatAcceptCommand(metadata, revision)}`;
}

export function isOfHeldProject(held: HeldProjects | undefined, object: PlainObject): boolean {
  return held?.has(readProjectLabel(object) ?? "") === true;
}

/**
 * Returns what to apply for an object of a held project, or undefined to leave it alone. A deleted object is created again,
 * and a workload is repaired if that leaves its pods as they are.
 */
export function planHeldObject(
  held: HeldProjects | undefined,
  object: PlainObject,
  live: PlainObject | undefined,
  wasApplied: boolean,
): PlainObject | undefined {
  const service = object.metadata.labels?.[appNameLabel];
  const running = held?.get(readProjectLabel(object) ?? "");
  // A deleted workload comes back as it is converted now, and needs the Secrets of that conversion.
  if (object.kind === "Secret" && service !== undefined && running?.has(service) === false) return object;
  if (live === undefined) return wasApplied ? object : undefined;
  const readHash = ({ metadata }: PlainObject) => metadata.annotations?.[templateAnnotation];
  if (!isWorkload(object) || readHash(toApplyConfiguration(object, undefined, "")) !== readHash(live)) return undefined;
  const isKept = ([key]: readonly [string, string]) => heldAnnotations.includes(key);
  const annotations = Object.fromEntries([
    ...Object.entries(object.metadata.annotations ?? {}).filter((entry) => !isKept(entry)),
    ...Object.entries(live.metadata.annotations ?? {}).filter(isKept),
  ]);
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** These change how running pods behave, or how they are updated. */
const heldAnnotations = [lifecycleAnnotation.key, appliedAnnotation, ...steeringAnnotations];

/** Gives a held project's objects the digests that the fleet has, so that one which is created again fits the others. */
export function keepDigests(own: readonly PlacedObject[], live: readonly PlainObject[]): readonly PlacedObject[] {
  const findLive = (kind: string, name: string | undefined) =>
    live.find((each) => each.kind === kind && each.metadata.name === name);
  return own.map((each) => {
    const { object } = each;
    if (!isProjectObject(object)) {
      const { services } = readProjectSpec(findLive("Project", readProjectLabel(object)));
      const entry = services.find((service) => isEntryOf(service, object));
      return entry === undefined ? each : { ...each, object: withDigest(object, entry.digest) };
    }
    const spec = readProjectSpec(object);
    const services = spec.services.map((entry) => {
      const workload = findLive(entry.kind, entry.name);
      return workload === undefined ? entry : { ...entry, digest: readAppliedDigest(workload) };
    });
    return { ...each, object: { ...object, spec: { ...spec, services } } };
  });
}
