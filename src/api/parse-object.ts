/** Parses a request body into an object of a kind, or into a list of field errors. */

import type { z } from "zod";
import { tooDeepMessage } from "#lib/nesting.ts";
import { ownValue } from "#lib/own-value.ts";
import { ApiError } from "./api-error.ts";
import type { ApiObject } from "./meta/object-meta.ts";
import { isPlainObject, wrongTypeMessage } from "./meta/schema.ts";
import { apiVersionOf } from "./meta/type-meta.ts";
import { withoutNulls } from "./meta/without-nulls.ts";
import type { Resource } from "./resource.ts";
import { type Cause, causesText, fieldPath, invalid, notSupported, required, typeInvalid } from "./validation/cause.ts";

export type Parsed<T> =
  | { readonly ok: true; readonly value: T }
  /** A parse failure. `malformed` means wrong types (HTTP 400); otherwise the values are wrong (HTTP 422). */
  | { readonly ok: false; readonly malformed: boolean; readonly causes: readonly Cause[] };

/**
 * Parses and defaults a body. Unknown fields are dropped, most nulls count as absent, and a body without a kind is
 * taken to be of the resource's.
 */
export function parseObject<T extends ApiObject>(resource: Resource<T>, body: unknown): Parsed<T> {
  if (!isPlainObject(body)) return malformedResult(typeInvalid("", body, "must be an object"));
  const apiVersion = apiVersionOf(resource.group, resource.version);
  const named = {
    metadata: {},
    ...body,
    apiVersion: body["apiVersion"] || apiVersion,
    kind: body["kind"] || resource.kind,
  };
  if (named.apiVersion !== apiVersion)
    return malformedResult(invalid("apiVersion", named.apiVersion, `must be "${apiVersion}" at this path`));
  if (named.kind !== resource.kind)
    return malformedResult(invalid("kind", named.kind, `must be "${resource.kind}" at this path`));
  const parsed = parseBody(resource.schema, named, apiVersion === "v1" && resource.kind === "Secret");
  if (parsed.ok || resource.isCustom !== true) return parsed;
  // For custom objects, only errors in the metadata count as malformed, as in Kubernetes. Validation finds the rest.
  const isDecoded = ({ field }: Cause) => field === "" || /^metadata\b/.test(field);
  return { ...parsed, malformed: parsed.malformed && parsed.causes.some(isDecoded) };
}

/** Parses a request body with any schema, such as that of DeleteOptions or Binding. */
export function parseBody<T>(schema: z.ZodType<T>, body: unknown, isSecret = false): Parsed<T> {
  const clean = withoutNulls(body, schema);
  if (clean === undefined) return malformedResult(invalid("", "…", `is ${tooDeepMessage()}`));
  const parsed = parseIgnoringEmptyStrings(schema, clean.value);
  if (parsed.success) return { ok: true, value: parsed.data };
  const { issues } = parsed.error;
  return {
    ok: false,
    malformed: issues.some(isMalformed),
    causes: issues.map(isSecret ? secretIssueToCause : issueToCause),
  };
}

/** Leaves out a Secret's values, because sources and pipelines show the message to people who may not read them. */
function secretIssueToCause(issue: z.core.$ZodIssue): Cause {
  const cause = issueToCause(issue);
  if (issue.path[0] !== "data" && issue.path[0] !== "stringData") return cause;
  const detail = issue.code === "invalid_type" ? wrongTypeMessage(issue.expected, issue.input) : issue.message;
  return { ...cause, message: invalid(cause.field, "<secret contents redacted>", detail).message };
}

/** Parses a value. As in Kubernetes, "" in an enum or a required string counts as absent, so that it gets its default. */
export function parseIgnoringEmptyStrings<T>(schema: z.ZodType<T>, value: unknown): z.ZodSafeParseResult<T> {
  const parsed = schema.safeParse(value, { reportInput: true });
  const empty = (parsed.error?.issues ?? []).filter(
    ({ code, input, path }) =>
      input === "" && (code === "invalid_value" || code === "too_small") && typeof path.at(-1) === "string",
  );
  if (empty.length === 0) return parsed;
  const filled = structuredClone(value);
  for (const { path } of empty) removeField(filled, path);
  return schema.safeParse(filled, { reportInput: true });
}

function removeField(root: unknown, path: readonly PropertyKey[]): void {
  const parent = path.slice(0, -1).reduce((at: unknown, step) => {
    if (Array.isArray(at)) return at[Number(step)];
    return isPlainObject(at) ? ownValue(at, String(step)) : undefined;
  }, root);
  if (isPlainObject(parent)) delete parent[String(path.at(-1))];
}

/** Like `parseObject`, but throws `ApiError` (`BadRequest` or `Invalid`). `complete` may add further causes. */
export function parseOrRefuse<T extends ApiObject>(
  resource: Resource<T>,
  body: unknown,
  complete?: (body: Readonly<Record<string, unknown>>, causes: readonly Cause[]) => readonly Cause[],
): T {
  const parsed = parseObject(resource, body);
  if (parsed.ok) return parsed.value;
  if (!parsed.malformed) {
    const causes = isPlainObject(body) ? complete?.(body, parsed.causes) : undefined;
    throw ApiError.invalid(resource, readObjectName(body), causes ?? parsed.causes);
  }
  const { kind, version } = resource;
  throw ApiError.badRequest(
    `${kind} in version "${version}" cannot be handled as a ${kind}: ${causesText(parsed.causes)}`,
    parsed.causes,
  );
}

function readObjectName(body: unknown): string {
  const metadata = isPlainObject(body) ? body["metadata"] : undefined;
  const name = isPlainObject(metadata) ? metadata["name"] : undefined;
  return typeof name === "string" ? name : "";
}

function malformedResult(cause: Cause): Parsed<never> {
  return { ok: false, malformed: true, causes: [cause] };
}

/** Whether the issue is a type error, which Kubernetes reports while decoding, before validation. */
function isMalformed(issue: z.core.$ZodIssue): boolean {
  if (issue.code === "custom") return issue.params?.["malformed"] === true;
  if (issue.code === "too_big" || (issue.code === "too_small" && issue.origin !== "string")) return true;
  if (issue.code === "invalid_type") return issue.input !== undefined;
  return issue.code === "invalid_union" && issue.input !== undefined;
}

export function issueToCause(issue: z.core.$ZodIssue): Cause {
  const field = fieldPath(issue.path);
  if (issue.input === undefined) return required(field);
  switch (issue.code) {
    case "invalid_type":
      return typeInvalid(field, issue.input, wrongTypeMessage(issue.expected, issue.input));
    case "invalid_value":
      return issue.input === "" ? required(field) : notSupported(field, issue.input, issue.values);
    case "invalid_union":
      return typeInvalid(field, issue.input, "must be a number or text");
    case "too_small":
      return issue.origin === "string"
        ? required(field)
        : invalid(field, issue.input, `must be at least ${issue.minimum}`);
    default:
      return isMalformed(issue)
        ? typeInvalid(field, issue.input, issue.message)
        : invalid(field, issue.input, issue.message);
  }
}
