/** The interfaces for cutting connections that a NetworkPolicy forbids; implemented in `platform`. */
import type { IsolatedPod } from "#api/rules/network-policy/board-policies.ts";

/** A connection that the kernel tracks. */
export interface Flow {
  /** `tcp`, `udp`, `sctp`, or the number of another protocol. */
  readonly protocol: string;
  readonly client: string;
  /** The address and port that the client uses. Both ports are undefined for protocols without ports. */
  readonly target: string;
  readonly clientPort: number | undefined;
  readonly targetPort: number | undefined;
  /** The address and port that answer, which differ from `target` for a Service. */
  readonly server: string;
  readonly serverPort: number | undefined;
}

export interface Flows {
  /** All connections that the board forwards. Those of its own processes are not among them. */
  list(): Promise<readonly Flow[]>;
  /** Deletes the kernel's state of a connection, so that its next packet is judged by the rules. */
  cut(flow: Flow): Promise<void>;
}

/** Cuts pods off from other pods without nftables. The board itself still reaches them. */
export interface PodCutoff {
  /** Cuts off exactly these pods, and reconnects all others, including those that an earlier process cut off. */
  set(pods: readonly Pick<IsolatedPod, "address" | "egress">[]): Promise<void>;
}
