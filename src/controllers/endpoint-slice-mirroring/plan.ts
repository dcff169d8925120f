/** Computes the EndpointSlices that mirror manually written Endpoints. */

import type { Endpoint } from "#api/kinds/discovery/endpoint.ts";
import type { EndpointSlice } from "#api/kinds/discovery/endpoint-slice.ts";
import type { EndpointAddress, EndpointSubset, Endpoints } from "#api/kinds/endpoints.ts";
import type { Service } from "#api/kinds/service.ts";
import { lastAppliedAnnotation } from "#api/meta/last-applied-annotation.ts";
import { hasSelector } from "#api/services/service-endpoint.ts";
import { packSlices, type SliceContent } from "../endpoint-slice/pack.ts";
import {
  isOwnedBy,
  lastChangeAnnotation,
  planSliceChanges,
  type SliceChanges,
} from "../endpoint-slice/slice-changes.ts";

export const managedByThis = "endpointslicemirroring-controller.k8s.io";
const skipLabel = "endpointslice.kubernetes.io/skip-mirror";
/** Annotation of Endpoints that programs use only to elect a leader. */
const electionAnnotation = "control-plane.alpha.kubernetes.io/leader";
/** Kubernetes' limit on the mirrored addresses of one subset. */
const addressesMax = 1000;

export interface MirrorPlan extends SliceChanges {
  /** Number of addresses beyond the limit, which are omitted. */
  readonly skippedCount: number;
}

/** Plans the EndpointSlices that mirror an Endpoints object. `current` are the mirrored slices that exist now. */
export function planMirror(
  endpoints: Endpoints | undefined,
  service: Service | undefined,
  current: readonly EndpointSlice[],
): MirrorPlan {
  if (endpoints === undefined || service === undefined || !isMirrored(endpoints, service))
    return { create: [], update: [], remove: current, skippedCount: 0 };
  const { subsets = [], metadata } = endpoints;
  const own = current.filter((slice) => isOwnedBy(slice, endpoints));
  const packed = packSlices(subsets.flatMap(groupByAddressFamily), own, addressesMax);
  const { [lastChangeAnnotation]: _, [lastAppliedAnnotation]: __, ...annotations } = metadata.annotations ?? {};
  const owner = { owner: endpoints, managedBy: managedByThis, labels: metadata.labels ?? {}, annotations };
  const skippedCount = subsets.reduce(
    (sum, subset) => sum + Math.max(0, subsetEndpoints(subset).length - addressesMax),
    0,
  );
  return { ...planSliceChanges(owner, packed, current), skippedCount };
}

function isMirrored({ metadata }: Endpoints, { spec }: Service): boolean {
  const isElection = metadata.annotations?.[electionAnnotation] !== undefined;
  return spec.type !== "ExternalName" && !hasSelector(spec) && !isElection && metadata.labels?.[skipLabel] !== "true";
}

/** One group of endpoints for each address family in the subset. */
function groupByAddressFamily(subset: EndpointSubset): readonly SliceContent[] {
  const ports = (subset.ports ?? []).map(({ name = "", ...port }) => ({ name, ...port }));
  const places = Map.groupBy(subsetEndpoints(subset).slice(0, addressesMax), ({ addresses }) =>
    addresses[0]?.includes(":") ? "IPv6" : "IPv4",
  );
  return Array.from(places, ([addressType, endpoints]) => ({ addressType, ports, endpoints }));
}

function subsetEndpoints({ addresses = [], notReadyAddresses = [] }: EndpointSubset): readonly Endpoint[] {
  const place = ({ ip, ...rest }: EndpointAddress, ready: boolean) => ({
    addresses: [ip],
    conditions: { ready },
    ...rest,
  });
  return [...addresses.map((each) => place(each, true)), ...notReadyAddresses.map((each) => place(each, false))];
}
