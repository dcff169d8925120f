/**
 * Reduces Services and EndpointSlices to the fields from which boards derive rules and names. The versions of the
 * reduced objects depend only on these fields.
 */

import type { EndpointSlice } from "#api/kinds/discovery/endpoint-slice.ts";
import type { Service } from "#api/kinds/service.ts";
import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { readAllPorts } from "#api/services/all-ports.ts";
import { hasComposePorts, isComposeName } from "#api/services/compose-name.ts";
import { fixedAddressesAnnotation, listFixedAddresses } from "#api/services/fixed-addresses.ts";
import { lanAddressOf } from "#api/services/lan-address.ts";
import { contentVersion } from "#lib/content-version.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { sortEndpoints } from "#protocol/endpoint-patch.ts";
import type { SliceHooks } from "../slice-hooks.ts";

export type IsKept = (key: string, value: string) => boolean;

export const serviceNameLabel = "kubernetes.io/service-name";

export function serviceForBoards(service: Service, hooks: readonly SliceHooks[]): SliceObject {
  const { metadata, spec, status } = service;
  const {
    clusterIPs: _,
    ipFamilies: __,
    ipFamilyPolicy: ___,
    allocateLoadBalancerNodePorts: ____,
    loadBalancerIP: _____,
    ...needed
  } = spec;
  const { loadBalancer, conditions } = status;
  const hasLanAddress = lanAddressOf(service) !== undefined;
  const content = {
    spec: { ...needed, ports: spec.ports?.map(({ appProtocol: _, ...port }) => port) },
    ...(loadBalancer.ingress !== undefined && { status: { loadBalancer, ...(hasLanAddress && { conditions }) } }),
  };
  const keys = hooks.flatMap((each) => each.serviceAnnotations?.(service) ?? []);
  const annotations = annotationsOf(metadata, (key) => key === fixedAddressesAnnotation || keys.includes(key));
  const kept = {
    ...(mayGetEvents(service) && { uid: metadata.uid }),
    ...((isComposeName(service) || hasComposePorts(service)) && { labels: { [composeProjectLabel]: "" } }),
    ...(Object.keys(annotations).length > 0 && { annotations }),
  };
  return buildReducedObject("v1", "Service", metadata, kept, content);
}

/** Whether boards may record events on the Service: about its addresses, or features that their kernel refuses. */
function mayGetEvents(service: Service): boolean {
  if (listFixedAddresses(service).length > 0) return true;
  const { type, sessionAffinity, externalIPs = [], ports = [] } = service.spec;
  const isExposed = type === "NodePort" || type === "LoadBalancer" || externalIPs.length > 0;
  return isExposed || sessionAffinity === "ClientIP" || ports.some(({ protocol }) => protocol === "SCTP");
}

/**
 * Whether each board leads this Service to its own pods only, and needs to know of no others. Some annotations, and
 * Compose's label, give its endpoints addresses or names that all boards answer for.
 */
export function isServedLocally(service: Service, hooks: readonly SliceHooks[]): boolean {
  const { type, clusterIP, internalTrafficPolicy, externalIPs = [], selector = {} } = service.spec;
  if (internalTrafficPolicy !== "Local" || type !== "ClusterIP" || clusterIP === "None") return false;
  if (externalIPs.length > 0 || Object.keys(selector).length === 0) return false;
  const { labels, annotations } = serviceForBoards(service, hooks).metadata;
  // The names of an address for every port lead to that address, and not to its endpoints.
  const hasOwnNames = annotations !== undefined && readAllPorts(service.metadata.annotations) === undefined;
  return labels === undefined && !hasOwnNames && !hooks.some((each) => each.usesEndpointsOf?.(service));
}

/** Reduces an EndpointSlice to the fields that boards need. Undefined if it belongs to no Service. */
export function endpointSliceForBoards(slice: EndpointSlice): SliceObject | undefined {
  const service = slice.metadata.labels?.[serviceNameLabel];
  if (service === undefined) return undefined;
  return buildReducedObject(
    "discovery.k8s.io/v1",
    "EndpointSlice",
    slice.metadata,
    { labels: { [serviceNameLabel]: service } },
    {
      addressType: slice.addressType,
      endpoints: sortEndpoints(slice.endpoints).map(({ addresses, conditions, hostname, nodeName }) => ({
        addresses,
        conditions,
        hostname,
        nodeName,
      })),
      ports: slice.ports.map(({ name, protocol, port }) => ({ name, protocol, port })),
    },
  );
}

export function annotationsOf({ annotations = {} }: ObjectMeta, isKept: IsKept): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(annotations).filter(([key, value]) => isKept(key, value)));
}

export function buildReducedObject(
  apiVersion: string,
  kind: string,
  { name, namespace }: ObjectMeta,
  metadata: Readonly<Record<string, unknown>>,
  content: Readonly<Record<string, unknown>>,
): SliceObject {
  const resourceVersion = contentVersion([metadata, content]);
  return { apiVersion, kind, metadata: { name, namespace, ...metadata, resourceVersion }, ...content };
}
