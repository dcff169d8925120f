/** The decisions of a ManifestSource: whether a revision may be applied, what to do with each object, and the status. */

import { base64OfText } from "#api/meta/base64.ts";
import { withCondition } from "#api/meta/condition.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sourceAnnotation, templateAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { shortRevision } from "#api/rules/manifests/short-revision.ts";
import { isProjectObject } from "#capabilities/compose/contract/seal-project.ts";
import { undoneAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { contentVersion } from "#lib/content-version.ts";
import { toOneLine } from "#lib/one-line.ts";
import { acceptAnnotation, formatAcceptCommand, syncAnnotation } from "../contract/annotations.ts";
import {
  type AppliedObject,
  type AppliedProject,
  type ManifestSource,
  syncedCondition,
  undoneReason,
} from "../contract/manifest-source.ts";
import { describeFileRisk, listAppliedFiles } from "./lost-objects.ts";
import { type PassedOver, type Snapshot, SourceError } from "./ports.ts";

export function revisionName({ spec }: ManifestSource, revision: string): string {
  return `${spec.git === undefined ? "revision" : "commit"} ${shortRevision(revision)}`;
}

export function isAccepted({ metadata }: ManifestSource, revision: string): boolean {
  const accepted = metadata.annotations?.[acceptAnnotation] ?? "";
  return accepted.length >= 7 && revision.startsWith(accepted);
}

/** Returns the metadata without a used approval, or undefined. An approval must not apply to a later empty folder. */
export function withoutApproval(source: ManifestSource, revision: string): ManifestSource["metadata"] | undefined {
  const { [acceptAnnotation]: _, ...annotations } = source.metadata.annotations ?? {};
  return isAccepted(source, revision) ? { ...source.metadata, annotations } : undefined;
}

/** Why a user must approve this revision first; undefined if it may be applied. */
export function findApprovalError(snapshot: Snapshot, source: ManifestSource): SourceError | undefined {
  const { spec, status } = source;
  const { revision, objects, isRewritten } = snapshot;
  if (isAccepted(source, revision)) return undefined;
  const shown = revisionName(source, revision);
  const accept = formatAcceptCommand(source.metadata, revision);
  const risk = describeFileRisk(snapshot, source);
  if (risk !== undefined)
    return new SourceError("InvalidManifest", `${shown} is not applied, because ${risk}: ${accept}`, revision);
  const hasObjects = status.objects?.some(({ leftOver }) => !leftOver) === true;
  if (revision === status.revision && (objects.length > 0 || !hasObjects)) return undefined;
  if (objects.length === 0) {
    const remedy = !hasObjects ? "" : `. To remove all objects of this source, accept it: ${accept}`;
    const place = spec.folder ?? spec.git?.path ?? "the repository";
    return new SourceError(
      "Empty",
      `${shown} has no objects in ${place}: check the path, or add manifests${describePassedOver(snapshot.passedOver)}${remedy}`,
      hasObjects ? revision : undefined,
    );
  }
  if (isRewritten === true)
    return new SourceError(
      "Rewritten",
      `${shown} is not applied, because its recent history lacks the applied ${revisionName(source, status.revision ?? "")}, as after a forced push. Restore the branch, or accept the commit: ${accept}`,
      revision,
    );
  return findOlderCopyError(snapshot, source);
}

/** A new leader reads the folder on its own board, whose copy may be older than the one that was applied. */
function findOlderCopyError({ revision, origin, changedMs, projects }: Snapshot, source: ManifestSource) {
  const { spec, status } = source;
  const isOtherCopy = origin !== status.origin && status.origin?.endsWith(`:${spec.folder}`) === true;
  if (!isOtherCopy || changedMs === undefined || changedMs >= (parseTime(status.appliedTime ?? "") ?? 0))
    return undefined;
  // Without records of its projects, the applied revision is made in another way, and says nothing about the files.
  const problem =
    projects !== undefined && status.projects === undefined
      ? `cannot be compared with the manifests that were applied from ${status.origin}. Make sure that it has the same files, and accept it, which restarts no Compose project`
      : `is older than the manifests that were applied from ${status.origin}. Copy those to every voter, or accept the older ones`;
  return new SourceError(
    "Outdated",
    `${origin} ${problem}: ${formatAcceptCommand(source.metadata, revision)}`,
    revision,
  );
}

/** Whether the object is a workload that the fleet can roll back. */
export function isWorkload({ apiVersion, kind }: PlainObject): boolean {
  return /^(apps|extensions)\//.test(apiVersion) && ["DaemonSet", "Deployment", "StatefulSet"].includes(kind);
}

/** The configuration to apply for a manifest, without the server-set fields that exported manifests contain. */
export function toApplyConfiguration(
  manifest: PlainObject,
  namespace: string | undefined,
  sourceKey: string,
): PlainObject {
  const { uid: _uid, resourceVersion: _version, managedFields: _managers, namespace: _, ...own } = manifest.metadata;
  const { [undoneAnnotation]: _undone, ...given } = own.annotations ?? {};
  const { spec } = manifest;
  const field = isProjectObject(manifest) ? "services" : isWorkload(manifest) && "template";
  const template = field && isPlainObject(spec) ? spec[field] : undefined;
  const annotations = {
    ...given,
    [sourceAnnotation]: sourceKey,
    ...(template !== undefined && { [templateAnnotation]: contentVersion(template) }),
  };
  return {
    ...withSecretData(withLastingJob(manifest)),
    metadata: { ...own, ...(namespace !== undefined && { namespace }), annotations },
  };
}

/** A finished Job must stay, because the next round would create a missing one, and so run it again. */
function withLastingJob(manifest: PlainObject): PlainObject {
  if (manifest.apiVersion !== "batch/v1" || manifest.kind !== "Job" || !isPlainObject(manifest["spec"]))
    return manifest;
  const { ttlSecondsAfterFinished: _, ...spec } = manifest["spec"];
  return { ...manifest, spec };
}

/** Moves `stringData` into `data`. Otherwise the applier would not own the keys, and removed keys would stay. */
function withSecretData(manifest: PlainObject): PlainObject {
  const { stringData, ...rest } = manifest;
  const data = manifest["data"] ?? {};
  if (manifest.apiVersion !== "v1" || manifest.kind !== "Secret" || !isPlainObject(stringData)) return manifest;
  const entries = Object.entries(stringData);
  const encoded = entries.flatMap(([key, value]) => (typeof value === "string" ? [[key, base64OfText(value)]] : []));
  // Leave invalid values to the server, which reports them.
  if (encoded.length < entries.length || !isPlainObject(data)) return manifest;
  return { ...rest, data: { ...data, ...Object.fromEntries(encoded) } };
}

/** Why the fleet rolled back the pod template of `configuration`; undefined if that template was not rolled back. */
export function rollbackReason(configuration: PlainObject, live: PlainObject | undefined): string | undefined {
  const template = configuration.metadata.annotations?.[templateAnnotation];
  const { [templateAnnotation]: applied, [undoneAnnotation]: why } = live?.metadata.annotations ?? {};
  return template !== undefined && template === applied ? why : undefined;
}

/** The result of applying one revision. */
export interface Round {
  readonly objects: readonly AppliedObject[];
  /** Error messages, each with its location, cause and remedy. */
  readonly failures: readonly string[];
  /** The workloads that stay on a previous version after an automatic rollback. */
  readonly undone: readonly string[];
  /** Notes on the revision's Compose files, each with file and line. */
  readonly notes?: readonly string[];
  /** Notes on variables that stay text, and on the instructions for other tools, each with file and line. */
  readonly remarks?: readonly string[];
  readonly projects?: readonly AppliedProject[];
}

export interface SyncCondition {
  readonly status: "True" | "False" | "Unknown";
  readonly reason: string;
  readonly message: string;
  readonly heldRevision?: string | undefined;
}

function describePassedOver([first, ...more]: readonly PassedOver[]): string {
  if (first === undefined) return "";
  return `. Passed over: ${first.path} (${first.why})${more.length > 0 ? ` and ${more.length} more` : ""}`;
}

export function roundToCondition(shown: string, round: Round, passedOver: readonly PassedOver[]): SyncCondition {
  const { objects, failures, undone, notes = [], remarks = [] } = round;
  const summarizeMessages = ([first, ...more]: readonly string[], lengthMax = 700) =>
    toOneLine(first ?? "", lengthMax) + (more.length > 0 ? ` (and ${more.length} more: see the source's events)` : "");
  if (failures.length > 0 && undone.length > 0)
    return {
      status: "False",
      reason: "Refused",
      message: `${shown} is applied in part: ${summarizeMessages(failures, 500)}. Also undone, until you push a fix: ${summarizeMessages(undone, 300)}`,
    };
  if (failures.length > 0)
    return {
      status: "False",
      reason: "Refused",
      message: `${shown} is applied in part: ${summarizeMessages(failures)}`,
    };
  if (undone.length > 0)
    return {
      status: "False",
      reason: undoneReason,
      message: `${shown} is applied, except for ${summarizeMessages(undone)}. Push a fix: it is left alone until a pod template or its values change`,
    };
  const applied = objects.filter(({ leftOver }) => !leftOver).length;
  const count = `${applied} ${applied === 1 ? "object" : "objects"}`;
  const noted =
    notes.length === 0 ? "" : `. \`bramble convert\` shows all notes on Compose files: ${summarizeMessages(notes)}`;
  const remarked = remarks.length === 0 ? "" : `. ${summarizeMessages(remarks, 400)}`;
  return {
    status: "True",
    reason: "Synced",
    message: `${shown} is applied: ${count}${remarked}${describePassedOver(passedOver)}${noted}`,
  };
}

/** Builds the status. It omits the time of the last check, so that an unchanged source causes no write. */
export function buildSourceStatus(
  { metadata, status }: ManifestSource,
  { heldRevision, ...verdict }: SyncCondition,
  applied: { readonly snapshot: Snapshot; readonly round: Round } | undefined,
  nowMs: number,
): ManifestSource["status"] {
  const now = formatTime(nowMs);
  const message = toOneLine(verdict.message, 1_000);
  const condition = { type: syncedCondition, ...verdict, message, observedGeneration: metadata.generation };
  const conditions = withCondition(status.conditions, condition, now);
  const syncRequest = metadata.annotations?.[syncAnnotation];
  const checked = { ...(syncRequest && { syncRequest }), ...(heldRevision && { heldRevision }), conditions };
  const { heldRevision: _, ...before } = status;
  if (applied === undefined) return { ...before, ...checked };
  const { snapshot, round } = applied;
  const { revision, origin } = snapshot;
  const appliedTime = revision === status.revision ? status.appliedTime : now;
  const files = listAppliedFiles(snapshot, status, round.failures.length > 0);
  return {
    revision,
    origin,
    appliedTime,
    ...(round.objects.length > 0 && { objects: [...round.objects] }),
    ...(round.projects?.length && { projects: [...round.projects] }),
    ...(round.objects.length > 0 && files !== undefined && { files }),
    ...checked,
  };
}
