/**
 * A Service as one board sees it: the fleet's data, corrected by the board's own knowledge of its pods. The board's
 * rules, its DNS names and the variables in its pods are made from this.
 */

export type ServiceProtocol = "TCP" | "UDP" | "SCTP";

export interface BoardServicePort {
  /** Empty where the Service has one port and no name for it. */
  readonly name: string;
  readonly protocol: ServiceProtocol;
  readonly port: number;
  readonly nodePort: number | undefined;
}

export interface BoardServiceEndpoint {
  /** IPv4. */
  readonly address: string;
  /** The node that it is on; undefined outside the fleet. */
  readonly node: string | undefined;
  /** On this board. */
  readonly isLocal: boolean;
  /** The pod's `hostname` where its `subdomain` names the Service: it has a DNS name of its own then. */
  readonly hostname: string | undefined;
  /** Takes new connections. */
  readonly ready: boolean;
  /** Its probes succeed; still true of an endpoint that is terminating and finishes its work. */
  readonly serving: boolean;
  readonly terminating: boolean;
  /** Ports by the name and protocol of the Service's port. A named target port that the pod lacks is missing. */
  readonly ports: readonly BoardEndpointPort[];
}

export interface BoardEndpointPort {
  readonly name: string;
  readonly protocol: ServiceProtocol;
  readonly port: number;
}

export interface BoardService {
  readonly namespace: string;
  readonly name: string;
  /** For events. Boards do not get the uid of a Service that has only a cluster address. */
  readonly uid?: string;
  readonly type: "ClusterIP" | "NodePort" | "LoadBalancer" | "ExternalName";
  /** Undefined of a headless Service and of an ExternalName. */
  readonly clusterIP: string | undefined;
  /** Further addresses that every board answers on for the Service. */
  readonly externalIPs: readonly string[];
  /** The load balancer's, which every board answers on, too. */
  readonly loadBalancerIPs: readonly string[];
  /** The one of them that belongs to this Service alone: one board at a time answers for it on the LAN. */
  readonly lan?: { readonly address: string; readonly serviceUid: string };
  /** Of an ExternalName. */
  readonly externalName: string | undefined;
  readonly ports: readonly BoardServicePort[];
  /** The time for which a client keeps its endpoint; undefined without session affinity. */
  readonly affinitySeconds: number | undefined;
  /** Pods of a board reach that board's endpoints alone. */
  readonly internalLocal: boolean;
  /** Traffic from outside stays on the node that it arrived at, and keeps its client's address. */
  readonly externalLocal: boolean;
  readonly healthCheckNodePort: number | undefined;
  /** Prefixes that may use the load balancer's addresses; everybody where empty. */
  readonly sourceRanges: readonly string[];
  /** Only the annotations that boards need; the leader leaves out all others. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Those that this board can reach, or all of them where it can reach none. */
  readonly endpoints: readonly BoardServiceEndpoint[];
}

/** The difference to the last change; the first one has everything. Keys are `<namespace>/<name>`. */
export interface BoardServiceChange {
  readonly upserts: readonly BoardService[];
  readonly removes: readonly string[];
}
