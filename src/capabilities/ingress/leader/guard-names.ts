/** Admission steps that keep users' Ingresses from the boards' names, and limit the names that a namespace announces. */
import { ApiError } from "#api/api-error.ts";
import { isIngress, isNode } from "#api/kinds/kind-guards.ts";
import { type Ingress, ingressResource } from "#api/kinds/networking/ingress.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import type { AdmissionContext, AdmissionRequest, MutatingStep } from "#apiserver/admission/admission.ts";
import { hasRight } from "#apiserver/admission/has-right.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { isHostOfBoard, machineOfHost, readYieldingHosts, yieldsAnnotation } from "../contract/board-hosts.ts";
import { ingressHosts } from "../contract/host-owners.ts";
import { listLocalNames, localNamesMax } from "../contract/local-names.ts";
import { isSharedWith } from "../contract/sharing.ts";

/** An Ingress that the boards are to serve. */
export interface IngressChange {
  readonly submitted: Ingress;
  /** The stored one, if they serve that. */
  readonly before: Ingress | undefined;
  /** The other Ingresses that they serve. */
  readonly others: readonly Ingress[];
}

/** A board may join after the Ingress, when its author is unknown. So this records the hosts that must then yield. */
export const recordYieldingHosts: MutatingStep = (context, request) => {
  const { object, subresource } = request;
  return subresource === undefined && isIngress(object) ? withYieldingHosts(context, request, object) : object;
};

async function withYieldingHosts(
  context: AdmissionContext,
  request: AdmissionRequest,
  ingress: Ingress,
): Promise<Ingress> {
  const hosts = [...new Set(ingressHosts(ingress))].filter((host) => (machineOfHost(host) ?? "*") !== "*");
  const { [yieldsAnnotation]: submitted, ...annotations } = ingress.metadata.annotations ?? {};
  if (hosts.length === 0 && submitted === undefined) return ingress;
  let yielding = readYieldingHosts(ingress).filter((host) => hosts.includes(host));
  if (!(await mayNameBoards(context, request))) {
    const stored = (await readCollection(context.fleet, ingressResource, undefined)).map(({ object }) => object);
    const granted = listGrantedHosts(stored.filter(isIngress), request.namespace ?? "");
    yielding = hosts.filter((host) => !granted.has(host));
  }
  if (yielding.length === 0 && submitted === undefined) return ingress;
  if (yielding.length > 0) annotations[yieldsAnnotation] = yielding.join(",");
  return { ...ingress, metadata: { ...ingress.metadata, annotations } };
}

export async function refuseHostsOfBoards(
  context: AdmissionContext,
  request: AdmissionRequest,
  nodes: readonly Node[],
  { submitted, before, others }: IngressChange,
): Promise<void> {
  const granted = listGrantedHosts(others, request.namespace ?? "");
  const kept = new Set(before && ingressHosts(before));
  const host = ingressHosts(submitted).find(
    (each) => !kept.has(each) && !granted.has(each) && isHostOfBoard(nodes, each),
  );
  if (host === undefined || (await mayNameBoards(context, request))) return;
  const why = `the host ${host} would get requests that are meant for a board, so user ${JSON.stringify(request.identity.user)} needs the right to create Ingresses in all namespaces: choose another host, or ask an administrator to add this one`;
  throw ApiError.forbidden(request.resource, request.name, why);
}

/** A namespace that has too many names already can still change its Ingresses. */
export function refuseTooManyNames(request: AdmissionRequest, { submitted, before, others }: IngressChange): void {
  const ofOthers = others.filter(({ metadata }) => metadata.namespace === request.namespace).flatMap(listLocalNames);
  const count = (ingress: Ingress | undefined) =>
    new Set([...ofOthers, ...(ingress ? listLocalNames(ingress) : [])]).size;
  if (count(submitted) <= Math.max(localNamesMax, count(before))) return;
  const why = `a namespace may have ${localNamesMax} hosts in .local, because the boards announce each on the LAN, and ${request.namespace} would have ${count(submitted)}: remove some, or use paths or a domain of your own`;
  throw ApiError.forbidden(request.resource, request.name, why);
}

export async function readNodes({ fleet }: AdmissionContext): Promise<readonly Node[]> {
  return (await readCollection(fleet, nodeResource, undefined)).map(({ object }) => object).filter(isNode);
}

function mayNameBoards(context: AdmissionContext, request: AdmissionRequest): Promise<boolean> {
  return hasRight(context, request, { verb: "create", group: "networking.k8s.io", resource: "ingresses" });
}

/** The hosts that yield to no board, and that the namespace has or shares, such as an administrator's. */
function listGrantedHosts(ingresses: readonly Ingress[], namespace: string): ReadonlySet<string> {
  const open = ingresses.filter((each) => each.metadata.namespace === namespace || isSharedWith(each, namespace));
  return new Set(open.flatMap((each) => [...new Set(ingressHosts(each)).difference(new Set(readYieldingHosts(each)))]));
}
