import { compareNames } from "#lib/by-name.ts";
import type { AttentionState } from "./fleet-state.ts";
import { mergeByCause } from "./merge-by-cause.ts";

/** Returns one problem for each cause: critical ones first, then the newest. */
export function listOpenProblems(items: Iterable<AttentionState>): readonly AttentionState[] {
  const rank = ({ severity }: AttentionState) => (severity === "critical" ? 0 : 1);
  const sorted = Array.from(items).sort(
    (one, other) => rank(one) - rank(other) || compareNames(other.since, one.since),
  );
  return mergeByCause(sorted, ({ node }) => node);
}
