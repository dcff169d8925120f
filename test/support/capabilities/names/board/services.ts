/** Services in the form that boards receive, for tests. */
import type { BoardService, BoardServiceEndpoint } from "#api/services/board-service.ts";

export function aService(given: Partial<BoardService>): BoardService {
  return {
    namespace: "default",
    name: "web",
    type: "ClusterIP",
    clusterIP: "10.43.0.7",
    externalIPs: [],
    loadBalancerIPs: [],
    externalName: undefined,
    ports: [],
    affinitySeconds: undefined,
    internalLocal: false,
    externalLocal: false,
    healthCheckNodePort: undefined,
    sourceRanges: [],
    endpoints: [],
    ...given,
  };
}

export function anEndpoint(given: Partial<BoardServiceEndpoint>): BoardServiceEndpoint {
  return {
    address: "10.42.1.2",
    node: "b1",
    isLocal: true,
    hostname: undefined,
    ready: true,
    serving: true,
    terminating: false,
    ports: [],
    ...given,
  };
}
