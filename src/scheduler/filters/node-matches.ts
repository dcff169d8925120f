/** The board must match the pod's `nodeSelector` and required node affinity. */
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import type { Filter } from "../candidate.ts";

export const nodeMatches: Filter = {
  name: "node-matches",
  check: ({ pod }, { node }) => matchesNodeSelectorAndAffinity(pod.spec, node),
  explain: (placement, candidate) =>
    nodeMatches.check(placement, candidate) ? [] : ["node(s) didn't match Pod's node affinity/selector"],
};
