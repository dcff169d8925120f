/** Matches requests against admission policies, and prepares the variables of their expressions. */
import type { AdmissionRule } from "#api/kinds/admissionregistration/admission-rule.ts";
import type { MatchResources } from "#api/kinds/admissionregistration/match-resources.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import type { Budget } from "#api-machinery/cel/metered.ts";
import type { NamedExpression, RequestExpressions } from "#api-machinery/cel/request-expressions.ts";
import type { Logger } from "#lib/logger.ts";
import type { Authorizer } from "../../authorization/authorizer.ts";
import type { ServedKinds } from "../../custom-kinds/served-kinds.ts";
import { objectKey } from "../../storage/object-key.ts";
import type { ObjectStore } from "../../storage/object-store.ts";
import { buildReviewRequest } from "../webhooks/ask-webhook.ts";
import { ruleMatches } from "../webhooks/match-rule.ts";
import type { ConvertObject } from "../webhooks/reviewed-form.ts";
import type { ReviewedRequest } from "../webhooks/reviewed-request.ts";
import { createCelAuthorizer } from "../webhooks/rights-of.ts";
import { isSelected } from "../webhooks/select-webhooks.ts";

export interface PolicyServices {
  readonly objects: ObjectStore;
  readonly kinds: ServedKinds;
  readonly authorizer: Authorizer;
  readonly convert: ConvertObject;
  readonly log: Logger;
}

/** Whether the request matches the rules and selectors; `version` is the API version that the policy uses. */
export async function matchesRequest(
  objects: ObjectStore,
  match: MatchResources | undefined,
  request: ReviewedRequest,
  version: AnyResource,
): Promise<boolean> {
  if (match === undefined) return true;
  const { resourceRules = [], excludeResourceRules = [] } = match;
  const fits = (rule: AdmissionRule & { readonly resourceNames?: readonly string[] | undefined }) => {
    const { resourceNames = [] } = rule;
    if (resourceNames.length > 0 && !resourceNames.includes(request.name)) return false;
    const { operation, subresource = "" } = request;
    return [version, request.resource].some((resource) => ruleMatches(rule, { operation, resource, subresource }));
  };
  if (excludeResourceRules.some(fits)) return false;
  if (resourceRules.length > 0 && !resourceRules.some(fits)) return false;
  return isSelected(objects, match, request);
}

interface PolicyView {
  readonly resource: AnyResource;
  readonly spec: { readonly variables?: readonly NamedExpression[] | undefined };
}

/** Returns a function that creates the policy's evaluator for one parameter object, with an optional cost budget. */
export async function policyExpressions(
  { objects, authorizer }: PolicyServices,
  { resource, spec }: PolicyView,
  request: ReviewedRequest,
): Promise<(param: ApiObject | null, budget?: Budget) => RequestExpressions> {
  const { RequestExpressions, policyVariables } = await import("#api-machinery/cel/request-expressions.ts");
  const { object, oldObject, ...facts } = await buildReviewRequest(request, resource, request.formOf(resource));
  const isOfNamespaces = request.resource.plural === "namespaces" && request.resource.group === "";
  const namespaceObject =
    request.namespace === undefined || isOfNamespaces
      ? undefined
      : (await objects.get(objectKey(namespaceResource, { name: request.namespace })))?.object;
  const rights = createCelAuthorizer(authorizer, request.identity);
  return (params, budget) => {
    const values = { object, oldObject, request: facts, namespaceObject, params };
    return new RequestExpressions(policyVariables, values, rights, spec.variables, budget);
  };
}
