/** The `continue` token of a list: the position of its next part, as opaque text. */
import { ApiError } from "#api/api-error.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { type Revision, revision, type StoreKey } from "#store/types.ts";

export interface ListPosition {
  /** Every part of the list shows the state as of this revision; 0 for a part that shows the latest. */
  readonly revision: Revision;
  /** The last store key of the previous page. */
  readonly after: StoreKey;
}

export function encodeContinueToken({ revision, after }: ListPosition): string {
  return Buffer.from(JSON.stringify([revision, after])).toString("base64url");
}

/** Decodes a token. Throws `ApiError` (400) if it is malformed or belongs to another collection. */
export function decodeContinueToken(token: string, collection: StoreKey): ListPosition {
  const parsed = parseJsonOrUndefined(Buffer.from(token, "base64url").toString());
  if (!Array.isArray(parsed)) throw invalidTokenError();
  const [at, after]: unknown[] = parsed;
  if (typeof at !== "number" || !Number.isSafeInteger(at) || at < 0) throw invalidTokenError();
  if (typeof after !== "string" || !after.startsWith(collection)) throw invalidTokenError();
  return { revision: revision(at), after };
}

function invalidTokenError(): ApiError {
  return ApiError.badRequest("continue: the token does not belong to this list: list again without it");
}
