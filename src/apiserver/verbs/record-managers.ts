/** Keeps `metadata.managedFields`: which manager has set which fields of an object that is written. */
import type { ApiObject, ObjectMeta } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import type { AnyResource } from "#api/resource.ts";
import { compareFields, type Differences } from "#api-machinery/managed-fields/compare.ts";
import { conflictError } from "#api-machinery/managed-fields/conflict.ts";
import { encodeCreatorFields } from "#api-machinery/managed-fields/creator-fields.ts";
import { emptyFieldSet, type FieldSet, pathsAlong, sameFieldSet } from "#api-machinery/managed-fields/field-set.ts";
import { type FieldType, fieldTypeOf } from "#api-machinery/managed-fields/field-type.ts";
import {
  isSameManager,
  type Manager,
  readManagers,
  writeCreator,
  writeManagers,
} from "#api-machinery/managed-fields/manager.ts";
import { findConflicts, ownableFields, trackApply } from "#api-machinery/managed-fields/track-apply.ts";
import { trackUpdate } from "#api-machinery/managed-fields/track-update.ts";
import { managerOf } from "./field-manager.ts";
import { inheritManifestFields, mayOverwrite } from "./mixed-applies.ts";
import type { ServerContext, VerbRequest } from "./verb-context.ts";

type ManagedFields = ObjectMeta["managedFields"];

/** Returns `next` with its `managedFields` updated for the write. */
export type Recorder = (next: ApiObject, current: ApiObject, submitted: ManagedFields) => ApiObject;

/** Records the field managers for a PUT, or for a patch other than server-side apply. */
export function updateRecorder(context: ServerContext, request: VerbRequest): Recorder {
  return (next, current, submitted) => {
    if (!recordsManagers(request.resource)) return next;
    const writer = managerOf(request, "Update");
    const before = readManagersOrEmpty(current.metadata.managedFields);
    const managers = request.subresource === undefined ? submittedManagers(submitted, before) : before;
    const after = trackUpdate(managers, writer, diffOwnableFields(request, current, next), formatNow(context));
    return withManagers(next, current, before, after);
  };
}

/** Records the field managers for a server-side apply of `applied`. Throws `ApiError` (409) on a conflict. */
export function applyRecorder(
  context: ServerContext,
  request: VerbRequest,
  applied: FieldSet,
  settle: (conflicts: FieldSet) => FieldSet,
): Recorder {
  return (next, current) => {
    const applier = managerOf(request, "Apply");
    const changes = diffOwnableFields(request, current, next);
    const before = readManagersOrEmpty(current.metadata.managedFields);
    const known = inheritManifestFields(request.resource, current, liveManagers(request.resource, current), applier);
    // Admission may have changed further fields. As in Kubernetes, those are no conflict, but a replaced parent is one.
    const changed = settle(pathsAlong(changes.changed, applied));
    const protectedManagers = known.filter((manager) => !mayOverwrite(applier, manager));
    const conflicts = findConflicts(protectedManagers, applier, { ...changes, changed });
    if (conflicts.length > 0) throw conflictError(conflicts);
    const owned = ownableFields(applied, request.subresource ?? "", hasStatus(request.resource));
    return withManagers(next, current, before, trackApply(known, applier, owned, changes, formatNow(context)));
  };
}

/** What a client sent: the field set of a server-side apply, or else the whole new object, with defaults. */
export type SentFields = FieldSet | { readonly object: ApiObject };

/** Records the field manager of a new object. Its creator owns the fields it sent, but none from admission. */
export function recordCreation(
  context: ServerContext,
  request: VerbRequest,
  object: ApiObject,
  sent: SentFields,
): ApiObject {
  if (!recordsManagers(request.resource)) return object;
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata: { ...metadata, managedFields: firstManagers(request, sent, formatNow(context)) } };
}

function firstManagers(request: VerbRequest, sent: SentFields, time: string): NonNullable<ManagedFields> {
  const { resource } = request;
  if ("object" in sent) {
    const text = encodeCreatorFields(sent.object, fieldTypeOf(resource.schema), hasStatus(resource));
    return text === "" ? [] : [writeCreator(managerOf(request, "Update"), time, text)];
  }
  const fields = ownableFields(sent, "", hasStatus(resource));
  return writeManagers(trackApply([], managerOf(request, "Apply"), fields, noDifferences, time));
}

const noDifferences: Differences = { changed: emptyFieldSet, removed: emptyFieldSet };

/** Whether a kind has managedFields. Events have none, because they expire soon and are never applied. */
function recordsManagers({ backing }: AnyResource): boolean {
  return backing === "store";
}

/** The manager of objects that were written before managers were recorded. */
const unknownWriter = "before-first-apply";

/** Returns an object's field managers. If it has none, a placeholder manager owns all its fields. */
export function liveManagers(resource: AnyResource, current: ApiObject): readonly Manager[] {
  const managers = readManagersOrEmpty(current.metadata.managedFields);
  if (managers.length > 0) return managers;
  const writer = { manager: unknownWriter, operation: "Update", subresource: "" } as const;
  const bare = { apiVersion: current.apiVersion, kind: current.kind, metadata: {}, spec: {}, status: {} };
  const { changed } = compareFields(bare, current, fieldTypeOf(resource.schema));
  const fields = ownableFields(changed, "", hasStatus(resource));
  return [{ ...writer, apiVersion: current.apiVersion, time: undefined, fields }];
}

function diffOwnableFields({ resource, subresource = "" }: VerbRequest, current: object, next: object): Differences {
  const type: FieldType = fieldTypeOf(resource.schema);
  const { changed, removed } = compareFields(current, next, type);
  const ownable = (fields: FieldSet) => ownableFields(fields, subresource, hasStatus(resource));
  return { changed: ownable(changed), removed: ownable(removed) };
}

function hasStatus({ subresources }: AnyResource): boolean {
  return subresources.includes("status");
}

function formatNow({ clock }: ServerContext): string {
  return formatTime(clock.now());
}

function readManagersOrEmpty(entries: ManagedFields): readonly Manager[] {
  return readManagers(entries ?? []) ?? [];
}

/** Returns the managers that the client sent. One empty entry clears them; invalid entries are ignored. */
function submittedManagers(submitted: ManagedFields, before: readonly Manager[]): readonly Manager[] {
  const [first, ...more] = submitted ?? [];
  if (first === undefined) return before;
  const isReset = more.length === 0 && Object.values(first).every((value) => value === undefined);
  if (isReset) return [];
  const managers = readManagersOrEmpty(submitted);
  return managers.length === 0 ? before : managers;
}

/** Sets `managedFields` on `next`. Unchanged managers keep their stored entries, so that they cause no write. */
function withManagers(
  next: ApiObject,
  current: ApiObject,
  before: readonly Manager[],
  after: readonly Manager[],
): ApiObject {
  const managedFields = sameManagers(before, after) ? current.metadata.managedFields : writeManagers(after);
  const { managedFields: _, ...metadata } = next.metadata;
  return {
    ...next,
    metadata: { ...metadata, ...(managedFields !== undefined && managedFields.length > 0 && { managedFields }) },
  };
}

function sameManagers(before: readonly Manager[], after: readonly Manager[]): boolean {
  if (before === after) return true;
  return (
    before.length === after.length && after.every((manager) => before.some((known) => isUnchanged(known, manager)))
  );
}

function isUnchanged(known: Manager, manager: Manager): boolean {
  return isSameManager(known, manager) && sameFieldSet(known.fields, manager.fields);
}
