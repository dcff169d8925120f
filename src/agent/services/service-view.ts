/**
 * The Services from this board's point of view. It corrects the fleet's data with facts that the board learns earlier
 * and more reliably: which of its own pods are ready, which other boards it cannot reach, and which pods have moved
 * between its neighbours.
 */

import type { EndpointSlice } from "#api/kinds/discovery/endpoint-slice.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import { readAllPorts } from "#api/services/all-ports.ts";
import type { BoardService, BoardServiceChange, BoardServiceEndpoint } from "#api/services/board-service.ts";
import { hasComposePorts, isComposeName } from "#api/services/compose-name.ts";
import { findFixedLanAddress, listFixedAddresses } from "#api/services/fixed-addresses.ts";
import { lanAddressOf } from "#api/services/lan-address.ts";
import {
  endpointAddress,
  endpointHostname,
  endpointPorts,
  endpointState,
  selectsPod,
} from "#api/services/service-endpoint.ts";
import { portTakenError } from "#api/services/taken-ports.ts";
import { sameJson } from "#lib/same-json.ts";
import type { BoardEndpoint } from "./board-endpoint.ts";
import type { NeighbourPod } from "./neighbour-pod.ts";

const serviceNameLabel = "kubernetes.io/service-name";

/**
 * The Services and EndpointSlices that the board has received, reduced to the fields that boards need
 * (`boards/fleet-part`).
 */
export interface FleetServices {
  readonly services: readonly Service[];
  readonly slices: readonly EndpointSlice[];
  /** The keys of removed objects: `Service <namespace>/<name>` or `EndpointSlice <namespace>/<name>`. */
  readonly removes: readonly string[];
}

export class ServiceView {
  readonly #node: string;
  readonly #services = new Map<string, Service>();
  readonly #slices = new Map<string, EndpointSlice>();
  /** The keys of each Service's EndpointSlices. */
  readonly #slicesOf = new Map<string, Set<string>>();
  #ownPods: readonly Pod[] = [];
  #neighbourPods: readonly NeighbourPod[] = [];
  #boardEndpoints: ReadonlyMap<string, BoardEndpoint> = new Map();
  #unreachable: ReadonlySet<string> = new Set();
  #shown = new Map<string, BoardService>();

  /** `node` is the name of this board's Node. */
  constructor(node: string) {
    this.#node = node;
  }

  get services(): Iterable<BoardService> {
    return this.#shown.values();
  }

  /** Applies changes of Services and slices from the fleet. */
  setFleet({ services, slices, removes }: FleetServices): BoardServiceChange {
    const touched = new Set<string>();
    for (const name of removes) {
      const [kind, key = ""] = name.split(" ");
      if (kind === "Service") {
        this.#services.delete(key);
        touched.add(key);
      } else if (kind === "EndpointSlice") this.#forgetSlice(key, touched);
    }
    for (const service of services) {
      const key = keyOf(service);
      this.#services.set(key, service);
      touched.add(key);
    }
    for (const slice of slices) {
      const key = keyOf(slice);
      // Removes the old entry first, because the EndpointSlice may now belong to another Service.
      this.#forgetSlice(key, touched);
      const service = serviceKeyOf(slice);
      if (service === undefined) continue;
      this.#slices.set(key, slice);
      this.#slicesOf.getOrInsert(service, new Set()).add(key);
      touched.add(service);
    }
    return this.#recomputeServices(touched);
  }

  /** The board's own pods with their current status. An unchanged pod is the same object as before. */
  setOwnPods(pods: readonly Pod[]): BoardServiceChange {
    const before = this.#ownPods;
    const changed = [...before.filter((pod) => !pods.includes(pod)), ...pods.filter((pod) => !before.includes(pod))];
    this.#ownPods = pods;
    return this.#recomputeServicesOf(changed);
  }

  setNeighbourPods(pods: readonly NeighbourPod[]): BoardServiceChange {
    const changed = [...this.#neighbourPods, ...pods].map(({ pod }) => pod);
    this.#neighbourPods = pods;
    return this.#recomputeServicesOf(changed);
  }

  setBoardEndpoints(endpoints: ReadonlyMap<string, BoardEndpoint>): BoardServiceChange {
    const touched = new Set([...this.#boardEndpoints.keys(), ...endpoints.keys()]);
    this.#boardEndpoints = endpoints;
    return this.#recomputeServices(touched);
  }

  /** Sets the nodes that this board cannot reach, even if they are Ready in the API. Returns the changed Services. */
  setUnreachable(nodes: ReadonlySet<string>): BoardServiceChange {
    const changed = new Set(
      [...nodes, ...this.#unreachable].filter((node) => nodes.has(node) !== this.#unreachable.has(node)),
    );
    this.#unreachable = nodes;
    if (changed.size === 0) return { upserts: [], removes: [] };
    const touched = new Set<string>();
    for (const slice of this.#slices.values()) {
      const service = serviceKeyOf(slice);
      if (service !== undefined && slice.endpoints.some(({ nodeName }) => changed.has(nodeName ?? "")))
        touched.add(service);
    }
    return this.#recomputeServices(touched);
  }

  /**
   * The state of one of the board's own pods in its Services: `offered` if other boards send new connections to it,
   * `leaving` if they have been told that it ends, undefined if it is no endpoint.
   */
  podStateInServices(podUid: string): "offered" | "leaving" | undefined {
    const pod = this.#ownPods.find(({ metadata }) => metadata.uid === podUid);
    const address = pod === undefined ? undefined : endpointAddress(pod);
    if (pod === undefined || address === undefined) return undefined;
    let standing: "leaving" | undefined;
    for (const [key, service] of this.#services) {
      if (!isSelectedBy(service, pod)) continue;
      // The voter may send no endpoints of a Service that each board serves alone, but it has clients on this board.
      if (service.spec.internalTrafficPolicy === "Local" && endpointState(service.spec, pod).serving)
        standing = "leaving";
      for (const endpoint of this.#fleetEndpointsOf(key)) {
        if (endpoint.address !== address || !endpoint.serving) continue;
        if (!endpoint.terminating) return "offered";
        standing = "leaving";
      }
    }
    return standing;
  }

  #forgetSlice(key: string, touched: Set<string>): void {
    const known = this.#slices.get(key);
    const service = known === undefined ? undefined : serviceKeyOf(known);
    if (service === undefined) return;
    this.#slices.delete(key);
    const keys = this.#slicesOf.get(service);
    keys?.delete(key);
    if (keys?.size === 0) this.#slicesOf.delete(service);
    touched.add(service);
  }

  #recomputeServicesOf(pods: readonly Pod[]): BoardServiceChange {
    const touched = new Set<string>();
    for (const [key, service] of this.#services) if (pods.some((pod) => isSelectedBy(service, pod))) touched.add(key);
    return this.#recomputeServices(touched);
  }

  #recomputeServices(keys: ReadonlySet<string>): BoardServiceChange {
    const upserts: BoardService[] = [];
    const removes: string[] = [];
    for (const key of keys) {
      const service = this.#services.get(key);
      const shown = this.#shown.get(key);
      if (service === undefined) {
        if (this.#shown.delete(key)) removes.push(key);
        continue;
      }
      const next = toBoardService(service, this.#endpointsOf(key, service));
      if (shown !== undefined && sameJson(shown, next)) continue;
      this.#shown.set(key, next);
      upserts.push(next);
    }
    return { upserts, removes };
  }

  #endpointsOf(key: string, service: Service): readonly BoardServiceEndpoint[] {
    const onBoard = this.#boardEndpoints.get(key);
    if (onBoard !== undefined) return [toServiceEndpoint(onBoard, service, this.#node)];
    const hasOwnEndpoints = Object.keys(service.spec.selector ?? {}).length > 0;
    const known = this.#overlayNeighbourPods(service, this.#fleetEndpointsOf(key));
    const fromFleet = known.filter(({ isLocal }) => !(isLocal && hasOwnEndpoints));
    const own = this.#ownPods.flatMap((pod) => this.#buildEndpoint(service, pod, this.#node) ?? []);
    const reachable = fromFleet.filter(({ node }) => node === undefined || !this.#unreachable.has(node));
    // If all endpoints seem unreachable, the board itself may be the one that is cut off.
    const usable = [...own, ...reachable];
    const all = usable.some(({ ready }) => ready) ? usable : [...own, ...fromFleet];
    return all.sort((a, b) => (a.address < b.address ? -1 : a.address > b.address ? 1 : 0));
  }

  #fleetEndpointsOf(key: string): readonly BoardServiceEndpoint[] {
    return Array.from(this.#slicesOf.get(key) ?? [], (name) => this.#slices.get(name)).flatMap((slice) =>
      slice === undefined ? [] : endpointsOfSlice(slice, this.#node),
    );
  }

  #overlayNeighbourPods(service: Service, ofFleet: readonly BoardServiceEndpoint[]): readonly BoardServiceEndpoint[] {
    let endpoints = ofFleet;
    for (const { pod, replaces } of this.#neighbourPods) {
      if (!isSelectedBy(service, pod)) continue;
      const present = this.#buildEndpoint(service, pod, pod.spec.nodeName);
      endpoints = endpoints.filter(({ node, address }) => node !== replaces.node || address !== replaces.address);
      // Only the fleet has the news that the pod is being deleted.
      if (present === undefined || endpoints.some((one) => one.address === present.address && one.terminating))
        continue;
      endpoints = [...endpoints.filter(({ address }) => address !== present.address), present];
    }
    return endpoints;
  }

  #buildEndpoint(service: Service, pod: Pod, node: string | undefined): BoardServiceEndpoint | undefined {
    const address = endpointAddress(pod);
    if (address === undefined || !isSelectedBy(service, pod)) return undefined;
    return {
      address,
      node,
      isLocal: node === this.#node,
      hostname: endpointHostname(service.metadata.name, pod),
      ...endpointState(service.spec, pod),
      ports: endpointPorts(service.metadata.name, service.spec.ports ?? [], pod),
    };
  }
}

function toServiceEndpoint({ address, port }: BoardEndpoint, { spec }: Service, node: string): BoardServiceEndpoint {
  const ports = (spec.ports ?? []).map(({ name = "", protocol }) => ({ name, protocol, port }));
  return { address, node, isLocal: true, hostname: undefined, ready: true, serving: true, terminating: false, ports };
}

function isSelectedBy({ metadata, spec }: Service, pod: Pod): boolean {
  return pod.metadata.namespace === metadata.namespace && selectsPod(spec, pod);
}

function endpointsOfSlice({ endpoints, ports, addressType }: EndpointSlice, self: string): BoardServiceEndpoint[] {
  if (addressType !== "IPv4") return [];
  const numbered = ports.flatMap(({ name, protocol, port }) => (port === undefined ? [] : [{ name, protocol, port }]));
  return endpoints.flatMap(({ addresses, conditions, hostname, nodeName }) =>
    addresses.slice(0, 1).map((address) => ({
      address,
      node: nodeName,
      isLocal: nodeName === self,
      hostname,
      // As in Kubernetes, a missing condition means that the endpoint is ready.
      ready: conditions.ready ?? true,
      serving: conditions.serving ?? conditions.ready ?? true,
      terminating: conditions.terminating ?? false,
      ports: numbered,
    })),
  );
}

function toBoardService(service: Service, endpoints: readonly BoardServiceEndpoint[]): BoardService {
  const { metadata, spec, status } = service;
  const lanAddress = lanAddressOf(service) ?? findFixedLanAddress(service);
  const fixedAddresses = listFixedAddresses(service);
  const allPorts = readAllPorts(metadata.annotations);
  const takenPorts = (status.loadBalancer.ingress ?? []).flatMap(({ ip, ports = [] }) =>
    ports.filter(({ error }) => error === portTakenError).map(({ port, protocol }) => `${ip}:${port}/${protocol}`),
  );
  return {
    namespace: metadata.namespace ?? "",
    name: metadata.name,
    ...(metadata.uid !== undefined && { uid: metadata.uid }),
    type: spec.type,
    clusterIP: spec.clusterIP === "None" || spec.clusterIP === "" ? undefined : spec.clusterIP,
    externalIPs: spec.externalIPs ?? [],
    loadBalancerIPs: (status.loadBalancer.ingress ?? []).flatMap(({ ip }) => ip ?? []),
    ...(takenPorts.length > 0 && { takenPorts }),
    ...(lanAddress !== undefined && { lan: { address: lanAddress, serviceUid: metadata.uid ?? "" } }),
    ...(fixedAddresses.length > 0 && { fixedAddresses }),
    externalName: spec.type === "ExternalName" ? spec.externalName : undefined,
    ports: (spec.ports ?? []).map(({ name, protocol, port, nodePort }) => ({
      name: name ?? "",
      protocol,
      port,
      nodePort: nodePort === 0 ? undefined : nodePort,
    })),
    affinitySeconds: spec.sessionAffinityConfig?.clientIP?.timeoutSeconds,
    internalLocal: spec.internalTrafficPolicy === "Local",
    externalLocal: spec.externalTrafficPolicy === "Local",
    healthCheckNodePort: spec.healthCheckNodePort === 0 ? undefined : spec.healthCheckNodePort,
    sourceRanges: spec.loadBalancerSourceRanges ?? [],
    ...(allPorts !== undefined && { allPorts }),
    ...(hasComposePorts(service) && { isAtAllAddresses: true }),
    ...(isComposeName(service) && { isComposeName: true }),
    ...(metadata.annotations !== undefined && { annotations: metadata.annotations }),
    endpoints,
  };
}

function keyOf({ metadata }: Service | EndpointSlice): string {
  return `${metadata.namespace ?? ""}/${metadata.name}`;
}

function serviceKeyOf({ metadata }: EndpointSlice): string | undefined {
  const name = metadata.labels?.[serviceNameLabel];
  return name === undefined ? undefined : `${metadata.namespace ?? ""}/${name}`;
}
