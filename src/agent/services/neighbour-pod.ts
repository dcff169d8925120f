import type { Pod } from "#api/kinds/pod.ts";

/** A pod whose place this board has learnt from another board, while the fleet's own state may be outdated. */
export interface NeighbourPod {
  /** The pod with its labels, ports, present board, address and readiness. Its other fields may be missing. */
  readonly pod: Pod;
  /** The pod's endpoint in the fleet's EndpointSlices, which is not used any more. */
  readonly replaces: { readonly node: string; readonly address: string | undefined };
}
