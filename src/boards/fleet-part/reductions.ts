/**
 * Reduces Services, EndpointSlices and Ingresses to the fields from which boards derive rules, names and routes. Their versions depend
 * only on these fields.
 */

import type { EndpointSlice } from "../../api/kinds/discovery/endpoint-slice.ts";
import type { Ingress } from "../../api/kinds/networking/ingress.ts";
import type { IngressClass } from "../../api/kinds/networking/ingress-class.ts";
import type { Service } from "../../api/kinds/service.ts";
import type { ObjectMeta } from "../../api/meta/object-meta.ts";
import { lanAddressOf } from "../../api/services/lan-address.ts";
import { aliasesAnnotation } from "../../capabilities/compose/contract/annotations.ts";
import { guardsOfService } from "../../capabilities/ingress/contract/foreign-guards.ts";
import { olderClassAnnotation } from "../../capabilities/ingress/contract/ingress-class.ts";
import { affectsSettings } from "../../capabilities/ingress/contract/ingress-settings.ts";
import { contentVersion } from "../../lib/content-version.ts";
import type { SliceObject } from "../../protocol/board-link.ts";

type IsKept = (key: string, value: string) => boolean;

const serviceNameLabel = "kubernetes.io/service-name";

export function serviceForBoards(service: Service): SliceObject {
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
  const guards = guardsOfService(metadata.annotations);
  const annotations = annotationsOf(metadata, (key) => key === aliasesAnnotation || guards.includes(key));
  const kept = {
    ...(mayGetEvents(service) && { uid: metadata.uid }),
    ...(Object.keys(annotations).length > 0 && { annotations }),
  };
  return reduced("v1", "Service", metadata, kept, content);
}

/** Boards record events about a Service's address on the LAN, and about features that their kernel refuses. */
function mayGetEvents({ spec: { type, sessionAffinity, externalIPs = [], ports = [] } }: Service): boolean {
  const isExposed = type === "NodePort" || type === "LoadBalancer" || externalIPs.length > 0;
  return isExposed || sessionAffinity === "ClientIP" || ports.some(({ protocol }) => protocol === "SCTP");
}

/** Undefined if the slice belongs to no Service. */
export function endpointSliceForBoards(slice: EndpointSlice): SliceObject | undefined {
  const service = slice.metadata.labels?.[serviceNameLabel];
  if (service === undefined) return undefined;
  return reduced(
    "discovery.k8s.io/v1",
    "EndpointSlice",
    slice.metadata,
    { labels: { [serviceNameLabel]: service } },
    {
      addressType: slice.addressType,
      endpoints: slice.endpoints.map(({ addresses, conditions, hostname, nodeName }) => ({
        addresses,
        conditions,
        hostname,
        nodeName,
      })),
      ports: slice.ports.map(({ name, protocol, port }) => ({ name, protocol, port })),
    },
  );
}

/** The annotations that say which class an Ingress has, and how requests are treated. */
const isIngressAnnotation: IsKept = (key, value) => key === olderClassAnnotation || affectsSettings(key, value);
/** Likewise for an IngressClass: whether it is the default, which boards serve it, and how. */
const classAnnotations =
  /^(ingressclass\.kubernetes\.io\/is-default-class|bramble\.io\/(boards|acme-thumbprint|also-serves|ipv6|trusted-proxies))$/;

export function ingressForBoards({ metadata, spec }: Ingress): SliceObject {
  return reduced("networking.k8s.io/v1", "Ingress", metadata, agedMetadata(metadata, isIngressAnnotation), { spec });
}

export function ingressClassForBoards({ metadata, spec }: IngressClass): SliceObject {
  const { controller } = spec;
  const kept = agedMetadata(metadata, (key) => classAnnotations.test(key));
  return reduced("networking.k8s.io/v1", "IngressClass", metadata, kept, { spec: { controller } });
}

/** With the age, which decides between two that want the same. */
function agedMetadata(metadata: ObjectMeta, isKept: IsKept) {
  const { uid, creationTimestamp } = metadata;
  return { uid, creationTimestamp, annotations: annotationsOf(metadata, isKept) };
}

function annotationsOf({ annotations = {} }: ObjectMeta, isKept: IsKept): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(annotations).filter(([key, value]) => isKept(key, value)));
}

function reduced(
  apiVersion: string,
  kind: string,
  { name, namespace }: ObjectMeta,
  metadata: Readonly<Record<string, unknown>>,
  content: Readonly<Record<string, unknown>>,
): SliceObject {
  const resourceVersion = contentVersion([metadata, content]);
  return { apiVersion, kind, metadata: { name, namespace, ...metadata, resourceVersion }, ...content };
}
