/**
 * The optional parts of the Services' table. A part is in the kernel only while an object uses it, and is left out if the
 * kernel refuses it.
 */
import { type BoardService, isPublicService } from "#api/services/board-service.ts";

export const serviceFeatures = [
  "rejection",
  "balancing",
  "boardPorts",
  "externalLocal",
  "affinity",
  "sourceRanges",
  "sctp",
  "fixedAddresses",
  "allPorts",
] as const;
export type ServiceFeature = (typeof serviceFeatures)[number];
export type ServiceFeatures = ReadonlySet<ServiceFeature>;

/** Any Service may need these features at any moment, as its endpoints change. */
export const commonFeatures: ServiceFeatures = new Set(["rejection", "balancing"]);

/** The effect on a board whose kernel refuses the feature. */
export const serviceFeatureEffects: Readonly<Record<ServiceFeature, string>> = {
  rejection: "connections to Services without endpoints time out instead of being refused",
  balancing: "each Service sends all connections to one of its endpoints",
  boardPorts: "NodePorts and host ports do not answer",
  externalLocal: "externalTrafficPolicy Local works like Cluster",
  affinity: "sessionAffinity has no effect",
  sourceRanges: "load balancers with loadBalancerSourceRanges are closed to all clients",
  sctp: "SCTP ports do not answer",
  fixedAddresses: "the fixed addresses of Services do not answer",
  allPorts: "Compose services do not reach one another by their names",
};

/** The features that the Service uses, besides the common ones. */
export function featuresUsedBy(service: BoardService): ServiceFeatures {
  const { ports, externalLocal, affinitySeconds, loadBalancerIPs } = service;
  const uses: Partial<Record<ServiceFeature, boolean>> = {
    boardPorts: ports.some(({ nodePort }) => nodePort !== undefined),
    externalLocal,
    affinity: affinitySeconds !== undefined,
    sourceRanges: limitsClients(service) && loadBalancerIPs.length > 0,
    sctp: ports.some(({ protocol }) => protocol === "SCTP"),
    allPorts: service.allPorts !== undefined,
  };
  return new Set(serviceFeatures.filter((feature) => uses[feature]));
}

/** Returns the Service without the refused features. A restriction that cannot be enforced fails closed. */
export function withoutFeatures(service: BoardService, refused: Pick<ServiceFeatures, "has">): BoardService {
  const { ports, externalIPs, loadBalancerIPs } = service;
  const isClosed = refused.has("sourceRanges") && limitsClients(service);
  return {
    ...service,
    ports: ports
      .filter(({ protocol }) => protocol !== "SCTP" || !refused.has("sctp"))
      .map((port) => (refused.has("boardPorts") ? { ...port, nodePort: undefined } : port)),
    ...(refused.has("externalLocal") && { externalLocal: false }),
    ...(refused.has("affinity") && { affinitySeconds: undefined }),
    ...(refused.has("allPorts") && { allPorts: undefined }),
    ...(isClosed && {
      loadBalancerIPs: [],
      externalIPs: externalIPs.filter((address) => !loadBalancerIPs.includes(address)),
    }),
  };
}

function limitsClients(service: BoardService): boolean {
  return service.sourceRanges.length > 0 && !isPublicService(service);
}
