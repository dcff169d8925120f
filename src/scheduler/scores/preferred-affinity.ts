/** Preferred node affinity: prefers boards that match more of the pod's terms. */
import { nodeAffinityScore } from "#api/rules/scheduling/node-affinity.ts";
import type { Score } from "../candidate.ts";

export const preferredAffinity: Score = {
  name: "preferred-affinity",
  weight: 2,
  rate: ({ pod }, { node }) => Math.min(100, nodeAffinityScore(pod.spec, node)),
};
