/** The interfaces through which the rules of Services reach the kernel; implemented in `platform/nftables`. */
import type { ElementTable, TableShape } from "../element-table/ports.ts";

export interface ServiceTable extends ElementTable {
  /** Deletes the chains and maps of features and pools that `shape` does not have any more. */
  prune(shape: TableShape): Promise<void>;
  /** Removes the session affinity to these endpoints, so that clients can use others. */
  releaseClients(of: readonly GoneEndpoint[]): Promise<void>;
}

/** An endpoint that no longer gets new connections from one pool. */
export interface GoneEndpoint {
  readonly mark: string;
  readonly address: string;
  readonly port: string;
}

/** Connections that the kernel would still forward by rules that no longer exist. */
export type StaleFlow =
  /** UDP flows to an endpoint. */
  | ({ readonly type: "endpoint" } & GoneEndpoint)
  /** UDP flows through an address that forwards every port, to its former endpoint. */
  | { readonly type: "allPorts"; readonly mark: string; readonly address: string }
  /** TCP connections to an address that has not answered yet. Established connections stay. */
  | { readonly type: "attempts"; readonly address: string }
  /** UDP flows to a port that began before a Service took that port. An undefined `address` matches any address. */
  | { readonly type: "port"; readonly address: string | undefined; readonly port: string }
  /** UDP flows through a fixed address to a pod that had it. An undefined `client` matches any client. */
  | { readonly type: "fixedAddress"; readonly client: string | undefined; readonly pod: string }
  /** A pod's UDP flows that began before their destination became a fixed address. */
  | { readonly type: "newFixedAddress"; readonly client: string; readonly address: string }
  /** UDP flows that began before their destination became a fixed LAN address, on the board that holds it. */
  | { readonly type: "newLanAddress"; readonly address: string }
  /** UDP flows to a LAN address that this board has just taken or released, unless a Service forwards them. */
  | { readonly type: "movedLanAddress"; readonly address: string }
  /** UDP flows that do not belong to a Service. */
  | { readonly type: "withoutService" };

export interface Connections {
  /** Deletes the kernel's state of these flows, so that the rules apply to their next packet. */
  cut(flows: readonly StaleFlow[]): Promise<void>;
  /**
   * Deletes the state of TCP connections of Services to addresses in `prefix`. The next packet of the client gets a
   * reset.
   */
  cutAllTo(prefix: string): Promise<void>;
}
