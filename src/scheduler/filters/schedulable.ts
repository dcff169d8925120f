/** The board must not be cordoned, unless the pod tolerates that. */
import { isCordonedFor } from "#api/rules/scheduling/taints.ts";
import type { Filter } from "../candidate.ts";

export const schedulable: Filter = {
  name: "schedulable",
  check: ({ pod }, { node }) => !isCordonedFor(pod.spec.tolerations, node),
  explain: (placement, candidate) => (schedulable.check(placement, candidate) ? [] : ["node(s) were unschedulable"]),
};
