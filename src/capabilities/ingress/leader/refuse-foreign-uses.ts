/**
 * Admission steps that stop an Ingress from starting to use a host or Service that another namespace has not shared.
 * Existing uses are allowed, so that an upgrade closes no site; `status/plan.ts` reports them.
 */
import { ApiError } from "#api/api-error.ts";
import { isIngress, isIngressClass, isService } from "#api/kinds/kind-guards.ts";
import { type Ingress, ingressResource } from "#api/kinds/networking/ingress.ts";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import type { Node } from "#api/kinds/node.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import { type AdmissionContext, forKind, type Submitted } from "#apiserver/admission/admission.ts";
import { hasRight } from "#apiserver/admission/has-right.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { objectKey } from "#client/object-cache.ts";
import { withoutYieldedHosts } from "../contract/board-hosts.ts";
import {
  externalNameOf,
  findForeignBackends,
  foreignSignInServices,
  type Services,
} from "../contract/foreign-services.ts";
import { HostOwners, ingressHosts } from "../contract/host-owners.ts";
import { compareOldestFirst, findIngressClass, isOwnClass } from "../contract/ingress-class.ts";
import { computeIngressRoutes, ingressKey } from "../contract/ingress-routes.ts";
import type { ForeignUse } from "../contract/sharing.ts";
import { readNodes, refuseHostsOfBoards, refuseTooManyNames } from "./guard-names.ts";

/** The label that cert-manager sets on the Ingress that answers an ACME challenge. */
const solverLabel = "acme.cert-manager.io/http01-solver";

export const refuseForeignUsesOfIngress = forKind(isIngress, async (context, request, submitted) => {
  if (request.subresource !== undefined) return undefined;
  const { ingresses, services, isServed } = await readSites(context);
  if (!isServed(submitted)) return undefined;
  const others = ingresses.filter((each) => ingressKey(each) !== ingressKey(submitted));
  const { oldObject } = request;
  const stored = oldObject !== undefined && isIngress(oldObject) && isServed(oldObject) ? oldObject : undefined;
  const change = { submitted, before: stored, others };
  const nodes = await readNodes(context);
  refuseTooManyNames(request, change);
  await refuseHostsOfBoards(context, request, nodes, change);
  const findUses = (ingress: Ingress) => findUsesAsNewest(ingress, others, services, nodes);
  const before = stored === undefined ? [] : findUses(stored);
  const renewed = hostsToRenew(submitted, others);
  const after = findUses(submitted).filter(({ target }) => !renewed.has(target));
  await refuseNewUses(context, request, before, after);
  return undefined;
});

/** Treats the Ingress as the newest, because its age gives it no right to a host that it adds now. */
export function findUsesAsNewest(
  ingress: Ingress,
  others: readonly Ingress[],
  services: Services,
  nodes: readonly Node[],
): readonly ForeignUse[] {
  const boards = nodes.map(({ metadata }) => metadata.name);
  const all = [...others.map((each) => withoutYieldedHosts(each, boards)), ingress];
  const owners = new HostOwners(all);
  return [
    ...owners.foreignHosts(ingress),
    ...owners.overlaps(ingress),
    ...findForeignBackends(ingress, services),
    ...foreignSignInServices(ingress, computeIngressRoutes(all).routes, services),
  ];
}

/** Checks Services too, because a new ExternalName can point an unchanged Ingress at another namespace. */
export const refuseForeignUsesOfService = forKind(isService, async (context, request, submitted) => {
  const { oldObject } = request;
  const stored = oldObject !== undefined && isService(oldObject) ? oldObject : undefined;
  const externalName = externalNameOf(submitted);
  if (externalName === undefined || externalName === externalNameOf(stored)) return undefined;
  const { ingresses, services } = await readSites(context);
  const { routes } = computeIngressRoutes(ingresses);
  const findUsesWith = (service: typeof stored) => {
    const changed: Services = (key) => (key === objectKey(submitted) ? service : services(key));
    return ingresses.flatMap((ingress) => [
      ...findForeignBackends(ingress, changed),
      ...foreignSignInServices(ingress, routes, changed),
    ]);
  };
  await refuseNewUses(context, request, findUsesWith(stored), findUsesWith(submitted));
  return undefined;
});

/** The hosts that a cert-manager challenge Ingress may use: those that its namespace serves already. */
function hostsToRenew({ metadata }: Ingress, others: readonly Ingress[]): ReadonlySet<string> {
  if (metadata.labels?.[solverLabel] === undefined) return new Set();
  return new Set(others.filter((each) => each.metadata.namespace === metadata.namespace).flatMap(ingressHosts));
}

async function refuseNewUses(
  context: AdmissionContext,
  request: Submitted,
  before: readonly ForeignUse[],
  after: readonly ForeignUse[],
): Promise<void> {
  const identify = ({ ingress, target }: ForeignUse) => `${ingressKey(ingress)} ${target}`;
  const existing = new Set(before.map(identify));
  for (const { ingress, message, trustedIn } of after.filter((use) => !existing.has(identify(use)))) {
    const right = { verb: "create", group: "networking.k8s.io", resource: "ingresses" };
    if (trustedIn !== undefined && (await hasRight(context, request, { ...right, namespace: trustedIn }))) continue;
    const why = ingress === request.object ? message : `in the Ingress ${ingressKey(ingress)}, ${message}`;
    throw ApiError.forbidden(request.resource, request.name, why);
  }
}

/** Reads the Ingresses that the boards serve, the oldest first; the others; all classes and Services. */
export async function readSites({ fleet }: AdmissionContext) {
  const read = async (resource: AnyResource): Promise<readonly ApiObject[]> =>
    (await readCollection(fleet, resource, undefined)).map(({ object }) => object);
  const classes = (await read(ingressClassResource)).filter(isIngressClass);
  const isServed = (ingress: Ingress) => isOwnClass(findIngressClass(ingress, classes));
  const all = (await read(ingressResource)).filter(isIngress).sort(compareOldestFirst);
  const byKey = new Map((await read(serviceResource)).filter(isService).map((each) => [objectKey(each), each]));
  const services: Services = (key) => byKey.get(key);
  return {
    ingresses: all.filter(isServed),
    unserved: all.filter((each) => !isServed(each)),
    classes,
    services,
    isServed,
  };
}
