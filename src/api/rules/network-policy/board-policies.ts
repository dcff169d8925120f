/** NetworkPolicies as one board enforces them for its own pods. */
import type { PodIsolation } from "./pod-isolation.ts";
import type { PolicyPeer } from "./policy-peers.ts";

export interface IsolatedPod extends PodIsolation {
  /** The pod's IPv4 address. */
  readonly address: string;
}

/** An incremental update of a board's policies. The first update contains the full state. */
export interface BoardPolicyChange {
  /** All pods of this board that policies select; undefined if nothing has changed. */
  readonly pods: readonly IsolatedPod[] | undefined;
  /** New or changed peers in the whole fleet, each under a stable key. */
  readonly peers: ReadonlyMap<string, PolicyPeer>;
  /** The keys of the peers that were removed. */
  readonly removedPeers: readonly string[];
  /** Whether a voter has sent all current peers. Until then, some may be missing. */
  readonly isCurrent: boolean;
}
