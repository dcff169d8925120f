/** The differences between two versions of an object, field by field. */
import { isPlainObject } from "#api/meta/schema.ts";
import { changedByAnnotation } from "#api/rules/deployment/names.ts";

export interface Change {
  /** The field's path, such as `spec.template.spec.containers[0].image`. */
  readonly path: string;
  /** The old value as JSON; absent for a new field. */
  readonly before?: string;
  /** The new value as JSON; absent for a removed field. */
  readonly after?: string;
}

/** Fields that the comparison ignores, because the server updates them with every change. */
const ownFields = new Set([
  "metadata.managedFields",
  "metadata.resourceVersion",
  "metadata.generation",
  `metadata.annotations[${changedByAnnotation}]`,
  "status",
]);
const lengthMax = 200;

export function changesBetween(before: unknown, after: unknown, path = ""): readonly Change[] {
  if (ownFields.has(path)) return [];
  // The server's own annotation may be the object's first one.
  if (path === "metadata.annotations" && before === undefined) return changesBetween({}, after ?? {}, path);
  if (isPlainObject(before) && isPlainObject(after)) {
    return [...new Set([...Object.keys(before), ...Object.keys(after)])].flatMap((key) =>
      changesBetween(before[key], after[key], childPath(path, key)),
    );
  }
  if (Array.isArray(before) && Array.isArray(after)) {
    return Array.from({ length: Math.max(before.length, after.length) }, (_, index) =>
      changesBetween(before[index], after[index], `${path}[${index}]`),
    ).flat();
  }
  const was = JSON.stringify(before);
  const is = JSON.stringify(after);
  if (was === is) return [];
  return [
    {
      path,
      ...(was !== undefined && { before: truncate(was) }),
      ...(is !== undefined && { after: truncate(is) }),
    },
  ];
}

function childPath(path: string, key: string): string {
  if (/[.[\]/]/.test(key)) return `${path}[${key}]`;
  return path === "" ? key : `${path}.${key}`;
}

function truncate(text: string): string {
  return text.length <= lengthMax ? text : `${text.slice(0, lengthMax)}…`;
}
