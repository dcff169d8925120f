/** Finds fields that a schema does not have, which parsing drops. */
import type { z } from "zod";
import { isPlainObject } from "./meta/schema.ts";
import { fieldsOf, type Unwrapped, unwrap } from "./meta/schema-walk.ts";

/** The maximum number of unknown fields to report, the same as in Kubernetes. */
const faultsMax = 100;

/** Returns the paths of unknown fields, such as `spec.containers[0].imag`. */
export function unknownFields(schema: z.core.$ZodType, body: unknown): string[] {
  const found: string[] = [];
  collectUnknownFields(unwrap(schema), body, undefined, found);
  return found;
}

/** The path of a value; turned into text only for an error. */
interface Place {
  readonly within: Place | undefined;
  readonly step: string | number;
}

function collectUnknownFields(schema: Unwrapped, value: unknown, at: Place | undefined, found: string[]): void {
  if (typeof value !== "object" || value === null || found.length >= faultsMax) return;
  const { def, meta } = schema;
  if (Array.isArray(value)) {
    if (def.type !== "array") return;
    const element = unwrap(def.element);
    for (const [step, item] of value.entries()) {
      if (found.length >= faultsMax) return;
      if (typeof item === "object") collectUnknownFields(element, item, { within: at, step }, found);
    }
    return;
  }
  const fields = fieldsOf(schema);
  if (!isPlainObject(value) || (fields === undefined && meta.values === undefined)) return;
  const keepsUnknown = def.type === "object" && def.catchall !== undefined;
  for (const step of Object.keys(value)) {
    const member = value[step];
    const known = fields === undefined ? meta.values : Object.hasOwn(fields, step) ? fields[step] : undefined;
    if (known !== undefined) {
      if (typeof member === "object") collectUnknownFields(unwrap(known), member, { within: at, step }, found);
    } else if (keepsUnknown) continue;
    else if (found.length < faultsMax) found.push(formatPath({ within: at, step }));
  }
}

function formatPath({ within, step }: Place): string {
  const path = within === undefined ? "" : formatPath(within);
  if (typeof step === "number") return `${path}[${step}]`;
  return path === "" ? step : `${path}.${step}`;
}
