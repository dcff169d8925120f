/** Pure functions that compute the object and its managers after a server-side apply. */
import type { Differences } from "./compare.ts";
import type { Conflict } from "./conflict.ts";
import {
  difference,
  emptyFieldSet,
  type FieldNode,
  type FieldSet,
  intersection,
  leafNode,
  sameFieldSet,
  union,
} from "./field-set.ts";
import type { FieldType } from "./field-type.ts";
import { fieldsOf } from "./fields-of.ts";
import { isSameManager, type Manager, type ManagerKey } from "./manager.ts";
import { mergeApplied, prune } from "./merge.ts";
import { ownsSomething, withoutFields } from "./track-update.ts";

/** Merges `applied` into the live object, and removes fields that the applier applied before but now omits. */
export function applyConfiguration(
  live: unknown,
  applied: unknown,
  type: FieldType,
  managers: readonly Manager[],
  applier: ManagerKey,
): unknown {
  const merged = mergeApplied(live, applied, type);
  const last = managers.find((manager) => isSameManager(manager, applier))?.fields ?? emptyFieldSet;
  const others = managers.filter((manager) => !isSameManager(manager, applier));
  const kept = others.map(({ fields }) => fields).reduce(union, fieldsOf(applied, type));
  return prune(merged, type, last, kept);
}

/** The fields that the apply changes and other managers own. */
export function findConflicts(managers: readonly Manager[], applier: ManagerKey, { changed }: Differences): Conflict[] {
  return managers
    .filter((manager) => !isSameManager(manager, applier))
    .map((manager) => ({ manager, fields: intersection(manager.fields, changed) }))
    .filter(({ fields }) => fields.size > 0);
}

/** Returns the new managers: the applier owns exactly the applied fields, and shares the unchanged ones. */
export function trackApply(
  managers: readonly Manager[],
  applier: ManagerKey,
  applied: FieldSet,
  { changed, removed }: Differences,
  time: string,
): readonly Manager[] {
  const own = managers.find((manager) => isSameManager(manager, applier));
  const left = managers
    .filter((manager) => !isSameManager(manager, applier))
    .map((manager) => withoutFields(withoutFields(manager, changed), removed))
    .filter(ownsSomething);
  if (applied.size === 0) return left;
  if (own !== undefined && sameFieldSet(own.fields, applied)) return [...left, own];
  return [...left, { ...applier, time, fields: applied }];
}

/** The part of `fields` that can be owned through the object itself, or through one of its subresources. */
export function ownableFields(fields: FieldSet, subresource: string, hasStatus: boolean): FieldSet {
  if (subresource === "status") return difference(keepStatusAndMetadata(fields), serverFields);
  return difference(hasStatus ? withoutStatus(fields) : fields, serverFields);
}

const reportableElements: ReadonlySet<string> = new Set(["f:status", "f:metadata"]);

function keepStatusAndMetadata(fields: FieldSet): FieldSet {
  return new Map([...fields].filter(([element]) => reportableElements.has(element)));
}

function withoutStatus(fields: FieldSet): FieldSet {
  if (!fields.has("f:status")) return fields;
  return new Map([...fields].filter(([element]) => element !== "f:status"));
}

/** Fields that no manager owns: the object's type, and metadata that identifies it or that the server writes. */
export const serverNames = ["apiVersion", "kind"];
export const serverMetadata = new Set([
  "name",
  "namespace",
  "creationTimestamp",
  "selfLink",
  "uid",
  "generation",
  "managedFields",
  "resourceVersion",
]);
const serverFields: FieldSet = new Map([
  ...leafEntries(serverNames),
  ["f:metadata", { owned: true, below: new Map(leafEntries(serverMetadata)) }],
]);

function leafEntries(names: Iterable<string>): [string, FieldNode][] {
  return Array.from(names, (name) => [`f:${name}`, leafNode]);
}
