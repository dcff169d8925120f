/** The token with which a board joins a fleet: the hash of the fleet's CA, and a secret. */
import { UsageError } from "./errors.ts";
import type { Random } from "./random.ts";

/** The secret part. The fleet stores it as Secret `bootstrap-token-<id>`, and the joining board presents it. */
export interface TokenCredential {
  /** Six characters from `[a-z0-9]`; not secret. */
  readonly id: string;
  /** Sixteen characters from `[a-z0-9]`. */
  readonly secret: string;
}

export interface JoinToken extends TokenCredential {
  /** SHA-256 of the fleet CA's DER, 64 lower-case hex digits. The board checks it before it sends the secret. */
  readonly caSha256: string;
}

const alphabet = "abcdefghijklmnopqrstuvwxyz0123456789";
const idLength = 6;
const secretLength = 16;
const credentialPattern = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;
const tokenPattern = /^BR1([0-9a-f]{64})::(.+)$/;

/** A fresh credential. `random` must be cryptographic: 16 letters are 82 bits. */
export function newTokenCredential(random: Random): TokenCredential {
  const letters = (count: number) =>
    Array.from({ length: count }, () => alphabet[random.below(alphabet.length)]).join("");
  return { id: letters(idLength), secret: letters(secretLength) };
}

/** Formats the credential as `<id>.<secret>`. Send it only after the CA has been checked. */
export function formatTokenCredential({ id, secret }: TokenCredential): string {
  return `${id}.${secret}`;
}

/** Parses `<id>.<secret>`; undefined for any other text. */
export function parseTokenCredential(text: string): TokenCredential | undefined {
  const [, id, secret] = credentialPattern.exec(text) ?? [];
  return id === undefined || secret === undefined ? undefined : { id, secret };
}

/** Formats a token as `BR1<sha256 of the CA>::<id>.<secret>`. */
export function formatJoinToken(token: JoinToken): string {
  return `BR1${token.caSha256}::${formatTokenCredential(token)}`;
}

/**
 * Throws `UsageError` for an invalid token. A token without the CA's hash is refused, because the board could not check
 * the CA.
 */
export function parseJoinToken(text: string): JoinToken {
  const trimmed = text.trim();
  if (parseTokenCredential(trimmed) !== undefined) {
    throw new UsageError(
      "the token lacks the fleet's CA: use the whole text that begins with BR1, as `bramble token create` printed it",
    );
  }
  const [, caSha256, rest] = tokenPattern.exec(trimmed) ?? [];
  const credential = rest === undefined ? undefined : parseTokenCredential(rest);
  if (caSha256 === undefined || credential === undefined) {
    throw new UsageError(
      "the token is not a Bramble join token: copy it again; its format is BR1<64 hex digits>::<6 letters>.<16 letters>",
    );
  }
  return { caSha256, ...credential };
}
