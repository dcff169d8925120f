/** Checks a join token: that the fleet issued it, and that it is still valid. */
import { createHash, timingSafeEqual } from "node:crypto";
import { ApiError } from "#api/api-error.ts";
import { tokenSecretName } from "#api/board-token.ts";
import type { Secret } from "#api/kinds/secret.ts";
import { parseTime } from "#api/meta/time.ts";
import { parseTokenCredential, type TokenCredential } from "#lib/join-token.ts";
import { ownValue } from "#lib/own-value.ts";

const tokenSecretType = "bootstrap.kubernetes.io/token";
export const tokenNamespace = "kube-system";

/** The role in which a token lets a machine join. With `approval`, it may only ask. */
export type JoinRole = "board" | "voter" | "approval";

/** Parses a join token. Throws `ApiError` (401) if it is malformed. */
export function parseJoinTokenOrRefuse(token: string): TokenCredential {
  const credential = parseTokenCredential(token);
  if (credential === undefined) throw invalidTokenError();
  return credential;
}

/**
 * Checks a join token against its Secret. Throws `ApiError`: the same 401 for a wrong, expired or deleted token, so
 * that guessing reveals nothing; 403 for a valid token of another role.
 */
export function checkToken(
  credential: TokenCredential,
  role: JoinRole,
  secret: Secret | undefined,
  nowMs: number,
): void {
  const value = (key: string) => Buffer.from(ownValue(secret?.data, key) ?? "", "base64").toString();
  const isRight = equalInConstantTime(credential.secret, value("token-secret")) && credential.id === value("token-id");
  const expiration = value("expiration");
  const isLive = expiration === "" || (parseTime(expiration) ?? 0) > nowMs;
  if (secret?.type !== tokenSecretType || !isRight || !isLive) throw invalidTokenError();
  if (value(`usage-bramble-${role}`) === "true") return;
  const wanted = role === "approval" ? "board for approval" : role;
  throw ApiError.forbidden(
    { group: "", plural: "secrets" },
    tokenSecretName(credential.id),
    value("usage-bramble-approval") === "true"
      ? "this token only lets a board ask for approval, and makes no voter"
      : `this token does not admit a ${wanted}: make one that does with \`bramble token create\` on a voter`,
  );
}

export function invalidTokenError(): ApiError {
  return ApiError.unauthorized(
    "the join token is wrong, expired or deleted: make a new one with `bramble token create` on a voter",
  );
}

function equalInConstantTime(a: string, b: string): boolean {
  const digest = (text: string) => createHash("sha256").update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}
