/** The validity periods of the fleet's certificates, for boards whose clocks may be wrong. */

import { clockFloorMs } from "#lib/fleet-clock.ts";
import { lifetimes } from "#lib/lifetimes.ts";

export interface Validity {
  readonly notBefore: Date;
  readonly notAfter: Date;
}

const dayMs = 24 * 60 * 60 * 1000;
export const authorityDays = lifetimes.fleetCa.lifeMs / dayMs;
export const boardDays = lifetimes.boardCertificate.lifeMs / dayMs;

/**
 * Returns a validity period that ends `days` after `nowMs` or the clock floor, whichever is later. It starts in 1970,
 * so that a board without a real-time clock can connect to the fleet and get the time.
 */
export function validityFrom(nowMs: number, days: number): Validity {
  return { notBefore: new Date(0), notAfter: new Date(Math.max(nowMs, clockFloorMs) + days * dayMs) };
}

/** When a board's certificate with this end was signed, by the signer's clock. */
export function signedAtMs(end: Date): number {
  return end.getTime() - boardDays * dayMs;
}
