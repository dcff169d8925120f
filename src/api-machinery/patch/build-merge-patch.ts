import { isPlainObject } from "#api/meta/schema.ts";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import type { JsonObject } from "./json-value.ts";

/** Returns the JSON merge patch (RFC 7386) that turns `before` into `after`. */
export function buildMergePatch(before: JsonObject, after: JsonObject): JsonObject {
  const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
  return Object.fromEntries(
    Array.from(keys).flatMap((key): [string, unknown][] => {
      const old = ownValue(before, key) ?? null;
      const now = ownValue(after, key) ?? null;
      if (sameJson(old, now)) return [];
      return [[key, isPlainObject(old) && isPlainObject(now) ? buildMergePatch(old, now) : now]];
    }),
  );
}
