/** Query parameters as Kubernetes clients send them, checked and typed. All functions throw `ApiError`. */

import { ApiError } from "#api/api-error.ts";
import { notSupported } from "#api/validation/cause.ts";
import { type Revision, revision } from "#store/types.ts";

export type Query = Readonly<Record<string, string>>;

export function booleanOption(query: Query, name: string): boolean {
  const value = parseGoBoolean(query[name]);
  if (value === undefined) throw ApiError.badRequest(`${name}: "${query[name]}" is neither true nor false`);
  return value;
}

/** Parses a query parameter as a nonnegative integer; undefined if it is absent or empty. */
export function countOption(query: Query, name: string): number | undefined {
  const text = query[name];
  if (text === undefined || text === "") return undefined;
  const value = /^\d{1,15}$/u.test(text) ? Number(text) : undefined;
  if (value === undefined) throw ApiError.badRequest(`${name}: "${text}" is not a nonnegative whole number`);
  return value;
}

/** Parses the `limit` of a list. Returns undefined (no limit) if it is absent, 0 or negative. */
export function limitOption(query: Query): number | undefined {
  return /^-\d+$/u.test(query["limit"] ?? "") ? undefined : countOption(query, "limit") || undefined;
}

/** Parses `resourceVersion`. Absent or empty means the latest state; 0 means any state that this voter has. */
export function resourceVersionOption(query: Query): Revision | undefined {
  const value = countOption(query, "resourceVersion");
  return value === undefined ? undefined : revision(value);
}

/** Parses the `dryRun` parameter, whose only valid value is `All`. */
export function dryRunOption(query: Query): boolean {
  const value = query["dryRun"] ?? "";
  if (value !== "" && value !== "All")
    throw ApiError.invalid({ group: "meta.k8s.io", kind: "CreateOptions" }, "", [
      notSupported("dryRun", value, ["All"]),
    ]);
  return value === "All";
}

const truths = new Set(["1", "t", "T", "true", "True", "TRUE"]);
const falsehoods = new Set(["0", "f", "F", "false", "False", "FALSE", ""]);

/** Parses a boolean like Go's `strconv.ParseBool`. Absent or empty gives false; invalid text gives undefined. */
export function parseGoBoolean(text: string | undefined): boolean | undefined {
  if (text === undefined || falsehoods.has(text)) return false;
  return truths.has(text) ? true : undefined;
}
