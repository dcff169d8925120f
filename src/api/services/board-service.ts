/**
 * A Service as one board sees it: the fleet's data, corrected by the board's own knowledge of its pods. The board's
 * rules, its DNS names and the variables in its pods are made from this.
 */

import type { AllPorts } from "./all-ports.ts";

export type ServiceProtocol = "TCP" | "UDP" | "SCTP";

export interface BoardServicePort {
  /** The port's name; empty if the Service has a single unnamed port. */
  readonly name: string;
  readonly protocol: ServiceProtocol;
  readonly port: number;
  readonly nodePort: number | undefined;
}

export interface BoardServiceEndpoint {
  /** The endpoint's IPv4 address. */
  readonly address: string;
  /** The endpoint's node; undefined for an endpoint outside the fleet. */
  readonly node: string | undefined;
  /** Whether the endpoint is on this board. */
  readonly isLocal: boolean;
  /** The pod's `hostname`, set only if its `subdomain` is the Service's name. The pod then gets its own DNS name. */
  readonly hostname: string | undefined;
  /** Whether the endpoint accepts new connections. */
  readonly ready: boolean;
  /** Whether the readiness probes succeed. Unlike `ready`, this can stay true while the pod is terminating. */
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
  /** The Service's uid, used to record events. Not sent for a Service that has only a cluster IP. */
  readonly uid?: string;
  readonly type: "ClusterIP" | "NodePort" | "LoadBalancer" | "ExternalName";
  /** The cluster IP; undefined for headless and ExternalName Services. */
  readonly clusterIP: string | undefined;
  /** The Service's `externalIPs`. Every board accepts traffic for them. */
  readonly externalIPs: readonly string[];
  /** The load balancer's addresses. Every board accepts traffic for them too. */
  readonly loadBalancerIPs: readonly string[];
  /** The ports that boards leave to other programs, such as `192.168.1.11:80/TCP`. */
  readonly takenPorts?: readonly string[];
  /** The address that only this Service uses. One board at a time announces it on the LAN. */
  readonly lan?: { readonly address: string; readonly serviceUid: string };
  /** Addresses at which the pods of the namespace reach the Service's pod, on every port. `lan` may be one of them. */
  readonly fixedAddresses?: readonly string[];
  /** The DNS name that an ExternalName Service resolves to. */
  readonly externalName: string | undefined;
  readonly ports: readonly BoardServicePort[];
  /** The time for which a client keeps its endpoint; undefined without session affinity. */
  readonly affinitySeconds: number | undefined;
  /** Whether `internalTrafficPolicy` is Local: pods reach only the endpoints on their own board. */
  readonly internalLocal: boolean;
  /** Whether `externalTrafficPolicy` is Local: external traffic stays on its node, and keeps the client's address. */
  readonly externalLocal: boolean;
  readonly healthCheckNodePort: number | undefined;
  /** The CIDRs that may connect to the load balancer's addresses. An empty list allows all clients. */
  readonly sourceRanges: readonly string[];
  /** Set if the cluster IP forwards every port to one endpoint. */
  readonly allPorts?: AllPorts | undefined;
  /** Set if a board that is among `loadBalancerIPs` also accepts traffic at its further addresses. */
  readonly isAtAllAddresses?: boolean;
  /** Set if the Service bears the name of a Compose service. An Ingress may then name any port of its pods. */
  readonly isComposeName?: boolean;
  /** Only the annotations that boards need; the leader leaves out all others. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** The endpoints that this board can reach, or all endpoints if it can reach none. */
  readonly endpoints: readonly BoardServiceEndpoint[];
}

/** Whether the Service admits everybody in so many words. Only then do all boards serve it to the internet. */
export function isPublicService({ sourceRanges }: BoardService): boolean {
  return sourceRanges.includes(allClients);
}

export const allClients = "0.0.0.0/0";

/** An incremental update of the Services. The first update contains all of them. Keys are `<namespace>/<name>`. */
export interface BoardServiceChange {
  readonly upserts: readonly BoardService[];
  readonly removes: readonly string[];
}
