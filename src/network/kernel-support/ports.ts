/** How the network finds out which rules the kernel accepts, and how it reports those that are refused. */

/**
 * Gives a ruleset to the kernel without keeping it. Resolves with undefined if it is accepted, and otherwise with the
 * error, which names nft and its version.
 */
export type CheckRules = (ruleset: string) => Promise<string | undefined>;

/** The name of tables that are only tried, so that a trial never touches one that is in use. */
export const trialTableName = "bramble-trial";

/** An object that does not work as declared on this board. `Node` is the board's own. */
export type RefusalSubject =
  | { readonly kind: "Service"; readonly namespace: string; readonly name: string; readonly uid: string }
  | { readonly kind: "Pod"; readonly uid: string }
  | { readonly kind: "Node" };

/** Called again about once a minute while the refusal lasts. */
export type ReportRefusal = (subject: RefusalSubject, message: string) => void;

/** The kernel refuses rules that all pods need. The message has the cause and the remedy. */
export class RulesRefused extends Error {
  override readonly name = "RulesRefused";
}
