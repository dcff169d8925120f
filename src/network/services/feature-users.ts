/** Describes Services and pods with host ports as users of the table's features. */
import type { HostPort } from "#api/kinds/host-ports.ts";
import type { BoardService } from "#api/services/board-service.ts";
import type { FeatureUser } from "./feature-use.ts";
import { findFixedAddressProblem, fixedAddressElements } from "./fixed-addresses.ts";
import { type ForwardingRules, whyExternalPortReserved, whyNodePortReserved } from "./forwarding-rules.ts";
import { hostPortClaims, serviceClaims } from "./port-claims.ts";
import { hostPortElements, isOnAllAddresses, isOwnBoardsPort, serviceElements } from "./service-elements.ts";
import { featuresUsedBy, type ServiceFeature, withoutFeatures } from "./service-features.ts";

/**
 * Describes a Service's use of features. `rules` returns the current rules, which change with the boards' addresses. The
 * load balancer also answers at the `further` addresses of this board.
 */
export function serviceFeatureUse(
  service: BoardService,
  rules: () => ForwardingRules,
  further: readonly string[] = [],
): FeatureUser {
  const { namespace, name, uid = "", clusterIP, externalIPs, loadBalancerIPs } = service;
  const hasRules = clusterIP !== undefined;
  const features = hasRules ? featuresUsedBy(service) : new Set<ServiceFeature>();
  const subject = { kind: "Service", namespace, name, uid } as const;
  const { ownAddress } = rules();
  const balancers = loadBalancerIPs.filter((address) => address === ownAddress || !isOwnBoardsPort(service));
  const served = { ...service, loadBalancerIPs: [...balancers, ...further] };
  return {
    subject,
    features,
    claims:
      hasRules && ownAddress !== undefined ? serviceClaims(service, subject, [ownAddress, ...further], rules()) : [],
    isExposed: hasRules && (features.has("boardPorts") || externalIPs.length + loadBalancerIPs.length > 0),
    elementsWithout: (refused) => serviceElements(withoutFeatures(served, refused), rules()),
    whyPartlyServed: () =>
      service.ports
        .flatMap((port) => [
          ...externalIPs.map((address) => whyExternalPortReserved(address, port, rules())),
          whyNodePortReserved(port, rules()),
        ])
        .find((why) => why !== undefined),
  };
}

/** Describes a Service with fixed addresses. `neighbours` are the addresses of the board's pods in its namespace. */
export function fixedAddressFeatureUse(
  service: BoardService,
  neighbours: readonly string[],
  rules: () => ForwardingRules,
): FeatureUser {
  const { namespace, name, uid = "", fixedAddresses = [], lan } = service;
  const isUsedHere = neighbours.length > 0 || lan !== undefined;
  return {
    subject: { kind: "Service", namespace, name, uid },
    features: new Set(isUsedHere ? ["fixedAddresses"] : []),
    isExposed: lan !== undefined,
    elementsWithout: (refused) =>
      refused.has("fixedAddresses") ? new Map() : fixedAddressElements(service, neighbours, rules()),
    whyPartlyServed: () =>
      fixedAddresses.map((address) => findFixedAddressProblem(address, rules())).find((why) => why !== undefined),
  };
}

export function hostPortFeatureUse(uid: string, podAddress: string, ports: readonly HostPort[]): FeatureUser {
  const needs = (port: HostPort): readonly ServiceFeature[] => [
    ...(isOnAllAddresses(port) ? (["boardPorts"] as const) : []),
    ...(port.protocol === "SCTP" ? (["sctp"] as const) : []),
  ];
  return {
    subject: { kind: "Pod", uid },
    features: new Set(ports.flatMap(needs)),
    isExposed: ports.length > 0,
    claims: hostPortClaims(uid, podAddress, ports),
    elementsWithout(refused) {
      const served = ports.filter((port) => !needs(port).some((feature) => refused.has(feature)));
      return hostPortElements(podAddress, served);
    },
  };
}
