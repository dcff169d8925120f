/** Applies the objects of one revision, and prunes the removed ones. A refused object does not block the others. */

import { ApiError, explainRefusal } from "#api/api-error.ts";
import { findNeededValues } from "#api/requests/find-needed-values.ts";
import { describeInstruction, findInstruction, listInstructions } from "#api/rules/manifests/foreign-instructions.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { PlacedObject } from "#api/rules/manifests/placed-object.ts";
import { applyOrderOf, isRetired, planPrune, sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { unservedKindError } from "#api/rules/manifests/unserved-kind.ts";
import type { SendRequest } from "#api/send-request.ts";
import { pathSegment } from "#api/validation/names.ts";
import { appNameLabel } from "#capabilities/compose/contract/annotations.ts";
import { isFailedComposeJob } from "#capabilities/compose/contract/failed-services.ts";
import { mayAwaitNetworkOwner, networkRequest } from "#capabilities/compose/contract/networks.ts";
import { findStayingObjects } from "#capabilities/compose/contract/retirement.ts";
import { isProjectObject, readProjectSpec } from "#capabilities/compose/contract/seal-project.ts";
import { readProjectLabel } from "#capabilities/compose/contract/workload-data.ts";
import { appliedAnnotation } from "#capabilities/rollouts/contract/projects/membership.ts";
import type { EventDetails } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { isConflict } from "#client/refusal.ts";
import { contentVersion } from "#lib/content-version.ts";
import { UsageError } from "#lib/errors.ts";
import type { AppliedObject, ManifestSource } from "../contract/manifest-source.ts";
import { type HeldProjects, isOfHeldProject, planHeldObject } from "./held-projects.ts";
import { findImmutableFields, removeForReplacement } from "./immutable-change.ts";
import { type FilledManifest, findVariable, replaceVariables, withoutVariables } from "./manifest-variables.ts";
import { type Round, rollbackReason, toApplyConfiguration } from "./plan.ts";
import type { SourceSecrets } from "./ports.ts";
import type { Located, SourceObjects } from "./source-objects.ts";

export interface RoundOptions {
  readonly source: ManifestSource;
  readonly objects: SourceObjects;
  /** Reads with the leader's rights, because the source's account need not see the pods that use its objects. */
  readonly readFleet: SendRequest;
  readonly sourceAt: (key: string) => ManifestSource | undefined;
  /** By path: each object's configuration and version after the last apply. Unchanged objects are not sent again. */
  readonly settled: Map<string, string>;
  /** Whether this revision has been applied before. Any change then repairs a manual edit. */
  readonly isRepair: boolean;
  readonly variables: SourceSecrets["variables"];
  readonly held?: HeldProjects;
  readonly record: (event: EventDetails) => void;
  /** Yields to the event loop, so that the leader can do other work. */
  readonly pause: () => Promise<void>;
}

interface Progress {
  readonly kept: Map<string, AppliedObject>;
  readonly uids: Set<string | undefined>;
  readonly failures: string[];
  readonly undone: string[];
  readonly remarks: string[];
  /** The objects of Compose projects, as they are after their apply. */
  readonly applied: PlainObject[];
  /** By `projectKeyOf`: the Compose projects whose revision is not applied, because it was undone or lacks an object. */
  readonly halted: Map<string | undefined, "undone" | "refused">;
  /** By `projectKeyOf`: the services that the undo has taken out of each project. The leader deletes their objects. */
  readonly withdrawn: Map<string | undefined, readonly string[]>;
}

const attemptsMax = 5;

/** Applies the manifests and prunes removed objects. `known` lists earlier failures, which also prevent pruning. */
export async function applyRound(
  options: RoundOptions,
  manifests: readonly PlacedObject[],
  known: readonly string[] = [],
): Promise<Round> {
  const { source, settled } = options;
  const progress: Progress = {
    kept: new Map(),
    uids: new Set(),
    failures: [...known],
    undone: [],
    remarks: [],
    applied: [],
    halted: new Map(),
    withdrawn: new Map(),
  };
  const places = new Map<string, PlacedObject>();
  for (const written of sortForApply(manifests)) {
    await options.pause();
    let manifest = withoutVariables(written);
    try {
      if (source.spec.replaceVariables === true) manifest = replaceVariables(written, options.variables);
      progress.remarks.push(...listRemarks(source, manifest));
      const located = await locateManifest(options, manifest);
      const twin = places.get(located.path);
      if (twin !== undefined) throw new UsageError(`${twin.placeOf()} has it, too: remove one of them`);
      places.set(located.path, written);
      await applyObject(options, manifest, located, progress);
    } catch (thrown) {
      const shown = kindAndName({ kind: manifest.object.kind, name: manifest.name });
      if (["Project", "Secret", "ConfigMap"].includes(manifest.object.kind))
        progress.halted.set(projectKeyOf(manifest.object), "refused");
      progress.failures.push(
        `${manifest.placeOf(findInvalidField(thrown))}: ${shown}: ${manifest.hideValues(describeRefusal(thrown, source))}`,
      );
    }
  }
  for (const path of settled.keys()) if (!places.has(path)) settled.delete(path);
  const earlier = (source.status.objects ?? []).filter((ref) => !progress.kept.has(appliedObjectKey(ref)));
  // Prune nothing after a failure: a refused object may be the replacement of a removed one.
  const remaining = progress.failures.length > 0 ? earlier : await pruneRemovedObjects(options, earlier, progress);
  const objects = [...progress.kept.values(), ...remaining].sort((one, other) =>
    appliedObjectKey(one) < appliedObjectKey(other) ? -1 : 1,
  );
  return { objects, failures: progress.failures, undone: progress.undone, remarks: progress.remarks };
}

/** Says where the source treats a manifest otherwise than the tool that it was written for. */
function listRemarks({ spec }: ManifestSource, manifest: PlacedObject): readonly string[] {
  const { object } = manifest;
  // A Compose project has notes of its own.
  if (readProjectLabel(object) !== undefined) return [];
  const remarks = listInstructions(object.metadata)
    .filter(({ report }) => report !== undefined)
    .map(describeInstruction);
  const variable = spec.replaceVariables === undefined ? findVariable(object) : undefined;
  if (variable !== undefined)
    remarks.unshift(
      `\${${variable}} stays as it is written: set spec.replaceVariables to true to replace it as Flux does, or to false to end this note`,
    );
  return remarks.map((remark) => describeManifest(manifest, remark));
}

function describeManifest({ object: { kind }, name, placeOf }: PlacedObject, text: string): string {
  return `${placeOf()}: ${kindAndName({ kind, name })}: ${text}`;
}

/** Whether an instruction for another tool keeps the source from writing the object. */
function isLeftAlone(manifest: PlacedObject, live: PlainObject | undefined, progress: Progress): boolean {
  const { metadata } = manifest.object;
  const written = findInstruction(metadata, "leave", "skip");
  const instruction = written ?? findInstruction(live?.metadata, "leave");
  if (instruction === undefined) return live !== undefined && findInstruction(metadata, "createOnly") !== undefined;
  const place = written === undefined ? "on the object in the fleet, " : "";
  progress.remarks.push(describeManifest(manifest, `${place}${describeInstruction(instruction)}`));
  return true;
}

/** Sorts by kind. Within a kind, Services that declare Compose networks come before those that only join them. */
function sortForApply(manifests: readonly PlacedObject[]): readonly PlacedObject[] {
  const joining = new Set(
    manifests.filter(({ object }) =>
      networkRequest.read(object).value?.networks.some(({ scope }) => scope === "external"),
    ),
  );
  return manifests.toSorted(
    (one, other) =>
      applyOrderOf(one.object) - applyOrderOf(other.object) || Number(joining.has(one)) - Number(joining.has(other)),
  );
}

async function locateManifest({ source, objects }: RoundOptions, { object }: PlacedObject): Promise<Located> {
  const { apiVersion, kind, metadata } = object;
  const namespace = metadata.namespace || source.metadata.namespace;
  const { name = "" } = metadata;
  const fault = name === "" ? "is empty" : (pathSegment(name) ?? pathSegment(namespace ?? ""));
  if (fault !== undefined)
    throw new UsageError(`its name or namespace ${fault}: check its variables, and that spec.replaceVariables is true`);
  const located = await objects.locate({ apiVersion, kind, namespace, name });
  if (located !== undefined) return located;
  throw unservedKindError(apiVersion, kind);
}

async function applyObject(options: RoundOptions, manifest: FilledManifest, located: Located, progress: Progress) {
  const { ref } = located;
  const keep = (object: PlainObject | undefined) => {
    // More people may read the status than the variables, so a uid stands for a name that has their values.
    const written = ref.name === manifest.name ? {} : { name: manifest.name, uid: object?.metadata.uid };
    // The file is recorded on the source, so that a renamed file causes no write of its objects.
    const applied = { ...ref, ...written, file: manifest.file };
    progress.kept.set(appliedObjectKey(applied), applied);
  };
  for (let attempts = 1; ; attempts += 1) {
    let live = await options.objects.find(located);
    const isHeld = isOfHeldProject(options.held, manifest.object);
    // A held project's Project may come from a migration, and must be pruned with the project.
    if (isLeftAlone(manifest, live, progress) || (isHeld && live !== undefined && isProjectObject(live))) {
      if (live === undefined) return;
      progress.uids.add(live.metadata.uid);
      if (live.metadata.annotations?.[sourceAnnotation] === objectKey(options.source)) keep(live);
      return;
    }
    refuseIfOwnedByOtherSource(options, ref, live);
    if (isHalted(manifest.object, progress)) {
      if (live !== undefined && hasApplied(options.source, ref)) keep(live);
      progress.uids.add(live?.metadata.uid);
      return;
    }
    const wanted = isHeld
      ? planHeldObject(options.held, manifest.object, live, hasApplied(options.source, ref))
      : manifest.object;
    if (wanted === undefined) return;
    const configuration = toApplyConfiguration(wanted, ref.namespace, objectKey(options.source));
    // A new revision counts as another apply of a Compose file, which runs a failed one-shot service again.
    if (live !== undefined && !options.isRepair && !isHeld && isFailedComposeJob(live)) {
      await options.objects.remove(located, live);
      live = undefined;
    }
    const why = rollbackReason(configuration, live);
    try {
      const object = why === undefined ? await applyIfChanged(options, manifest, located, configuration, live) : live;
      if (why !== undefined)
        progress.undone.push(
          `${kindAndName({ ...ref, name: manifest.name })}: ${manifest.hideValues(why).replace(/\.$/, "")}`,
        );
      if (why !== undefined && isProjectObject(wanted)) noteUndoneProject(wanted, live, progress);
      if (object !== undefined && readProjectLabel(object) !== undefined) progress.applied.push(object);
      keep(object);
      progress.uids.add(object?.metadata.uid);
      return;
    } catch (thrown) {
      const fields = findImmutableFields(thrown);
      if (attempts === attemptsMax) throw thrown;
      if (fields !== undefined && live !== undefined) {
        await removeForReplacement(options.objects, located, { configuration, live, fields });
        const message = describeManifest(manifest, `it is replaced, because ${fields} cannot be changed`);
        options.record({ type: "Normal", reason: "Replaced", message: manifest.hideValues(message) });
      } else if (!isConflict(thrown)) throw thrown;
    }
  }
}

function projectKeyOf(object: PlainObject): string | undefined {
  const key = readProjectLabel(object);
  return key && `${object.metadata.namespace}/${key}`;
}

function noteUndoneProject(wanted: PlainObject, live: PlainObject | undefined, progress: Progress): void {
  const listNames = (project: PlainObject | undefined) =>
    new Set(readProjectSpec(project).services.map(({ name }) => name));
  progress.halted.set(projectKeyOf(wanted), "undone");
  progress.withdrawn.set(projectKeyOf(wanted), [...listNames(wanted).difference(listNames(live))]);
}

/** The fleet's rollback leaves replicated services as they are. */
function isHalted(object: PlainObject, { halted, withdrawn }: Progress): boolean {
  if (withdrawn.get(projectKeyOf(object) ?? "")?.includes(object.metadata.labels?.[appNameLabel] ?? "")) return true;
  const cause = object.metadata.annotations?.[appliedAnnotation] && halted.get(projectKeyOf(object) ?? "");
  return cause === "refused" || (cause === "undone" && object.kind === "DaemonSet");
}

async function applyIfChanged(
  { objects, settled, isRepair, record }: RoundOptions,
  manifest: FilledManifest,
  located: Located,
  configuration: PlainObject,
  live: PlainObject | undefined,
): Promise<PlainObject> {
  const version = contentVersion(configuration);
  const versionFingerprint = ({ metadata }: PlainObject) => `${version} ${metadata.resourceVersion}`;
  // Only another apply moves a Service to the network of a project that came later.
  const mayMove = live !== undefined && mayAwaitNetworkOwner(live.metadata);
  if (live !== undefined && !mayMove && settled.get(located.path) === versionFingerprint(live)) return live;
  const { object, warnings } = await objects.apply(located, configuration, live);
  // A changed Secret of the source changes manifests within one revision, which is not a repair.
  const wasApplied = settled.get(located.path)?.startsWith(`${version} `);
  settled.set(located.path, versionFingerprint(object));
  if (object.metadata.resourceVersion === live?.metadata.resourceVersion) return object;
  const shown = kindAndName({ kind: located.ref.kind, name: manifest.name });
  if (isRepair && wasApplied && !mayMove) {
    const message = `${shown} was ${live === undefined ? "deleted" : "changed"}, and is again as ${manifest.placeOf()} says`;
    record({ type: "Normal", reason: "Repaired", message });
  } else {
    for (const text of warnings)
      record({
        type: "Warning",
        reason: "ManifestWarning",
        message: describeManifest(manifest, manifest.hideValues(text)),
      });
  }
  return object;
}

/** Throws if another source manages the object, because the two would keep overwriting each other. */
function refuseIfOwnedByOtherSource(
  { source, sourceAt }: RoundOptions,
  ref: AppliedObject,
  live: PlainObject | undefined,
): void {
  const owner = live?.metadata.annotations?.[sourceAnnotation];
  if (owner === undefined || owner === objectKey(source)) return;
  const other = sourceAt(owner);
  if (
    hasApplied(other, ref) ||
    other?.status.objects?.some(({ uid }) => uid !== undefined && uid === live?.metadata.uid)
  )
    throw new UsageError(`the source ${owner} manages it: remove it from one of the two sources`);
}

export function hasApplied(source: ManifestSource | undefined, ref: AppliedObject): boolean {
  return source?.status.objects?.some((each) => appliedObjectKey(each) === appliedObjectKey(ref)) === true;
}

/** Prunes objects that have left the manifests. Returns those that failed or are still needed, for the next round. */
async function pruneRemovedObjects(options: RoundOptions, earlier: readonly AppliedObject[], progress: Progress) {
  const { source, objects, record } = options;
  const remaining: AppliedObject[] = [];
  /** The real names of the entries whose names have variables. */
  const names = new Map<AppliedObject, string>();
  const attempt = async (ref: AppliedObject, action: () => Promise<void>) => {
    try {
      await action();
    } catch (thrown) {
      const refusal = describeRefusal(thrown, source).replaceAll(names.get(ref) ?? ref.name, () => ref.name);
      progress.failures.push(`${kindAndName(ref)} cannot be pruned: ${refusal}`);
      remaining.push(ref);
    }
  };
  const own: (Located & { readonly live: PlainObject })[] = [];
  for (const ref of earlier)
    await attempt(ref, async () => {
      const located = await objects.locateApplied(ref);
      if (located !== undefined) names.set(ref, located.ref.name);
      const live = located && (await objects.find(located));
      if (located === undefined || live?.metadata.annotations?.[sourceAnnotation] !== objectKey(source)) return;
      if (isOfHeldProject(options.held, live)) remaining.push(ref);
      // The fleet's rollback may bring such an object back.
      else if (isRetired(live) || progress.halted.has(projectKeyOf(live) ?? ""))
        remaining.push({ ...ref, leftOver: true });
      else own.push({ ...located, ref, live });
    });
  const plan = planPrune(own, progress.uids);
  for (const { ref } of source.spec.prune ? plan.spare : [...plan.remove, ...plan.spare]) {
    const message = `${kindAndName(ref)} has left the manifests, and is not pruned: delete it when it is no longer needed`;
    record({ type: "Normal", reason: "NotPruned", message });
  }
  const left = source.spec.prune ? plan.remove : [];
  const staying = await findStayingObjects(
    options.readFleet,
    left.map(({ live }) => live),
    progress.applied,
  );
  for (const [live, project] of staying)
    for (const { ref } of left.filter((each) => each.live === live))
      await attempt(ref, async () => {
        if (project !== undefined) await objects.retire(live, project);
        remaining.push({ ...ref, leftOver: true });
      });
  const going = left.filter(({ live }) => !staying.has(live));
  const needed = await findNeededValues(
    options.readFleet,
    going.map(({ live }) => live),
  );
  for (const { ref, live } of going.filter((each) => needed.has(each.live))) {
    remaining.push({ ...ref, leftOver: true });
    // The reason names objects, whose names may have the values of variables.
    const reason = source.spec.replaceVariables === true ? "for a pod or a revision" : needed.get(live);
    const message = `${kindAndName(ref)} has left the manifests, and stays ${reason}`;
    if (ref.leftOver !== true) record({ type: "Normal", reason: "NotPrunedYet", message });
  }
  for (const each of going.filter(({ live }) => !needed.has(live)))
    await attempt(each.ref, async () => {
      await objects.remove(each, each.live);
      record({
        type: "Normal",
        reason: "Pruned",
        message: `${kindAndName(each.ref)} has left the manifests, so it was deleted`,
      });
    });
  return remaining;
}

/** Describes a refusal of the object. Rethrows other errors, which are retried and are not the manifests' fault. */
function describeRefusal(thrown: unknown, { spec }: ManifestSource): string {
  if (thrown instanceof UsageError) return thrown.message;
  if (!(thrown instanceof ApiError) || ["ServerTimeout", "Timeout"].includes(thrown.reason)) throw thrown;
  const message = thrown.reason === "Forbidden" ? thrown.message : explainRefusal(thrown);
  const lacksRight = thrown.details?.missingRight?.resource !== undefined;
  return lacksRight
    ? `${message}: bind a role with that right to the ServiceAccount ${spec.serviceAccountName}`
    : message;
}

function findInvalidField(thrown: unknown): string | undefined {
  if (!(thrown instanceof ApiError)) return undefined;
  const [cause] = thrown.details?.causes ?? [];
  return (cause?.inManifest ?? cause)?.field;
}

function appliedObjectKey({ apiVersion, kind, namespace = "", name, uid }: AppliedObject): string {
  return `${namespace} ${kind} ${name} ${apiVersion}${uid === undefined ? "" : ` ${uid}`}`;
}

function kindAndName({ kind, name }: Pick<AppliedObject, "kind" | "name">): string {
  return `${kind} ${name}`;
}
