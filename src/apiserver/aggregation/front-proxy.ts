/** This voter's client certificate for extensions. It is created on first use and kept in memory. */
import type { Clock } from "#lib/clock.ts";
import { type FleetDate, msBetween } from "#lib/dates.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import type { Extension } from "../extensions/extension.ts";

export type FrontProxyPair = NonNullable<Extension["client"]>;

/** The age at which the certificate is renewed; it is valid for a year. */
const renewMs = lifetimes.frontProxyCertificate.renewMs;

/** Returns a function that gives the current certificate, and renews it when due. */
export function cacheFrontProxyCertificate(
  sign: () => Promise<FrontProxyPair>,
  clock: Pick<Clock, "now">,
): () => Promise<FrontProxyPair> {
  let made: { readonly pair: Promise<FrontProxyPair>; readonly at: FleetDate } | undefined;
  return () => {
    if (made === undefined || Math.abs(msBetween(made.at, clock.now())) > renewMs) {
      const pair = sign();
      const current = { pair, at: clock.now() };
      made = current;
      // Do not cache a failure, so that the next request tries again.
      pair.catch(() => {
        if (made === current) made = undefined;
      });
    }
    return made.pair;
  };
}
