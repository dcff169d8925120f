/**
 * Finds all errors in a body that failed its schema, so that one refusal can list them. The body is parsed again with
 * placeholders for the faulty values, then validated with the original values (or empty ones, where they are missing).
 */

import type { z } from "zod";
import { validateSubmittedPod } from "./kinds/validate-submitted-pod.ts";
import type { ApiObject } from "./meta/object-meta.ts";
import { isPlainObject } from "./meta/schema.ts";
import { withoutNulls } from "./meta/without-nulls.ts";
import { issueToCause, parseIgnoringEmptyStrings } from "./parse-object.ts";
import type { AnyResource } from "./resource.ts";
import { apiVersionOfResource } from "./resource.ts";
import type { Cause } from "./validation/cause.ts";

/** The maximum number of parse attempts. Each attempt fills in one more level of missing objects. */
const roundsMax = 8;
const faultsMax = 100;

interface Fault {
  readonly path: readonly PropertyKey[];
  /** A placeholder that the schema accepts. */
  readonly standIn: unknown;
  /** The value to validate. Undefined for an object or a list, which stays as parsed. */
  readonly value: unknown;
  readonly cause: Cause;
}

/** Lists all errors of a well-typed body that `parseObject` refused. Returns undefined if it finds no more. */
export function findAllValidationErrors(
  resource: AnyResource,
  body: Readonly<Record<string, unknown>>,
): readonly Cause[] | undefined {
  const named = { metadata: {}, ...body, apiVersion: apiVersionOfResource(resource), kind: resource.kind };
  const mended = structuredClone(withoutNulls(named, resource.schema)?.value);
  const faults: Fault[] = [];
  for (let round = 0; round < roundsMax && faults.length <= faultsMax; round += 1) {
    const parsed = parseIgnoringEmptyStrings(resource.schema, mended);
    if (parsed.success) return withValidationCauses(resource, structuredClone(parsed.data), faults);
    for (const issue of parsed.error.issues) {
      const fault = issueToFault(issue);
      if (fault === undefined) return undefined;
      faults.push(fault);
      setValueAtPath(mended, fault.path, structuredClone(fault.standIn));
    }
  }
  return undefined;
}

const emptyValues: Readonly<Record<string, unknown>> = { object: {}, array: [], number: 0, int: 0, boolean: false };

function issueToFault(issue: z.core.$ZodIssue): Fault | undefined {
  const known = { path: issue.path, cause: issueToCause(issue) };
  if (issue.code === "invalid_value") return { ...known, standIn: issue.values[0], value: issue.input ?? "" };
  if (issue.input !== undefined && issue.input !== "") return undefined;
  const expected =
    issue.code === "invalid_type" ? issue.expected : issue.code === "invalid_union" ? "number" : "string";
  if (expected === "string") return { ...known, standIn: "a", value: "" };
  return expected in emptyValues ? { ...known, standIn: emptyValues[expected], value: undefined } : undefined;
}

function withValidationCauses(
  resource: AnyResource,
  parsed: ApiObject,
  faults: readonly Fault[],
): readonly Cause[] | undefined {
  for (const { path, value } of faults) if (value !== undefined) setValueAtPath(parsed, path, value);
  const found = tryValidate(resource, parsed);
  if (found === undefined) return undefined;
  const all = [...faults.map(({ cause }) => cause), ...found];
  // Omit the error for a missing object if its missing fields have errors of their own.
  const hasNestedCause = ({ field }: Cause) => all.some((other) => other.field.startsWith(`${field}.`));
  const own = faults
    .filter(({ standIn, cause }) => !isPlainObject(standIn) || !hasNestedCause(cause))
    .map(({ cause }) => cause);
  const fields = new Set(own.map(({ field }) => field));
  // Drop errors about the siblings of an invalid `type` or `operator`, because it decides which are allowed.
  const undecided = faults.flatMap(({ cause: { field } }) => /^(.*\.)(type|operator)$/.exec(field)?.[1] ?? []);
  const follows = ({ field, reason }: Cause) =>
    (reason === "FieldValueForbidden" || /\.(?:undefined|appArmorProfile\.localhostProfile)$/.test(field)) &&
    undecided.some((parent) => field.startsWith(parent) && !field.includes(".", parent.length));
  return [...own, ...found.filter((cause) => !fields.has(cause.field) && !follows(cause))];
}

function tryValidate(resource: AnyResource, parsed: ApiObject): readonly Cause[] | undefined {
  try {
    const object = resource.prepareForCreate(parsed);
    const causes = [
      ...resource.validate(object),
      ...validateSubmittedPod(resource, object),
      ...(resource.validateSubmitted?.(object) ?? []),
    ];
    // These fields come from the request's path.
    const isFromRequestPath = (field: string) =>
      field === "metadata.namespace" || (field === "metadata.name" && object.metadata.name === "");
    return causes.filter(({ field }) => !isFromRequestPath(field));
  } catch {
    // Ignore the error: validation may throw for a value that does not match its schema.
    return undefined;
  }
}

function setValueAtPath(root: unknown, path: readonly PropertyKey[], value: unknown): void {
  const isHolder = (at: unknown): at is Record<PropertyKey, unknown> => typeof at === "object" && at !== null;
  const parent = path
    .slice(0, -1)
    .reduce((at: unknown, step) => (isHolder(at) && Object.hasOwn(at, step) ? at[step] : undefined), root);
  if (isHolder(parent)) parent[path.at(-1) ?? ""] = value;
}
