/** Computes the EndpointSlices of a Service with a selector, from its pods and their ports. */
import type { Endpoint } from "#api/kinds/discovery/endpoint.ts";
import type { EndpointSlice } from "#api/kinds/discovery/endpoint-slice.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import { findCondition } from "#api/meta/condition.ts";
import {
  appProtocolOf,
  endpointAddress,
  endpointHostname,
  endpointPorts,
  endpointState,
  hasSelector,
} from "#api/services/service-endpoint.ts";
import { sameJson } from "#lib/same-json.ts";
import { type PackedSlice, packSlices, type SliceContent } from "./pack.ts";
import { isOwnedBy, planSliceChanges, type SliceChanges } from "./slice-changes.ts";

export const managedByThis = "endpointslice-controller.k8s.io";
/** The label of slices and Endpoints of a headless Service. */
export const headlessLabel = "service.kubernetes.io/headless";
const endpointsMax = 100;

export interface EndpointSlicePlan extends SliceChanges {
  /** Named target ports that none of the selected pods has. */
  readonly missingPorts: readonly string[];
}

/** Plans a Service's EndpointSlices. `current` are those that exist now; `zoneOf` returns a node's zone. */
export function planEndpointSlices(
  service: Service,
  pods: readonly Pod[],
  current: readonly EndpointSlice[],
  zoneOf: (node: string) => string | undefined,
): EndpointSlicePlan {
  if (!hasSelector(service.spec)) return { create: [], update: [], remove: current, missingPorts: [] };
  const groups = new Map<string, SliceContent>();
  for (const pod of [...pods].sort(compareByName)) {
    const address = endpointAddress(pod);
    if (address === undefined) continue;
    const ports = slicePorts(service, pod);
    const key = JSON.stringify(ports);
    const group = groups.getOrInsertComputed(key, () => ({ addressType: "IPv4", ports, endpoints: [] }));
    group.endpoints.push(buildEndpoint(service, pod, address, zoneOf));
  }
  // A slice without endpoints shows that the Service was processed and has none.
  const none: SliceContent = { addressType: "IPv4", ports: [], endpoints: [] };
  const own = current.filter((slice) => isOwnedBy(slice, service));
  const packed = packSlices(Array.from(groups.values()), own, endpointsMax);
  const owner = { owner: service, managedBy: managedByThis, labels: sliceLabels(service) };
  const wanted = packed.length > 0 ? packed : [{ ...none, slice: own[0] }];
  return {
    ...planSliceChanges(owner, wanted, current, createTriggerTimeLookup(service, pods)),
    missingPorts: missingPorts(service, Array.from(groups.values())),
  };
}

function buildEndpoint(
  { metadata, spec }: Service,
  pod: Pod,
  address: string,
  zoneOf: (node: string) => string | undefined,
): Endpoint {
  const { name, namespace, uid } = pod.metadata;
  const { nodeName } = pod.spec;
  const hostname = endpointHostname(metadata.name, pod);
  const zone = nodeName === undefined ? undefined : zoneOf(nodeName);
  return {
    addresses: [address],
    conditions: { ...endpointState(spec, pod) },
    ...(hostname !== undefined && { hostname }),
    targetRef: { kind: "Pod", name, ...(namespace !== undefined && { namespace }), ...(uid !== undefined && { uid }) },
    ...(nodeName !== undefined && { nodeName }),
    ...(zone !== undefined && { zone }),
  };
}

function slicePorts({ metadata, spec: { ports = [] } }: Service, pod: Pod): SliceContent["ports"] {
  return endpointPorts(metadata.name, ports, pod).map((port) => {
    const appProtocol = appProtocolOf(ports, port.name);
    return { ...port, ...(appProtocol !== undefined && { appProtocol }) };
  });
}

function sliceLabels({ metadata, spec }: Service): Readonly<Record<string, string>> {
  return { ...metadata.labels, ...(spec.clusterIP === "None" && { [headlessLabel]: "" }) };
}

function missingPorts({ spec: { ports = [] } }: Service, groups: readonly SliceContent[]): readonly string[] {
  if (groups.length === 0) return [];
  const found = new Set(groups.flatMap((group) => group.ports.map(({ name }) => name)));
  return ports.flatMap(({ name = "", targetPort }) =>
    typeof targetPort === "string" && !found.has(name) ? targetPort : [],
  );
}

/** Returns a function that computes an EndpointSlice's `last-change-trigger-time`: when its oldest new change occurred. */
function createTriggerTimeLookup(service: Service, pods: readonly Pod[]): (packed: PackedSlice) => string | undefined {
  const podsByUid = new Map(pods.map((pod) => [pod.metadata.uid, pod]));
  const since = service.metadata.creationTimestamp ?? "";
  return ({ slice, endpoints }) => {
    if (slice === undefined && endpoints.length === 0) return since || undefined;
    const known = new Map(slice?.endpoints.map((endpoint) => [endpoint.targetRef?.uid, endpoint]));
    const times = endpoints.flatMap((endpoint) => {
      const uid = endpoint.targetRef?.uid;
      if (sameJson(known.get(uid), endpoint)) return [];
      const ready = findCondition(podsByUid.get(uid)?.status.conditions, "Ready")?.lastTransitionTime;
      return ready === undefined ? [] : ([ready, since].sort().at(-1) ?? []);
    });
    return times.sort()[0];
  };
}

function compareByName({ metadata: a }: Pod, { metadata: b }: Pod): number {
  return a.name < b.name ? -1 : a.name > b.name ? 1 : 0;
}
