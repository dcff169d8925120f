/** How a namespace allows the Ingresses of other namespaces to use its hosts and Services. */
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { IngressProblem } from "./ingress-routes.ts";

/** On an Ingress or Service: the namespaces whose Ingresses may use its hosts or reach it, as `blog,team`, or `*`. */
export const sharedWithAnnotation = "bramble.io/shared-with";

/** An Ingress's use of a host or Service that its namespace does not own, and that is not shared with it. */
export interface ForeignUse extends IngressProblem {
  /** Identifies the host or Service that is used, so that a new use can be distinguished from an existing one. */
  readonly target: string;
  /** The Ingress that owns the host. */
  readonly hostOwner?: Ingress;
  /** The use is still allowed for users who may create Ingresses in this namespace. Empty means all namespaces. */
  readonly trustedIn?: string;
}

export function isSharedWith(object: ApiObject | undefined, namespace: string): boolean {
  const names = object?.metadata.annotations?.[sharedWithAnnotation]?.toLowerCase().split(/[\s,]+/) ?? [];
  return names.includes(namespace) || names.includes("*");
}
