/** Returns a Compose project to one of its revisions: see `docs/design/applications.md`. */

import { pathOfObject } from "#api/api-path.ts";
import { applyManager, applyObject } from "#api/requests/apply-object.ts";
import { deleteObject, mergePatch, readObject } from "#api/requests/plain-objects.ts";
import { restoreRevision } from "#api/requests/restore-revision.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { isNamesake } from "#api/rules/manifests/manifest-object.ts";
import { applyOrderOf } from "#api/rules/manifests/plan-prune.ts";
import { readWorkloadState } from "#api/rules/workload-state.ts";
import { type RequestSession, withoutServerWarnings } from "#api/typed-requests.ts";
import { appNameLabel, nameKeptSecret, projectLabel } from "#capabilities/compose/contract/annotations.ts";
import { hasSameContent } from "#capabilities/compose/contract/apply/borrowed-rights.ts";
import { findLeftovers, retireLeftovers } from "#capabilities/compose/contract/apply/leftovers.ts";
import { repeatFailedRuns } from "#capabilities/compose/contract/apply/run-again.ts";
import { hasSameFiles, keepProject, nameEarlierFiles } from "#capabilities/compose/contract/kept-files.ts";
import { isEntryOf, isProjectObject, readProjectSpec } from "#capabilities/compose/contract/seal-project.ts";
import { createProjectReader } from "#capabilities/rollouts/contract/history/project-reader.ts";
import { readAppliedDigest } from "#capabilities/rollouts/contract/projects/membership.ts";
import type { ProjectService } from "#capabilities/rollouts/contract/projects/project.ts";
import type { RevisionRecord } from "#capabilities/rollouts/contract/projects/revisions.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { sameJson } from "#lib/same-json.ts";
import type { ReadApplication } from "./read-application.ts";
import { type FileReader, findFiles, type RestoredFiles, restoreFiles, type UnlockInputs } from "./undo-files.ts";
import { listFileWarnings, planServiceUndo } from "./undo-services.ts";
import type { UndoStep } from "./undo-step.ts";
import { chooseRevision, formatUndoDigest, type KeptRevision, readProjectHistory } from "./undo-target.ts";

export interface UndoOptions {
  /** By default the newest earlier revision that has not failed. */
  readonly toRevision?: number | undefined;
  readonly unlock?: UnlockInputs | undefined;
}

/** Undefined if there is nothing to return to. */
export async function planProjectUndo(
  session: RequestSession,
  { objects }: ReadApplication,
  project: PlainObject,
  { toRevision: wanted = 0, unlock = async (inputs) => inputs }: UndoOptions,
): Promise<UndoStep | undefined> {
  const key = project.metadata.name ?? "";
  const quiet = withoutServerWarnings({ ...session, io: { ...session.io, err: () => {}, warn: () => {} } });
  const reader = { session: quiet, key, objects, unlock };
  const present = findFiles(reader, nameKeptSecret(key));
  const revisions = await readProjectHistory(quiet.request, project);
  const { isMade, current } = await createProjectReader(quiet.request)(project);
  const revision = chooseRevision({ project, revisions, wanted, isChanged: !isMade });
  const hasSameServices = sameJson(revision?.applied.services, readProjectSpec(project).services);
  const isSameApply = hasSameServices && revision?.applied.files === readProjectSpec(project).files;
  const loose = wanted === 0 && !isSameApply ? findFiles(reader, nameEarlierFiles(nameKeptSecret(key))) : undefined;
  if (loose !== undefined) {
    const files = await restoreFiles(reader, loose, undefined, []);
    return planWrites(session, reader, { project, present, files, applied: files.applied, revision: undefined });
  }
  if (revision === undefined) return undefined;
  const { applied } = revision;
  const secret = findFiles(reader, applied.files);
  const hasFiles = secret === undefined || (present !== undefined && hasSameFiles(secret, present));
  if (isMade && revision.number === current?.number && hasFiles)
    throw new UsageError(`revision ${revision.number} is the current one already: see \`bramble rollout history\``);
  // After `set image`, only templates differ, and nobody needs the keys of encrypted files.
  const needsFiles = secret !== undefined && !(hasFiles && hasSameServices);
  const earlier = revisions.filter(({ number }) => number < revision.number).reverse();
  const files = needsFiles ? await restoreFiles(reader, secret, applied, earlier) : undefined;
  const step = await planWrites(session, reader, { project, present, files, applied, revision });
  const lack = `The Compose file of revision ${revision.number} is not kept, so the file and the ports stay as they are.`;
  return secret === undefined ? { ...step, warnings: [...step.warnings, lack] } : step;
}

interface Undo {
  readonly project: PlainObject;
  /** The Secret with the files that were applied last. */
  readonly present: PlainObject | undefined;
  readonly files: RestoredFiles | undefined;
  readonly applied: RevisionRecord["applied"];
  /** Undefined for earlier files that are in no revision. They become a new revision. */
  readonly revision: KeptRevision | undefined;
}

async function planWrites(session: RequestSession, reader: FileReader, undo: Undo): Promise<UndoStep> {
  const { project, present, files, applied, revision } = undo;
  const { namespace = "" } = project.metadata;
  const send = session.request;
  const manifests = (files?.objects ?? []).toSorted((one, other) => applyOrderOf(one) - applyOrderOf(other));
  const findLive = (object: PlainObject) => reader.objects.find((each) => isNamesake(each, object));
  const services = applied.services.map((entry) => {
    const find = (list: readonly PlainObject[]) => list.find((object) => isEntryOf(entry, object));
    return planServiceUndo({ entry, namespace, revision, live: find(reader.objects), manifest: find(manifests) });
  });
  const isListed = (object: PlainObject) => applied.services.some((entry) => isEntryOf(entry, object));
  // A workload that has its manifest keeps what was changed beside its template, such as its number of replicas.
  const hasManifest = (object: PlainObject) =>
    isListed(object) && readAppliedDigest(findLive(object) ?? project) === readAppliedDigest(object);
  const objects = manifests.filter((object) => !isProjectObject(object) && !hasManifest(object));
  const write = (object: PlainObject, isDryRun: boolean, body = keepStopped(object, findLive(object))) => {
    const options = { isForced: true, isDryRun, isWithinNamespace: files?.rights.isWithinNamespace(object) };
    return applyObject(isDryRun ? reader.session.request : send, pathOfObject(object), body, options);
  };
  const changes = services.flatMap((service) => service.changes);
  const others: PlainObject[] = [];
  for (const object of objects) {
    const live = findLive(object);
    const result = object.kind === "Job" ? live : await write(object, true);
    if (isListed(object) || (live !== undefined && hasSameContent(result, live))) continue;
    others.push(object);
  }
  const selector = selectLeftovers(reader.key, undo);
  const wanted = [project, ...manifests.filter((each) => !isProjectObject(each)), ...reader.objects.filter(isListed)];
  const leftovers = await findLeftovers(
    reader.session,
    { namespace, selector, objects: wanted },
    applyManager,
    () => {},
  );
  const removed = [...leftovers.remove, ...leftovers.retire.map(({ object }) => object)];
  const created = manifests.filter((object) => isListed(object) && findLive(object) === undefined);
  changes.push(...describeObjects(applied.services, others, created, removed));
  if (files !== undefined) changes.push("The Compose file returns to its earlier version");

  const writeProject = (spec: RevisionRecord["applied"]) => {
    const manifest = manifests.find(isProjectObject);
    if (manifest !== undefined) return write(manifest, false, { ...manifest, spec });
    const patch = { spec: { description: null, files: null, ...spec } };
    return mergePatch(send, pathOfObject(project), patch, { fieldManager: "bramble-undo" });
  };
  const run = async () => {
    await refuseNewerApply(reader.session, project);
    const mark = (entry: ProjectService) => ({ ...entry, digest: formatUndoDigest(revision?.number ?? 0) });
    await writeProject({ ...applied, services: applied.services.map(mark) });
    await repeatFailedRuns(session, namespace, others, false);
    for (const object of objects) await write(object, false);
    for (const { path, patch } of services) await restoreRevision(reader.session.request, path, patch);
    const written = await writeProject({ ...applied, services: services.map(({ entry }) => entry) });
    for (const object of leftovers.remove) await deleteObject(send, object);
    await retireLeftovers(send, leftovers);
    if (files === undefined) return;
    const secret = { ...files.secret, metadata: { name: nameKeptSecret(reader.key), namespace } };
    await keepProject(send, secret, files.isTrusted, written);
  };
  const description = applied.description === undefined ? "" : ` (${toOneLine(applied.description, 200)})`;
  return {
    changes,
    warnings: files === undefined ? [] : listFileWarnings(present, files.inputs, services),
    borrowed: files?.rights.warnings ?? [],
    restored: [...others, ...services.flatMap(({ restored }) => restored ?? [])],
    goal: revision && `revision ${revision.number}${description}`,
    run,
  };
}

/** A service that comes or goes stands for all its objects. `planServiceUndo` names those that are `created`. */
function describeObjects(
  services: readonly ProjectService[],
  written: readonly PlainObject[],
  created: readonly PlainObject[],
  removed: readonly PlainObject[],
): string[] {
  const leaving = removed
    .filter(({ kind }) => kind === "DaemonSet" || kind === "Deployment")
    .filter(({ metadata }) => !services.some(({ name }) => name === metadata.name));
  const whole = new Set([...created, ...leaving].map(({ metadata }) => metadata.name ?? ""));
  const list = (heading: string, objects: readonly PlainObject[]) => {
    const names = objects
      .filter(({ kind, metadata }) => kind !== "Device" && !whole.has(metadata.labels?.[appNameLabel] ?? ""))
      .map(({ kind, metadata }) => `${kind} ${metadata.name}`);
    return names.length === 0 ? [] : [`${heading}: ${names.join(", ")}`];
  };
  return [
    ...leaving.map(({ metadata }) => `${metadata.name} is removed`),
    ...list("Also restored", written),
    ...list("Also deleted", removed),
  ];
}

/** Selects the objects that may go. Those of a service whose files are unknown stay. */
function selectLeftovers(key: string, { project, files, applied }: Undo): string {
  const names = applied.services.map(({ name }) => name);
  const own = `${projectLabel}=${key}`;
  if (files === undefined) {
    const added = readProjectSpec(project).services.flatMap(({ name }) => (names.includes(name) ? [] : name));
    return `${own},${added.length === 0 ? `!${projectLabel}` : `${appNameLabel} in (${added.join(",")})`}`;
  }
  const unknown = names.filter(
    (name) => !files.objects.some(({ metadata }) => metadata.labels?.[appNameLabel] === name),
  );
  return unknown.length === 0 ? own : `${own},${appNameLabel} notin (${unknown.join(",")})`;
}

/** Of the stopped workloads, only a Deployment would be started by an apply, through its number of replicas. */
function keepStopped(object: PlainObject, live: PlainObject | undefined): PlainObject {
  if (live?.kind !== "Deployment" || readWorkloadState(live) !== "stopped") return object;
  return { ...object, spec: { ...Object(object["spec"]), replicas: undefined } };
}

async function refuseNewerApply({ request }: RequestSession, project: PlainObject): Promise<void> {
  const [before, now] = [project, await readObject(request, pathOfObject(project))].map(readProjectSpec);
  if (!sameJson([before?.services, before?.files], [now?.services, now?.files]))
    throw new UsageError("somebody has changed the application meanwhile: look at it, and begin again");
}
