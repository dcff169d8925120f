/** The pod must tolerate the board's taints with the effects `NoSchedule` and `NoExecute`. */
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Taint } from "#api/kinds/taint.ts";
import { untoleratedTaints } from "#api/rules/scheduling/taints.ts";
import type { Filter } from "../candidate.ts";

function firstUntoleratedTaint(pod: Pod, node: Node): Taint | undefined {
  return untoleratedTaints(pod.spec.tolerations, node.spec.taints).find(({ effect }) => effect !== "PreferNoSchedule");
}

export const taintsTolerated: Filter = {
  name: "taints-tolerated",
  check: ({ pod }, { node }) => firstUntoleratedTaint(pod, node) === undefined,
  explain({ pod }, { node }) {
    const taint = firstUntoleratedTaint(pod, node);
    return taint === undefined ? [] : [`node(s) had untolerated taint {${taint.key}: ${taint.value ?? ""}}`];
  },
};
