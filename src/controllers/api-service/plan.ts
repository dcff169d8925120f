/** Judges whether an aggregated API can be used, with Kubernetes' reasons and messages. */

import type { KindTable } from "../../api/kind-table.ts";
import {
  type ApiService,
  type ApiServiceCondition,
  localCondition,
} from "../../api/kinds/apiregistration/api-service.ts";
import type { Endpoints } from "../../api/kinds/endpoints.ts";
import type { Service } from "../../api/kinds/service.ts";
import { findCondition } from "../../api/meta/condition.ts";

export interface ExtensionFacts {
  readonly service: Service | undefined;
  readonly endpoints: Endpoints | undefined;
}

export type Judgement =
  | { readonly type: "decided"; readonly condition: ApiServiceCondition }
  /** Nothing speaks against it: its list of kinds must be read. */
  | { readonly type: "ask" };

const kind = { type: "Available" } as const;

/** Pure. */
export function judgeApiService(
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
  if (service === undefined) return unavailable("ServiceNotFound", `${place} is not present`);
  const served = service.spec.ports?.find((each) => each.port === port);
  if (served === undefined) return unavailable("ServicePortError", `${place} is not listening on port ${port}`);
  if (endpoints === undefined) return unavailable("EndpointsNotFound", `cannot find endpoints for ${place}`);
  const { name: portName = "" } = served;
  const hasAddress = endpoints.subsets?.some(
    ({ addresses = [], ports = [] }) => addresses.length > 0 && ports.some((each) => (each.name ?? "") === portName),
  );
  if (hasAddress === true) return { type: "ask" };
  return unavailable(
    "MissingEndpoints",
    `endpoints for ${place} have no addresses with port name ${JSON.stringify(portName)}`,
  );
}

function unavailable(reason: string, message: string): Judgement {
  return { type: "decided", condition: { ...kind, status: "False", reason, message } };
}

export const passedCondition: ApiServiceCondition = {
  ...kind,
  status: "True",
  reason: "Passed",
  message: "all checks passed",
};

/** `why` says what came instead of the list of kinds. */
export function failedCondition({ spec }: ApiService, why: string): ApiServiceCondition {
  const { service, group, version } = spec;
  const url = `https://${service?.name}.${service?.namespace}.svc:${service?.port}/apis/${group}/${version}`;
  const message = `failing or missing response from ${url}: ${why}`;
  return { ...kind, status: "False", reason: "FailedDiscoveryCheck", message };
}

/** Whether the condition is worth a write. The message alone is not: it may name another pod each time. */
export function isNews({ status }: ApiService, next: ApiServiceCondition): boolean {
  const known = findCondition(status.conditions, next.type);
  return known?.status !== next.status || known.reason !== next.reason;
}
