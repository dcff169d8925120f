/**
 * Admission does not check an Ingress whose class the boards do not serve. So a change of the classes must not begin
 * to serve one that its author could not have got served.
 */

import { ApiError } from "#api/api-error.ts";
import { isIngressClass } from "#api/kinds/kind-guards.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import type { Node } from "#api/kinds/node.ts";
import { roleBindingResource } from "#api/kinds/rbac/role-binding.ts";
import { mayHaveLimitedUsers } from "#api/rules/pod-security/namespace-policies.ts";
import type { AdmissionContext, Submitted, ValidatingStep } from "#apiserver/admission/admission.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { isHostOfBoard } from "../contract/board-hosts.ts";
import { ingressHosts } from "../contract/host-owners.ts";
import { findIngressClass, isOwnClass } from "../contract/ingress-class.ts";
import { ingressKey } from "../contract/ingress-routes.ts";
import { readNodes } from "./guard-names.ts";
import { findUsesAsNewest, readSites } from "./refuse-foreign-uses.ts";

export const guardClassChanges: ValidatingStep = (context, request) =>
  request.resource.kind === ingressClassResource.kind ? refuseUncheckedIngresses(context, request) : undefined;

async function refuseUncheckedIngresses(context: AdmissionContext, request: Submitted): Promise<undefined> {
  const { ingresses, unserved, classes, services } = await readSites(context);
  const submitted = request.operation === "DELETE" || request.object === undefined ? [] : [request.object];
  const next = [
    ...classes.filter(({ metadata }) => metadata.name !== request.name),
    ...submitted.filter(isIngressClass),
  ];
  const added = unserved.filter((ingress) => isOwnClass(findIngressClass(ingress, next)));
  if (added.length === 0) return undefined;
  const nodes = await readNodes(context);
  for (const ingress of added) {
    if (!(await mayHaveLimitedAuthor(context, ingress))) continue;
    const others = [...ingresses, ...added.filter((each) => each !== ingress)];
    const fault = findUsesAsNewest(ingress, others, services, nodes)[0]?.message ?? describeBoardsHost(ingress, nodes);
    if (fault === undefined) continue;
    const why = `the boards would then serve the Ingress ${ingressKey(ingress)}, which needs rights outside its namespace that its author may lack (${fault.split(": ")[0]}): first delete it, or give it a class that the boards serve already`;
    throw ApiError.forbidden(request.resource, request.name, why);
  }
  return undefined;
}

async function mayHaveLimitedAuthor({ fleet }: AdmissionContext, { metadata }: Ingress): Promise<boolean> {
  const namespace = await fleet.get(objectKey(namespaceResource, { name: metadata.namespace ?? "" }));
  const bindings = await readCollection(fleet, roleBindingResource, metadata.namespace);
  return mayHaveLimitedUsers(namespace?.object.metadata.labels, bindings.length > 0);
}

function describeBoardsHost(ingress: Ingress, nodes: readonly Node[]): string | undefined {
  const host = ingressHosts(ingress).find((each) => isHostOfBoard(nodes, each));
  return host && `the host ${host} would get requests that are meant for a board`;
}
