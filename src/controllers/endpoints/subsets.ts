/** Groups the addresses of a Service's pods into subsets with the same ports, as Endpoints list them. */
import type { EndpointAddress, EndpointSubset } from "#api/kinds/endpoints.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import {
  appProtocolOf,
  endpointAddress,
  endpointHostname,
  endpointPorts,
  endpointState,
} from "#api/services/service-endpoint.ts";

type Port = NonNullable<EndpointSubset["ports"]>[number];

interface PortUsers {
  /** The port; undefined for a headless Service without ports. */
  readonly port: Port | undefined;
  readonly pods: Pod[];
}

/** Finds the pods for each port. Ports with the same pods share a subset. */
export function buildSubsets(service: Service, pods: readonly Pod[]): readonly EndpointSubset[] {
  const users = new Map<string, PortUsers>();
  const { ports = [], publishNotReadyAddresses } = service.spec;
  for (const pod of [...pods].sort(compareByAddress)) {
    if (endpointAddress(pod) === undefined) continue;
    // Endpoints cannot mark a pod as terminating, so it is omitted.
    if (pod.metadata.deletionTimestamp !== undefined && publishNotReadyAddresses !== true) continue;
    for (const port of ports.length === 0 ? [undefined] : resolvePodPorts(service, pod)) {
      const key = JSON.stringify(port) ?? "";
      const known = users.getOrInsertComputed(key, () => ({ port, pods: [] }));
      known.pods.push(pod);
    }
  }
  const subsets = Map.groupBy(users.values(), (each) => each.pods.map(({ metadata }) => metadata.uid).join());
  return Array.from(subsets.values(), (sharing) => {
    const addresses = (sharing[0]?.pods ?? []).map((pod) => ({
      address: buildEndpointAddress(service, pod),
      ready: publishNotReadyAddresses === true || endpointState(service.spec, pod).ready,
    }));
    const ready = addresses.filter((each) => each.ready).map(({ address }) => address);
    const notReady = addresses.filter((each) => !each.ready).map(({ address }) => address);
    const shared = sharing.flatMap(({ port }) => port ?? []);
    return {
      ...(ready.length > 0 && { addresses: ready }),
      ...(notReady.length > 0 && { notReadyAddresses: notReady }),
      ...(shared.length > 0 && { ports: shared }),
    };
  });
}

function resolvePodPorts({ metadata, spec: { ports = [] } }: Service, pod: Pod): readonly Port[] {
  return endpointPorts(metadata.name, ports, pod).map(({ name, port, protocol }) => {
    const appProtocol = appProtocolOf(ports, name);
    return { ...(name !== "" && { name }), port, protocol, ...(appProtocol !== undefined && { appProtocol }) };
  });
}

function buildEndpointAddress(service: Service, pod: Pod): EndpointAddress {
  const { name, namespace, uid } = pod.metadata;
  const { nodeName } = pod.spec;
  const hostname = endpointHostname(service.metadata.name, pod);
  return {
    ip: endpointAddress(pod) ?? "",
    ...(hostname !== undefined && { hostname }),
    ...(nodeName !== undefined && { nodeName }),
    targetRef: { kind: "Pod", name, ...(namespace !== undefined && { namespace }), ...(uid !== undefined && { uid }) },
  };
}

function compareByAddress(a: Pod, b: Pod): number {
  const [left, right] = [a, b].map(({ metadata, status }) => `${status.podIP} ${metadata.uid}`);
  return left === right || left === undefined || right === undefined ? 0 : left < right ? -1 : 1;
}

/**
 * At most `addressesMax` addresses, shared among the subsets in proportion. Addresses that are not ready are omitted
 * first. Returns the same list if it is short enough.
 */
export function truncateSubsets(subsets: readonly EndpointSubset[], addressesMax: number): readonly EndpointSubset[] {
  const ready = countAddresses(subsets, ({ addresses }) => addresses);
  const notReady = countAddresses(subsets, ({ notReadyAddresses }) => notReadyAddresses);
  if (ready + notReady <= addressesMax) return subsets;
  let readyLeft = Math.min(ready, addressesMax);
  let notReadyLeft = addressesMax - readyLeft;
  const readyShare = readyLeft / ready;
  const notReadyShare = notReadyLeft / notReady;
  return subsets.flatMap(({ addresses = [], notReadyAddresses = [], ...rest }) => {
    const some = addresses.slice(0, Math.min(readyLeft, Math.ceil(addresses.length * readyShare)));
    const others = notReadyAddresses.slice(
      0,
      Math.min(notReadyLeft, Math.ceil(notReadyAddresses.length * notReadyShare)),
    );
    readyLeft -= some.length;
    notReadyLeft -= others.length;
    if (some.length + others.length === 0) return [];
    return {
      ...rest,
      ...(some.length > 0 && { addresses: some }),
      ...(others.length > 0 && { notReadyAddresses: others }),
    };
  });
}

function countAddresses(
  subsets: readonly EndpointSubset[],
  addressesOf: (subset: EndpointSubset) => readonly EndpointAddress[] | undefined,
): number {
  return subsets.reduce((total, subset) => total + (addressesOf(subset)?.length ?? 0), 0);
}
