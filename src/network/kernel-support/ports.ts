/** The interfaces for testing which rules the kernel accepts, and for reporting refused rules. */
import { type Fault, FaultError } from "#lib/parts/fault.ts";

/**
 * Tests a ruleset in the kernel without committing it. Resolves with undefined if it is accepted, and otherwise with
 * the error, which names nft and its version.
 */
export type CheckRules = (ruleset: string) => Promise<string | undefined>;

/** The table name for trials, so that a trial never touches a table in use. */
export const trialTableName = "bramble-trial";

/** An object that does not work as declared on this board. */
export type RefusalSubject =
  | { readonly kind: "Service"; readonly namespace: string; readonly name: string; readonly uid: string }
  | { readonly kind: "Pod"; readonly uid: string };

/** Reports an object whose rules the kernel refuses. Called again about once a minute while that lasts. */
export type ReportRefusal = (subject: RefusalSubject, message: string) => void;

const refused = { reason: "RulesRefused", remedy: "the board tries again every minute" };

/** The kernel refuses rules that all pods need. The message has the cause and the remedy. */
export class RulesRefused extends FaultError {
  constructor(message: string, options?: ErrorOptions) {
    super({ ...refused, message, condition: "NetworkUnavailable" }, options);
  }
}

/** The faults for refused rules that only some objects need. Each message has the effect, the cause and the remedy. */
export function refusalFaults(messages: readonly string[]): readonly Fault[] {
  return messages.length === 0 ? [] : [{ ...refused, message: messages.join("; "), condition: "Degraded" }];
}
