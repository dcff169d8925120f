/**
 * Records when a revision began and who caused it. The controller writes the revision's number under a field manager
 * such as `revision 3 by alice`, and the API server adds the time. This needs no further write, and leaves the
 * annotations of ReplicaSets as they are in Kubernetes.
 */
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import type { ObjectMeta } from "../meta/object-meta.ts";
import { isPlainObject } from "../meta/schema.ts";
import { changedByAnnotation } from "./deployment/names.ts";

interface Revised {
  readonly metadata: Partial<Pick<ObjectMeta, "annotations" | "managedFields">>;
  readonly spec: { readonly template: unknown };
}

/** The API refuses a field manager with other characters, or with more than 128. */
const unprintable = /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu;
const authorLengthMax = 90;

/** Names the field manager for the workload's newest revision. `before` is the template of the previous revision. */
export function nameRevisionManager(workload: Revised, revision: number | string, before: unknown): string {
  const author = workload.metadata.annotations?.[changedByAnnotation] || findChangingProgram(workload, before);
  if (!author) return `revision ${revision}`;
  return `revision ${revision} by ${author.slice(0, authorLengthMax).replace(unprintable, "")}`;
}

/** Finds the program that changed the template: it has become the manager of the changed fields. */
function findChangingProgram({ metadata, spec }: Revised, before: unknown): string | undefined {
  const managers = (metadata.managedFields ?? []).filter(({ fieldsV1 }) =>
    ownsChangedField(fieldsV1, { spec: { template: before } }, { spec: { template: spec.template } }),
  );
  // If several changes have become one revision, the latest counts.
  return managers.toSorted((one, other) => (one.time ?? "").localeCompare(other.time ?? "")).at(-1)?.manager;
}

/** Whether a field of the set, which is in the format FieldsV1, differs between the two values. */
function ownsChangedField(fields: unknown, before: unknown, after: unknown): boolean {
  if (!isPlainObject(fields) || after === undefined || sameJson(before, after)) return false;
  const elements = Object.keys(fields).filter((element) => element !== ".");
  if (elements.length === 0) return true;
  return elements.some((each) => ownsChangedField(fields[each], findElement(before, each), findElement(after, each)));
}

/** Returns the field `f:name` of an object, or the item `k:{"name":"main"}` of a list. */
function findElement(value: unknown, element: string): unknown {
  const name = element.slice(2);
  if (element.startsWith("f:")) return isPlainObject(value) ? ownValue(value, name) : undefined;
  if (!element.startsWith("k:") || !Array.isArray(value)) return undefined;
  const keys = Object.entries(JSON.parse(name));
  return value.find((item) => keys.every(([key, wanted]) => item[key] === wanted));
}
