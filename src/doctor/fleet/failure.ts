/** A failure in a fleet. Its cause comes from the boards' own reports, or else from the pattern of failures. */
import type { Explanation } from "./causes.ts";
import type { FleetBoard } from "./evidence.ts";

/** The checks, in the order of the report's columns. */
export const fleetChecks = ["pods", "large", "service", "name", "outsideName", "nodePort", "volume"] as const;
export type FleetCheck = (typeof fleetChecks)[number];

export interface Failure extends Explanation {
  readonly boards: readonly string[];
  /** The checks of these boards that this failure explains; empty if the boards could not be tested. */
  readonly checks: readonly FleetCheck[];
  readonly what: string;
}

const namesShownMax = 10;

export function buildFailure(
  boards: readonly FleetBoard[],
  checks: readonly FleetCheck[],
  what: string,
  inferred: Explanation,
): Failure {
  const subject = { boards: boards.map(({ name }) => name), checks, what };
  const reports = boards.flatMap(({ name, networkReport, degradedReport }) =>
    [checks.includes("volume") ? undefined : networkReport, degradedReport]
      .filter((report) => report !== undefined)
      .map((report) => (boards.length === 1 ? `the board reports: ${report}` : `${name} reports: ${report}`)),
  );
  if (reports.length === 0) return { ...subject, ...inferred };
  // A board's report may be unrelated, such as about heat. So the inferred cause is given as a fallback.
  const remedy = `follow the advice in the report. If the failure persists: ${inferred.cause}; ${inferred.remedy}`;
  return { ...subject, cause: shortList(reports, "; "), remedy };
}

/** Joins failures that differ only in their boards, so that one fault of a whole fleet is reported once. */
export function joinFailures(failures: readonly Failure[]): readonly Failure[] {
  const joined = new Map<string, Failure>();
  for (const failure of failures) {
    const key = JSON.stringify({ ...failure, boards: [] });
    joined.set(key, { ...failure, boards: [...(joined.get(key)?.boards ?? []), ...failure.boards] });
  }
  return [...joined.values()];
}

/** Formats a list as `b1, b2 and 290 more`. */
export function shortList(items: readonly string[], separator = ", "): string {
  const more = items.length - namesShownMax;
  return `${items.slice(0, namesShownMax).join(separator)}${more > 0 ? ` and ${more} more` : ""}`;
}

/** Formats the errors as ` (timeout, Connection refused)`. */
export function errorsText(outcomes: readonly { readonly error?: string }[]): string {
  return ` (${shortList([...new Set(outcomes.flatMap(({ error }) => error ?? []))])})`;
}
