/** `bramble apply`: creates and updates objects from manifests, by server-side apply, and prunes. */

import { ApiError } from "#api/api-error.ts";
import { describeRemoval } from "#api/removed-versions.ts";
import { applyObject } from "#api/requests/apply-object.ts";
import { deleteObject, findObject, formatPlainName } from "#api/requests/plain-objects.ts";
import { describeUnobeyedByHand } from "#api/rules/manifests/foreign-instructions.ts";
import { matchesRequirements } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { hasStatus, httpStatus } from "#api/send-request.ts";
import { UsageError } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import { explainConflict } from "./explain-conflict.ts";
import { findObjectsToPrune, type PruneFlags } from "./find-pruned.ts";
import type { Batch } from "./input-format.ts";
import { formatObjectName, type ObjectSession } from "./object-session.ts";
import { formatObjects, type OutputForm } from "./output-form.ts";
import type { PlainObject } from "./plain-object.ts";
import type { ServedKind } from "./served-kinds.ts";
import { warnOfTakenPorts } from "./taken-port-warnings.ts";

export interface ApplyFlags extends PruneFlags {
  readonly dryRun: boolean;
  readonly forceConflicts: boolean;
  readonly output?: OutputForm;
  /** Takes the place of the line that each object gets. `before` is undefined for a new or pruned one. */
  readonly report?: (object: PlainObject, outcome: Outcome, before?: PlainObject) => void;
}

export type Outcome = "created" | "configured" | "unchanged" | "pruned";

export interface Applied {
  readonly kind: ServedKind;
  readonly shown: string;
  /** The object before the apply; undefined if it is new. */
  readonly before: PlainObject | undefined;
  readonly after: PlainObject;
}

export async function applyBatch(session: ObjectSession, batch: Batch, flags: ApplyFlags): Promise<void> {
  await batch.prepare?.(flags.dryRun);
  const applied = await applyObjects(session, batch, flags);
  if (flags.dryRun) return;
  await batch.finish?.();
  await warnOfTakenPorts(session, applied);
}

/** Applies the manifests in order. Stops at the first refusal, names its object, and then prunes nothing. */
async function applyObjects(session: ObjectSession, batch: Batch, flags: ApplyFlags): Promise<readonly Applied[]> {
  const isDocument = flags.output === "json" || flags.output === "yaml";
  const tell = (shown: string, what: string) => {
    const words = flags.output === "name" ? shown : `${shown} ${what}${flags.dryRun ? " (server dry run)" : ""}`;
    if (!isDocument && flags.report === undefined) session.io.out(`${words}\n`);
  };
  const applied: Applied[] = [];
  let hasDefinedKinds = false;
  for (const manifest of selectManifests(batch, flags)) {
    if (hasDefinedKinds) await session.waitForKind(manifest.apiVersion, manifest.kind);
    hasDefinedKinds ||= !flags.dryRun && manifest.kind === "CustomResourceDefinition";
    for (const text of describeUnobeyedByHand(manifest.metadata))
      session.io.err(`Warning: ${manifest.kind} ${manifest.metadata.name}: ${text}\n`);
    await batch.beforeObject?.(manifest);
    const each = await applyManifest(session, manifest, applied, flags);
    applied.push(each);
    const outcome = describeOutcome(each, flags.dryRun);
    tell(each.shown, outcome);
    flags.report?.(each.after, outcome, each.before);
  }
  const objects = applied.map(({ after }) => after);
  if (isDocument) session.io.verbatim.out(formatObjects(objects, flags.output, objects.length === 1));
  for (const live of await (batch.findLeftovers?.() ?? findObjectsToPrune(session, objects, flags, batch.retire))) {
    const { name, namespace } = live.metadata;
    const path = session.pathOf({ kind: session.kinds.kindOfObject(live.apiVersion, live.kind), name }, namespace);
    await deleteObject(session.request, live, { path, isDryRun: flags.dryRun });
    tell(formatPlainName(live), "pruned");
    flags.report?.(live, "pruned");
  }
  return applied;
}

/** Returns the manifests that the selector matches. Throws `UsageError` before anything is changed. */
export function selectManifests(
  { objects: manifests, findLeftovers }: Batch,
  flags: PruneFlags,
): readonly PlainObject[] {
  if (findLeftovers !== undefined) return manifests;
  const { prune, all, selector = "" } = flags;
  if (prune && all === (selector.trim() !== ""))
    throw new UsageError("--prune needs either -l with labels that only these manifests use, or --all");
  const parsed = parseLabelSelector(selector);
  if (!parsed.ok) throw new UsageError(`--selector ${JSON.stringify(selector)} cannot be read: ${parsed.message}`);
  const chosen = manifests.filter(({ metadata }) => matchesRequirements(parsed.requirements, metadata.labels));
  if (chosen.length === 0) throw new UsageError(`no object of the manifests has the labels ${selector}: add them`);
  for (const manifest of chosen) requireName(manifest);
  const removed = chosen.flatMap(({ apiVersion, kind, metadata }) => {
    const why = describeRemoval(apiVersion, kind);
    return why === undefined ? [] : `${kind} ${metadata.name}: ${why}`;
  });
  if (removed.length > 0) throw new UsageError(`nothing was changed. ${removed.join("; ")}`);
  return chosen;
}

/** Applies one manifest. Throws `ConflictError` if other managers own fields that would change. */
export async function applyManifest(
  session: ObjectSession,
  manifest: PlainObject,
  earlier: readonly Applied[],
  flags: Pick<ApplyFlags, "dryRun" | "forceConflicts" | "fieldManager">,
): Promise<Applied> {
  const name = requireName(manifest);
  const kind = session.kinds.kindOfObject(manifest.apiVersion, manifest.kind);
  const shown = formatObjectName(kind, name);
  const namespace = manifest.metadata.namespace ?? session.namespace;
  const path = session.pathOf({ kind, name }, namespace);
  const before = await findObject(session.request, path);
  const options = { fieldManager: flags.fieldManager, isForced: flags.forceConflicts, isDryRun: flags.dryRun };
  const after = await applyObject(session.request, path, manifest, options).catch((error: unknown) => {
    if (error instanceof ApiError && error.code === httpStatus.conflict)
      throw new ConflictError(`${shown}: ${explainConflict(error, before, manifest)}`, { cause: error });
    // In a dry run, a 404 is expected if the namespace comes from an earlier manifest: it was not really created.
    const awaitsNamespace = flags.dryRun && earlier.some((each) => isNamespace(each.after, namespace));
    if (awaitsNamespace && hasStatus(error, httpStatus.notFound)) return manifest;
    throw error;
  });
  return { kind, shown, before, after };
}

function requireName({ kind, metadata: { name } }: PlainObject): string {
  if (name === undefined) throw new UsageError(`a ${kind} without metadata.name cannot be applied: name it`);
  return name;
}

function isNamespace({ apiVersion, kind, metadata }: PlainObject, name: string | undefined): boolean {
  return apiVersion === "v1" && kind === "Namespace" && metadata.name === name;
}

function describeOutcome({ before, after }: Applied, isDryRun: boolean): Outcome {
  if (before === undefined) return "created";
  // A dry run never changes the resourceVersion, so a different one means that another client wrote the object.
  const isSameVersion = before.metadata.resourceVersion === after.metadata.resourceVersion;
  if (isDryRun && !isSameVersion)
    return sameJson(withoutStatusFields(before), withoutStatusFields(after)) ? "unchanged" : "configured";
  return isSameVersion && (!isDryRun || sameJson(before, after)) ? "unchanged" : "configured";
}

/** Returns the object without the fields that a status update changes. */
function withoutStatusFields({ status: _status, metadata, ...rest }: PlainObject) {
  const { resourceVersion: _version, managedFields: _managers, ...kept } = metadata;
  return { ...rest, metadata: kept };
}

export class ConflictError extends UsageError {}
