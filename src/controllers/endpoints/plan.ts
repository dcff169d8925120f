/** Computes the Endpoints of a Service with a selector, for clients that do not read EndpointSlices. */

import type { EndpointSubset, Endpoints } from "#api/kinds/endpoints.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import { findCondition } from "#api/meta/condition.ts";
import { managedByLabel, managedByThis } from "#api/services/endpoints-labels.ts";
import { sameJson } from "#lib/same-json.ts";
import { headlessLabel } from "../endpoint-slice/plan.ts";
import { lastChangeAnnotation } from "../endpoint-slice/slice-changes.ts";
import { buildSubsets, truncateSubsets } from "./subsets.ts";

const overCapacityAnnotation = "endpoints.kubernetes.io/over-capacity";
/** Kubernetes' limit on the addresses in one Endpoints object. EndpointSlices still contain all addresses. */
const addressesMax = 1000;

/** The desired Endpoints; undefined if `current` already matches. */
export function planEndpoints(
  service: Service,
  pods: readonly Pod[],
  current: Endpoints | undefined,
): Endpoints | undefined {
  const all = buildSubsets(service, pods);
  const subsets = truncateSubsets(all, addressesMax);
  const { name, namespace, labels: own, creationTimestamp } = service.metadata;
  const labels = {
    ...own,
    [managedByLabel]: managedByThis,
    ...(service.spec.clusterIP === "None" && { [headlessLabel]: "" }),
  };
  const {
    [overCapacityAnnotation]: marked,
    [lastChangeAnnotation]: _,
    ...others
  } = current?.metadata.annotations ?? {};
  const mark = subsets === all ? undefined : "truncated";
  if (
    current !== undefined &&
    sameJson(current.subsets ?? [], subsets) &&
    sameJson(current.metadata.labels, labels) &&
    marked === mark
  )
    return undefined;
  const time = computeTriggerTime(pods, subsets, current) ?? (current === undefined ? creationTimestamp : undefined);
  const annotations = {
    ...others,
    ...(mark !== undefined && { [overCapacityAnnotation]: mark }),
    ...(time !== undefined && { [lastChangeAnnotation]: time }),
  };
  const metadata = {
    ...(current?.metadata ?? { name, ...(namespace !== undefined && { namespace }) }),
    labels,
    annotations,
  };
  return { apiVersion: "v1", kind: "Endpoints", metadata, subsets: [...subsets] };
}

/** Computes the `last-change-trigger-time` annotation: when the oldest pod change not yet in `current` occurred. */
function computeTriggerTime(
  pods: readonly Pod[],
  subsets: readonly EndpointSubset[],
  current: Endpoints | undefined,
): string | undefined {
  const known = new Set((current?.subsets ?? []).flatMap(addressStateKeys));
  const changed = new Set(subsets.flatMap(addressStateKeys).filter((state) => !known.has(state)));
  const times = pods.flatMap((pod) => {
    const { uid } = pod.metadata;
    if (!changed.has(`ready ${uid}`) && !changed.has(`not ready ${uid}`)) return [];
    return findCondition(pod.status.conditions, "Ready")?.lastTransitionTime ?? [];
  });
  return times.sort()[0];
}

function addressStateKeys({ addresses = [], notReadyAddresses = [] }: EndpointSubset): readonly string[] {
  return [
    ...addresses.map(({ targetRef }) => `ready ${targetRef?.uid}`),
    ...notReadyAddresses.map(({ targetRef }) => `not ready ${targetRef?.uid}`),
  ];
}
