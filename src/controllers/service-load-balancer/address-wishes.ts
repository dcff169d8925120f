/** Reads the address that a LoadBalancer Service requests, and the Services that may share it. */

import type { Service } from "#api/kinds/service.ts";
import { kubeVipAnnotation, requestAnnotations, sharingAnnotations } from "#api/services/balancer-annotations.ts";
import { servicePortKeys } from "#api/services/service-port-keys.ts";
import { sameJson } from "#lib/same-json.ts";

/** Returns the IP address that the Service requests. From a list of addresses, takes the first IPv4 one. */
export function requestedAddress({ metadata, spec }: Service): string | undefined {
  const text =
    requestAnnotations.map((name) => metadata.annotations?.[name]).find((each) => each) ?? spec.loadBalancerIP;
  const addresses: readonly string[] = text?.match(/[^\s,]+/g) ?? [];
  const asked = addresses.find((address) => !address.includes(":")) ?? addresses[0];
  // In kube-vip, `0.0.0.0` requests any address.
  return asked === "0.0.0.0" ? undefined : asked;
}

export function sharingKey({ metadata: { annotations = {} } }: Service): string | undefined {
  const key = sharingAnnotations.map((name) => annotations[name]?.trim()).find((each) => each);
  // Use kube-vip's address as the sharing key, because kube-vip lets all Services that request it share it.
  return key ?? annotations[kubeVipAnnotation];
}

/** Returns why the Service cannot share the address of `holder`; undefined if it can. */
export function sharingConflict(service: Service, holder: Service): string | undefined {
  const has = `the Service ${holder.metadata.namespace}/${holder.metadata.name} has it`;
  const key = sharingKey(service);
  if (key === undefined || key !== sharingKey(holder))
    return `${has} (to share it, give both the same annotation ${sharingAnnotations[0]})`;
  const port = servicePortKeys(service).find((each) => servicePortKeys(holder).includes(each));
  if (port !== undefined) return `${has} with port ${port}`;
  return sameJson(localTrafficKey(service), localTrafficKey(holder))
    ? undefined
    : `${has}, and with externalTrafficPolicy Local both must have that policy and the same pods`;
}

/**
 * Returns a key that must be equal for Services to share an IP. With `Local`, the board with the IP must run their
 * pods.
 */
function localTrafficKey({ metadata, spec }: Service): unknown {
  return spec.externalTrafficPolicy === "Local" ? [metadata.namespace, spec.selector ?? metadata.name] : null;
}

export function compareByAge({ metadata: one }: Service, { metadata: other }: Service): number {
  const key = ({ creationTimestamp, namespace, name }: Service["metadata"]) =>
    `${creationTimestamp ?? ""} ${namespace} ${name}`;
  return key(one) < key(other) ? -1 : 1;
}
