/** Validates Services and their updates. */

import { sameJson } from "#lib/same-json.ts";
import { type Cause, forbidden, immutable, invalid, required } from "../validation/cause.ts";
import { validateChoice, validateText } from "../validation/checks.ts";
import { dnsSubdomain, labelKey } from "../validation/names.ts";
import { validateCidr } from "../validation/network.ts";
import { validateLabels } from "../validation/object-meta.ts";
import type { LoadBalancerStatus } from "./load-balancer-status.ts";
import { validateBalancerAddresses } from "./load-balancer-status.ts";
import { needsHealthCheckPort } from "./service-needs.ts";
import { isReachedFromOutside, type ServiceSpec } from "./service-spec.ts";
import { validateServiceAddresses } from "./validate-service-addresses.ts";
import { validateServicePorts } from "./validate-service-ports.ts";

interface WithSpec {
  readonly spec: ServiceSpec;
}

interface WithStatus extends WithSpec {
  readonly status: { readonly loadBalancer: LoadBalancerStatus };
}

const affinitySecondsMax = 86_400;

export function validateService({ spec }: WithSpec): Cause[] {
  const causes = [
    ...validateServicePorts(spec),
    ...validateLabels(spec.selector, "spec.selector"),
    ...validateServiceAddresses(spec),
    ...validateTraffic(spec),
  ];
  if (spec.type === "ExternalName") causes.push(...validateExternalName(spec));
  const seconds = spec.sessionAffinityConfig?.clientIP?.timeoutSeconds;
  if (seconds !== undefined && (seconds < 1 || seconds > affinitySecondsMax))
    causes.push(
      invalid(
        "spec.sessionAffinityConfig.clientIP.timeoutSeconds",
        seconds,
        `must be greater than 0 and less than ${affinitySecondsMax}`,
      ),
    );
  return causes;
}

export function validateSubmittedService({ spec, status }: WithStatus): Cause[] {
  const distributions = ["PreferClose", "PreferSameZone", "PreferSameNode"];
  return [
    ...validateText(spec.loadBalancerClass, labelKey, "spec.loadBalancerClass"),
    ...validateChoice(spec.trafficDistribution, distributions, "spec.trafficDistribution"),
    ...validateBalancerAddresses(status.loadBalancer),
  ];
}

function validateExternalName({
  externalName,
  clusterIPs = [],
  ipFamilies = [],
  ipFamilyPolicy,
}: ServiceSpec): Cause[] {
  const causes: Cause[] = [];
  const unwanted = { clusterIPs: clusterIPs.length > 0, ipFamilies: ipFamilies.length > 0, ipFamilyPolicy };
  for (const [field, isSet] of Object.entries(unwanted))
    if (isSet) causes.push(forbidden(`spec.${field}`, "may not be set for ExternalName services"));
  if (externalName === undefined) return [...causes, required("spec.externalName")];
  // A fully qualified name may end in a dot.
  const wrong = dnsSubdomain(externalName.replace(/\.$/, ""));
  return wrong === undefined ? causes : [...causes, invalid("spec.externalName", externalName, wrong)];
}

function validateTraffic(spec: ServiceSpec): Cause[] {
  const { type, loadBalancerSourceRanges = [] } = spec;
  const causes: Cause[] = [];
  if (spec.externalTrafficPolicy !== undefined && !isReachedFromOutside(spec))
    causes.push(
      invalid(
        "spec.externalTrafficPolicy",
        spec.externalTrafficPolicy,
        "may only be set for externally-accessible services",
      ),
    );
  if (spec.allocateLoadBalancerNodePorts !== undefined && type !== "LoadBalancer")
    causes.push(forbidden("spec.allocateLoadBalancerNodePorts", "may only be used when `type` is 'LoadBalancer'"));
  if (spec.loadBalancerClass !== undefined && type !== "LoadBalancer")
    causes.push(forbidden("spec.loadBalancerClass", "may only be used when `type` is 'LoadBalancer'"));
  if (spec.healthCheckNodePort !== undefined && (type !== "LoadBalancer" || spec.externalTrafficPolicy !== "Local"))
    causes.push(
      invalid(
        "spec.healthCheckNodePort",
        spec.healthCheckNodePort,
        "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'",
      ),
    );
  if (loadBalancerSourceRanges.length > 0 && type !== "LoadBalancer")
    causes.push(forbidden("spec.LoadBalancerSourceRanges", "may only be used when `type` is 'LoadBalancer'"));
  for (const [index, range] of loadBalancerSourceRanges.entries())
    causes.push(...validateCidr(range.trim(), `spec.loadBalancerSourceRanges[${index}]`));
  return causes;
}

/** Validates an update. A Service must keep its allocated addresses and ports as long as it needs them. */
export function validateServiceUpdate(next: WithStatus, current: WithStatus): Cause[] {
  return [
    ...validateClusterIpUnchanged(next.spec, current.spec),
    ...validateHealthPortUnchanged(next.spec, current.spec),
    ...validateClassUnchanged(next.spec, current.spec),
    ...validateNewAddresses(next, current),
  ];
}

/** Only a LoadBalancer may get new status addresses. After a type change, the old ones stay until they are removed. */
function validateNewAddresses({ spec, status }: WithStatus, current: WithStatus): Cause[] {
  const { ingress = [] } = status.loadBalancer;
  if (spec.type === "LoadBalancer" || ingress.length === 0 || sameJson(ingress, current.status.loadBalancer.ingress))
    return [];
  return [forbidden("status.loadBalancer.ingress", "may only be used when `spec.type` is 'LoadBalancer'")];
}

function validateClassUnchanged(next: ServiceSpec, current: ServiceSpec): Cause[] {
  const { loadBalancerClass } = next;
  const isKept =
    next.type !== "LoadBalancer" || current.type !== "LoadBalancer" || loadBalancerClass === current.loadBalancerClass;
  return isKept ? [] : [immutable(invalid("spec.loadBalancerClass", loadBalancerClass, "may not change once set"))];
}

function validateClusterIpUnchanged(next: ServiceSpec, current: ServiceSpec): Cause[] {
  const before = current.clusterIPs ?? [];
  if (before.length === 0 || next.type === "ExternalName" || current.type === "ExternalName") return [];
  const after = next.clusterIPs ?? [];
  return sameJson(after, before) ? [] : [immutable(invalid("spec.clusterIPs[0]", after, "may not change once set"))];
}

function validateHealthPortUnchanged(next: ServiceSpec, current: ServiceSpec): Cause[] {
  if (current.healthCheckNodePort === undefined || !needsHealthCheckPort(next) || !needsHealthCheckPort(current))
    return [];
  const isKept = next.healthCheckNodePort === current.healthCheckNodePort;
  return isKept ? [] : [immutable(forbidden("spec.healthCheckNodePort", "field is immutable"))];
}
