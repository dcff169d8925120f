/**
 * Plans the Service that gives the Ingresses of a class their own address on the LAN. It routes to the boards' proxies,
 * so the address is announced and fails over like that of any other Service. Pure.
 */
import type { EndpointSlice } from "#api/kinds/discovery/endpoint-slice.ts";
import type { IngressClass } from "#api/kinds/networking/ingress-class.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Service } from "#api/kinds/service.ts";
import { ingressPortsAnnotation } from "#api/services/ingress-ports.ts";
import { dns1035Label } from "#api/validation/names.ts";
import { packSlices, type SliceContent } from "#controllers/endpoint-slice/pack.ts";
import { planSliceChanges, type SliceChanges } from "#controllers/endpoint-slice/slice-changes.ts";
import { ingressServiceKey } from "../../contract/ingress-class.ts";

export const managedByThis = "ingress-address-controller.bramble.io";
const namespace = "kube-system";
/** On the Service: the class of its Ingresses. */
const classLabel = "bramble.io/ingress-class";
/** On a LoadBalancer Service, or on an IngressClass for all its sites: the requested address of the LAN. */
const requestAnnotation = "bramble.io/load-balancer-ip";
const endpointsMax = 1000;

export interface IngressAddressInputs {
  /** The IngressClass; undefined if it is deleted, belongs to another controller, or has no Ingress. */
  readonly ingressClass: IngressClass | undefined;
  /** Whether the fleet has addresses for Services. */
  readonly hasRange: boolean;
  /** The boards whose proxies serve the class. */
  readonly boards: readonly Node[];
  /** The existing Service for this IngressClass, if any. */
  readonly service: Service | undefined;
  /** The EndpointSlices that this controller has created for the Service. */
  readonly slices: readonly EndpointSlice[];
}

export interface IngressAddressPlan {
  readonly create?: Service;
  readonly update?: Service;
  readonly remove?: Service;
  readonly slices: SliceChanges;
}

/** The IngressClass that this Service was created for, if any. */
export function classOfService({ metadata }: Service): string | undefined {
  const name = metadata.labels?.[classLabel];
  return name !== undefined && ingressServiceKey(name) === `${metadata.namespace}/${metadata.name}` ? name : undefined;
}

export function isIngressService(service: Service): boolean {
  return classOfService(service) !== undefined;
}

export function planIngressAddress(world: IngressAddressInputs): IngressAddressPlan {
  const { ingressClass, hasRange, boards, service, slices } = world;
  const none: SliceChanges = { create: [], update: [], remove: [] };
  if (service !== undefined && !isIngressService(service)) return { slices: none };
  if (ingressClass === undefined || !hasRange)
    return service === undefined || service.metadata.deletionTimestamp !== undefined
      ? { slices: none }
      : { remove: service, slices: none };
  const { name, annotations } = ingressClass.metadata;
  const asked = annotations?.[requestAnnotation];
  if (service === undefined)
    return dns1035Label(`ingress-${name}`) === undefined
      ? { create: newIngressService(name, asked), slices: none }
      : { slices: none };
  const owner = { owner: service, managedBy: managedByThis, labels: {} };
  return {
    ...(service.metadata.annotations?.[requestAnnotation] !== asked && {
      update: withRequestedAddress(service, asked),
    }),
    slices: planSliceChanges(owner, packSlices(groupEndpointsByPorts(boards), slices, endpointsMax), slices),
  };
}

function newIngressService(className: string, asked: string | undefined): Service {
  const [, name = ""] = ingressServiceKey(className).split("/");
  const service: Service = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name, namespace, labels: { [classLabel]: className } },
    spec: {
      type: "LoadBalancer",
      allocateLoadBalancerNodePorts: false,
      // With `Local`, only boards with a proxy answer for the address, and the proxy sees the client's address.
      externalTrafficPolicy: "Local",
      internalTrafficPolicy: "Cluster",
      sessionAffinity: "None",
      ports: [
        { name: "http", port: 80, protocol: "TCP", targetPort: 80 },
        { name: "https", port: 443, protocol: "TCP", targetPort: 443 },
      ],
    },
    status: { loadBalancer: {} },
  };
  return asked === undefined ? service : withRequestedAddress(service, asked);
}

function withRequestedAddress(service: Service, asked: string | undefined): Service {
  const { [requestAnnotation]: _, ...others } = service.metadata.annotations ?? {};
  const annotations = { ...others, ...(asked !== undefined && { [requestAnnotation]: asked }) };
  return { ...service, metadata: { ...service.metadata, annotations } };
}

/** A board may serve Ingresses on ports other than 80 and 443, so each pair of ports gets its own group. */
function groupEndpointsByPorts(boards: readonly Node[]): readonly SliceContent[] {
  const byPorts = Map.groupBy(boards, ({ metadata }) => metadata.annotations?.[ingressPortsAnnotation] ?? "");
  return Array.from(byPorts, ([text, nodes]) => ({
    addressType: "IPv4" as const,
    ports: parseProxyPorts(text),
    endpoints: nodes.flatMap(({ metadata, status }) =>
      (status.addresses ?? [])
        .filter(({ type }) => type === "InternalIP")
        .slice(0, 1)
        .map(({ address }) => ({ addresses: [address], conditions: { ready: true }, nodeName: metadata.name })),
    ),
  })).filter(({ ports, endpoints }) => ports.length > 0 && endpoints.length > 0);
}

/** Parses `80,443`. A single port's protocol is inferred from its number. */
function parseProxyPorts(text: string): SliceContent["ports"] {
  const numbers = text.split(",").map(Number).filter(Boolean);
  const [http, https] = numbers.length === 1 && numbers[0] === 443 ? [undefined, 443] : numbers;
  return [
    ...(http === undefined ? [] : [{ name: "http", port: http, protocol: "TCP" as const }]),
    ...(https === undefined ? [] : [{ name: "https", port: https, protocol: "TCP" as const }]),
  ];
}
