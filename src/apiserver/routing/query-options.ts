/** Query parameters as Kubernetes clients send them, checked and typed. All functions throw `ApiError`. */

import { ApiError } from "../../api/api-error.ts";
import { notSupported } from "../../api/validation/cause.ts";
import { type Revision, revision } from "../../store/types.ts";

export type Query = Readonly<Record<string, string>>;

export function booleanOption(query: Query, name: string): boolean {
  const value = parseGoBoolean(query[name]);
  if (value === undefined) throw ApiError.badRequest(`${name}: "${query[name]}" is neither true nor false`);
  return value;
}

/** A nonnegative integer; absent or empty is undefined. */
export function countOption(query: Query, name: string): number | undefined {
  const text = query[name];
  if (text === undefined || text === "") return undefined;
  const value = /^\d{1,15}$/u.test(text) ? Number(text) : undefined;
  if (value === undefined) throw ApiError.badRequest(`${name}: "${text}" is not a nonnegative whole number`);
  return value;
}

/** The largest number of objects in a list. Undefined for no limit, which 0 and negative numbers mean, too. */
export function limitOption(query: Query): number | undefined {
  return /^-\d+$/u.test(query["limit"] ?? "") ? undefined : countOption(query, "limit") || undefined;
}

/** Parses `resourceVersion`. Absent or empty means the latest state; 0 means any state that this voter has. */
export function resourceVersionOption(query: Query): Revision | undefined {
  const value = countOption(query, "resourceVersion");
  return value === undefined ? undefined : revision(value);
}

/** `dryRun=All` is the only kind of dry run there is. */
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

/** A query parameter as Go's `strconv.ParseBool` reads it; absent or empty is false, undefined is neither. */
export function parseGoBoolean(text: string | undefined): boolean | undefined {
  if (text === undefined || falsehoods.has(text)) return false;
  return truths.has(text) ? true : undefined;
}
