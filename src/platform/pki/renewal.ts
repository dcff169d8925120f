/** Decides when a board renews its certificate. */
import { fnv1a } from "#lib/fnv.ts";
import { lifetimes } from "#lib/lifetimes.ts";

const dayMs = 24 * 60 * 60 * 1000;
/** Renewal starts early, because a board may be offline for months. */
const remainingMs = lifetimes.boardCertificate.renewMs;
/** Renewals are spread over this many days, so that boards that joined together do not renew together. */
const spreadDays = 20;

/**
 * Returns the renewal time in milliseconds since 1970. It is counted back from the expiry, because all certificates
 * start in 1970, and moved earlier by a fixed per-board offset of up to 20 days.
 */
export function renewalDueMs(endMs: number, node: string): number {
  const share = fnv1a(node) / 2 ** 32;
  return endMs - remainingMs - share * spreadDays * dayMs;
}
