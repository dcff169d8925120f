/** Decides whether an aggregated API is available, with Kubernetes' reasons and messages. Pure. */

import type { KindTable } from "#api/kind-table.ts";
import { type ApiService, type ApiServiceCondition, localCondition } from "#api/kinds/apiregistration/api-service.ts";
import type { Endpoints } from "#api/kinds/endpoints.ts";
import type { Service } from "#api/kinds/service.ts";
import { findCondition } from "#api/meta/condition.ts";

export interface ExtensionFacts {
  readonly service: Service | undefined;
  readonly endpoints: Endpoints | undefined;
}

export type Judgement =
  | { readonly type: "decided"; readonly condition: ApiServiceCondition }
  /** The Service and its endpoints exist, so a discovery request must decide. */
  | { readonly type: "ask" };

const kind = { type: "Available" } as const;

export function checkApiServiceAvailability(
  { spec }: ApiService,
  { service, endpoints }: ExtensionFacts,
  kinds: KindTable,
): Judgement {
  const { service: reference, group = "", version = "" } = spec;
  if (reference === undefined) return { type: "decided", condition: localCondition };
  const isOwn = kinds.groupVersions.some((own) => own.group === group && own.version === version);
  if (isOwn) {
    const message = `the API server itself serves ${group}/${version}, and does not ask the Service`;
    return { type: "decided", condition: { ...kind, status: "True", reason: "Local", message } };
  }
  const { namespace = "", name = "", port } = reference;
  const place = `service/${name} in ${JSON.stringify(namespace)}`;
  if (service === undefined) return unavailableResult("ServiceNotFound", `${place} is not present`);
  const served = service.spec.ports?.find((each) => each.port === port);
  if (served === undefined) return unavailableResult("ServicePortError", `${place} is not listening on port ${port}`);
  if (endpoints === undefined) return unavailableResult("EndpointsNotFound", `cannot find endpoints for ${place}`);
  const { name: portName = "" } = served;
  const hasAddress = endpoints.subsets?.some(
    ({ addresses = [], ports = [] }) => addresses.length > 0 && ports.some((each) => (each.name ?? "") === portName),
  );
  if (hasAddress === true) return { type: "ask" };
  return unavailableResult(
    "MissingEndpoints",
    `endpoints for ${place} have no addresses with port name ${JSON.stringify(portName)}`,
  );
}

function unavailableResult(reason: string, message: string): Judgement {
  return { type: "decided", condition: { ...kind, status: "False", reason, message } };
}

export const passedCondition: ApiServiceCondition = {
  ...kind,
  status: "True",
  reason: "Passed",
  message: "all checks passed",
};

/** Returns the condition for a failed discovery request. `why` is the error message. */
export function failedDiscoveryCondition({ spec }: ApiService, why: string): ApiServiceCondition {
  const { service, group, version } = spec;
  const url = `https://${service?.name}.${service?.namespace}.svc:${service?.port}/apis/${group}/${version}`;
  const message = `failing or missing response from ${url}: ${why}`;
  return { ...kind, status: "False", reason: "FailedDiscoveryCheck", message };
}

/** Whether the status or reason has changed. Ignores the message, which may name a different pod each time. */
export function hasConditionChanged({ status }: ApiService, next: ApiServiceCondition): boolean {
  const known = findCondition(status.conditions, next.type);
  return known?.status !== next.status || known.reason !== next.reason;
}
