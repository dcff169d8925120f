/**
 * Objects of any kind as the command line sees them: it reads the fields that all kinds have, and keeps the rest
 * unchanged.
 */
import { type PlainObject, plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";

export type { PlainObject };

/** Parses a response that is one object. */
export function parsePlainObject(body: unknown): PlainObject {
  return plainObjectSchema.parse(body);
}
