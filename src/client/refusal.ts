/** Recognizes the API errors that callers handle. */
import { ApiError } from "#api/api-error.ts";
import type { AnyResource } from "#api/resource.ts";

/** Whether the error is a Conflict: the object was changed, or replaced by another of the same name. */
export function isConflict(error: unknown): boolean {
  return error instanceof ApiError && error.reason === "Conflict";
}

export function isForbidden(error: unknown): boolean {
  return error instanceof ApiError && error.reason === "Forbidden";
}

export function isNotFound(error: unknown): boolean {
  return error instanceof ApiError && error.reason === "NotFound";
}

/** Whether an object (optionally the given one) was not found. Unlike `isNotFound`, false if the kind is not served. */
export function isMissing(error: unknown, resource?: Pick<AnyResource, "group" | "plural">, name?: string): boolean {
  if (!(error instanceof ApiError) || !isNotFound(error) || error.details?.name === undefined) return false;
  const { details } = error;
  if (resource === undefined) return true;
  return details.kind === resource.plural && (details.group ?? "") === resource.group && details.name === name;
}

export function isAlreadyExists(error: unknown): boolean {
  return error instanceof ApiError && error.reason === "AlreadyExists";
}

/** Whether the requested resource version has been compacted. */
export function isExpired(error: unknown): boolean {
  return error instanceof ApiError && (error.reason === "Expired" || error.reason === "Gone");
}

/** Whether the request failed because its namespace is being deleted. */
export function isNamespaceTerminating(error: unknown): boolean {
  return (
    error instanceof ApiError && error.details?.causes?.some(({ reason }) => reason === "NamespaceTerminating") === true
  );
}
