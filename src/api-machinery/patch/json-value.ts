/** Helpers for patching JSON values: they treat `__proto__` as an ordinary key, and limit nesting. */
import { ApiError } from "#api/api-error.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { nestingMax, tooDeepMessage } from "#lib/nesting.ts";

export type JsonObject = Readonly<Record<string, unknown>>;

/** Refuses a patch that would exhaust the stack. Throws `ApiError`. */
export function refuseDeepNesting(value: unknown, nesting = 0): void {
  if (nesting > nestingMax) throw ApiError.badRequest(`the patch is ${tooDeepMessage()}`);
  if (Array.isArray(value)) for (const element of value) refuseDeepNesting(element, nesting + 1);
  else if (isPlainObject(value)) for (const field of Object.values(value)) refuseDeepNesting(field, nesting + 1);
}

/** Copies an object into a Map. Converting it back with `Object.fromEntries` keeps a `__proto__` key. */
export function fieldMap(object: unknown): Map<string, unknown> {
  return new Map(isPlainObject(object) ? Object.entries(object) : []);
}
