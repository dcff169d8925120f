/** The state that a list or a watch asks for, by Kubernetes' rules for query parameters. */
import { ApiError } from "#api/api-error.ts";
import { type Cause, forbidden, notSupported, required } from "#api/validation/cause.ts";
import type { Revision, StoreKey } from "#store/types.ts";
import { decodeContinueToken, type ListPosition } from "../routing/continue-token.ts";
import { booleanOption, limitOption, type Query, resourceVersionOption } from "../routing/query-options.ts";

export type WantedState =
  /** The latest committed state. */
  | { readonly type: "latest" }
  /** This voter's local state, however old. */
  | { readonly type: "any" }
  | { readonly type: "notOlderThan" | "exact"; readonly revision: Revision }
  /** The continuation of a paginated list. */
  | { readonly type: "rest"; readonly position: ListPosition };

/** Parses the state that a list asks for. Throws `ApiError`: 400 if malformed, 422 for conflicting options. */
export function parseListState(query: Query, collection: StoreKey): WantedState {
  checkRevisionOptions(query, false);
  const token = query["continue"] ?? "";
  const asked = resourceVersionOption(query);
  if (token !== "") {
    if (asked !== undefined && asked > 0) {
      throw ApiError.badRequest("specifying resource version is not allowed when using continue");
    }
    return { type: "rest", position: decodeContinueToken(token, collection) };
  }
  const match = query["resourceVersionMatch"] ?? "";
  // With `limit` and no `resourceVersionMatch`, Kubernetes reads exactly the given revision.
  const isExact = match === "Exact" || (match === "" && limitOption(query) !== undefined);
  return stateAt(asked, isExact);
}

/** Parses the revision at which a watch starts. Throws `ApiError` for invalid options. */
export function parseWatchState(query: Query): WantedState {
  checkRevisionOptions(query, true);
  return stateAt(resourceVersionOption(query), false);
}

function stateAt(asked: Revision | undefined, isExact: boolean): WantedState {
  if (asked === undefined) return { type: "latest" };
  if (asked === 0) return { type: "any" };
  return { type: isExact ? "exact" : "notOlderThan", revision: asked };
}

const matchField = "resourceVersionMatch";

function checkRevisionOptions(query: Query, isWatch: boolean): void {
  const causes = isWatch ? validateWatchOptions(query) : validateListOptions(query);
  if (causes.length > 0) throw ApiError.invalid({ group: "meta.k8s.io", kind: "ListOptions" }, "", causes);
}

function validateListOptions(query: Query): Cause[] {
  const causes: Cause[] = [];
  const match = query[matchField] ?? "";
  const asked = query["resourceVersion"] ?? "";
  if (query["sendInitialEvents"] !== undefined) causes.push(forbidden("sendInitialEvents", "is forbidden for list"));
  if (match === "") return causes;
  if ((query["continue"] ?? "") !== "") causes.push(forbidden(matchField, "is forbidden when continue is provided"));
  if (asked === "") causes.push(forbidden(matchField, "is forbidden unless resourceVersion is provided"));
  if (match !== "Exact" && match !== "NotOlderThan")
    causes.push(notSupported(matchField, match, ["Exact", "NotOlderThan"]));
  if (match === "Exact" && asked === "0")
    causes.push(forbidden(matchField, '"Exact" is forbidden for resourceVersion "0"'));
  return causes;
}

function validateWatchOptions(query: Query): Cause[] {
  const match = query[matchField] ?? "";
  if (query["sendInitialEvents"] === undefined) {
    return match === "" ? [] : [forbidden(matchField, "is forbidden for watch unless sendInitialEvents is provided")];
  }
  const causes: Cause[] = [];
  booleanOption(query, "sendInitialEvents");
  if (match === "") causes.push(required(matchField, "sendInitialEvents requires it to be NotOlderThan"));
  else if (match !== "NotOlderThan") causes.push(notSupported(matchField, match, ["NotOlderThan"]));
  if ((query["continue"] ?? "") !== "")
    causes.push(forbidden(matchField, "sendInitialEvents cannot be used together with continue"));
  return causes;
}
