/** The interface with which the broker checks who may read the public topics. */
import type { Identity } from "#api/exchange.ts";

export interface TelemetryGate {
  /** Returns the token's user, or undefined if the token is invalid or has expired. */
  ofToken(token: string): Promise<Identity | undefined>;
  /** Whether the user may read every topic that the filter matches. */
  mayHear(identity: Identity, filter: string): Promise<boolean>;
}
