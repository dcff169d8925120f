/** Finds out which features of Services the kernel accepts, with the real table for a sample Service. */
import type { BoardService } from "#api/services/board-service.ts";
import { renderChange } from "../element-table/render-change.ts";
import { type CheckRules, trialTableName } from "../kernel-support/ports.ts";
import { type Refusal, tryRules } from "../kernel-support/try-rules.ts";
import { forwardingRules } from "./forwarding-rules.ts";
import { serviceElements } from "./service-elements.ts";
import { type ServiceFeature, type ServiceFeatures, serviceFeatures, withoutFeatures } from "./service-features.ts";
import { fullTableShape, neededChainNames } from "./table-shape.ts";

const ranges = { podCidr: "10.42.1.0/24", podCidrFleet: "10.42.0.0/16", serviceCidr: "10.43.0.0/16" };
const ports = (["TCP", "UDP", "SCTP"] as const).map((protocol) => ({ name: "", protocol, port: 80 }));

/** A sample Service that uses every feature. */
const sampleService: BoardService = {
  namespace: "default",
  name: "sample",
  type: "LoadBalancer",
  clusterIP: "10.43.0.20",
  externalIPs: [],
  loadBalancerIPs: ["192.0.2.1"],
  externalName: undefined,
  ports: ports.map((port) => ({ ...port, nodePort: 30_080 })),
  affinitySeconds: 10_800,
  internalLocal: false,
  externalLocal: true,
  healthCheckNodePort: undefined,
  sourceRanges: ["198.51.100.0/24"],
  allPorts: { index: 0, count: 1 },
  endpoints: ["10.42.1.2", "10.42.1.3"].map((address) => ({
    address,
    node: "sample",
    isLocal: true,
    hostname: undefined,
    ready: true,
    serving: true,
    terminating: false,
    ports,
  })),
};

/** Renders the table with exactly these features, as a trial ruleset. */
export function sampleServiceRules(features: ServiceFeatures): string {
  const service = withoutFeatures(sampleService, new Set(serviceFeatures).difference(features));
  const adds = serviceElements(service, forwardingRules(ranges, []));
  const shape = fullTableShape(ranges, features, neededChainNames(adds.values()));
  return renderChange(`ip ${trialTableName}`, { isAnew: true, shape, removes: [], adds });
}

/** Finds the refused features by adding them one by one to a table that the kernel accepts. */
export async function findRefusedFeatures(
  check: CheckRules,
  wanted: ServiceFeatures,
): Promise<ReadonlyMap<ServiceFeature, Refusal>> {
  const accepted: ServiceFeature[] = [];
  const refused = new Map<ServiceFeature, Refusal>();
  for (const feature of serviceFeatures.filter((each) => wanted.has(each))) {
    const refusal = await tryRules(check, sampleServiceRules(new Set([...accepted, feature])));
    if (refusal === undefined) accepted.push(feature);
    else refused.set(feature, refusal);
  }
  return refused;
}
