/** The report at the end of `boards add`. */
import type { CliContext } from "#cli/cli-actions.ts";
import { kubeconfigLine } from "#cli/kubeconfig-line.ts";
import { ExitCode } from "#cli/objects/exit-code.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { DoctorFinding } from "./install-steps.ts";

/** The results of `boards add`. The maps are keyed by each board's SSH address. */
export interface BoardResults {
  readonly ready: Map<
    string,
    { readonly node: string; readonly isNew: boolean; readonly findings: readonly DoctorFinding[] }
  >;
  readonly failures: Map<string, string>;
  /** A failure that concerns no single board. */
  fleetFailure?: string;
  warning?: string;
  /** Advice on the data and the role of a replaced board. */
  inheritance?: string;
  fleet?: { readonly name: string; readonly kubeconfig: string };
  voters?: readonly string[];
  /** The secret key that the fleet trusts, if the fleet is new to this machine. */
  ownerKeyPath?: string | undefined;
}

/** Prints the result for each board and for the fleet. Throws `ExitCode` if anything failed. */
export function printResults(destinations: readonly string[], results: BoardResults, io: CliContext): void {
  const { ready, failures, fleetFailure, warning, fleet, voters, ownerKeyPath } = results;
  io.err("\n");
  for (const destination of destinations) {
    const board = ready.get(destination);
    if (board === undefined) continue;
    io.out(
      `${toOneLine(`${destination} ${board.isNew ? "was added" : "is in the fleet already"}, as ${board.node}`)}\n`,
    );
    for (const { severity, what, fix } of board.findings)
      io.out(`    ${toOneLine(`${severity}: ${what}; fix: ${fix}`)}\n`);
  }
  if (fleet !== undefined) {
    const votersText = voters === undefined ? "" : ` Its voters: ${voters.join(", ")}.`;
    io.out(`\n${toOneLine(`The fleet ${fleet.name} is running.${votersText}`)} To use it:\n\n`);
    io.out(`    ${kubeconfigLine(fleet.kubeconfig)}\n    bramble get boards\n    bramble dashboard\n\n`);
  }
  if (results.inheritance) io.out(results.inheritance);
  if (ownerKeyPath !== undefined) io.out(ownerKeyAdvice(ownerKeyPath));
  if (warning !== undefined) io.err(`warning: ${warning}\n`);
  for (const [destination, reason] of failures) io.err(`bramble: ${destination}: ${toOneLine(reason)}\n`);
  if (fleetFailure !== undefined) io.err(`bramble: ${toOneLine(fleetFailure)}\n`);
  const missing = destinations.filter((destination) => !ready.has(destination));
  if (missing.length > 0)
    throw new ExitCode(
      1,
      `Not added: ${missing.join(", ")}. Fix the problems above, then run the command again: it skips the steps that are done.`,
    );
  if (fleetFailure !== undefined) throw new ExitCode(1, "");
}

export function ownerKeyAdvice(secretPath: string): string {
  return `Your key ${secretPath} signs this fleet's upgrades. Keep a copy of it in a safe place.\n`;
}
