import { type Pod, podResource } from "#api/kinds/pod.ts";
import { type Standby, standbyResource } from "#capabilities/sites/contract/standby.ts";
import { type HoldingFinder, holdingsOfPods } from "../holding.ts";

/** Selects the pods that the board holds ready, and those that a standby has taken over from it. */
export function selectStandbyPods(board: string, orders: Iterable<Standby>, pods: readonly Pod[]): readonly Pod[] {
  const uids = new Set<string | undefined>();
  for (const { spec, status } of orders)
    if ([spec.standby, spec.holder, status.lastTakeover?.from].includes(board)) uids.add(spec.podUid);
  return pods.filter(({ metadata }) => uids.has(metadata.uid));
}

export const standbyHoldings: HoldingFinder = {
  subject: "pods of standbys",
  async find({ name, list }) {
    const orders = await list(standbyResource);
    return orders.length === 0 ? [] : holdingsOfPods(selectStandbyPods(name, orders, await list(podResource)));
  },
};
