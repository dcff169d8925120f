/** Limits the work of applying a patch, because a short patch can copy a lot of data. */

import { ApiError } from "#api/api-error.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { tooDeepMessage } from "#lib/nesting.ts";

/** The number of bytes that all copy operations of one patch may add. */
const copiedBytesMax = 3 * 1024 * 1024;
/** The assumed memory size of any value, without its text. */
const valueBytes = 64;
/** The nesting limit. Only a patch that repeatedly copies a document into itself reaches it. */
const nestingMax = 1_000;

export class PatchCost {
  #values = 0;
  #characters = 0;

  /** Counts the work of copying `values` values, or as much other work. Throws `ApiError` (413). */
  spend(values: number, characters = 0): void {
    this.#values += values;
    this.#characters += characters;
    if (this.#values * valueBytes + this.#characters > copiedBytesMax) throw ApiError.tooLarge(copiedBytesMax);
  }
}

/** Returns a deep copy, and charges the work to `cost` if given. Throws `ApiError` (413). */
export function copyJson(value: unknown, cost?: PatchCost, nesting = 0): unknown {
  cost?.spend(1, typeof value === "string" ? value.length : 0);
  if (nesting > nestingMax) throw ApiError.badRequest(`the patched object is ${tooDeepMessage(nestingMax)}`);
  if (Array.isArray(value)) return value.map((element) => copyJson(element, cost, nesting + 1));
  if (!isPlainObject(value)) return value;
  const copy: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(value)) {
    cost?.spend(0, name.length);
    const copied = copyJson(field, cost, nesting + 1);
    // Assigning to `__proto__` would set the prototype.
    if (name === "__proto__")
      Object.defineProperty(copy, name, { value: copied, enumerable: true, configurable: true, writable: true });
    else copy[name] = copied;
  }
  return copy;
}
