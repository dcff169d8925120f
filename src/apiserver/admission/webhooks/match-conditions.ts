/** Evaluates a webhook's CEL match conditions, which are checked after its rules and selectors. */
import { ApiError } from "#api/api-error.ts";
import { messageOf } from "#lib/errors.ts";
import type { Authorizer } from "../../authorization/authorizer.ts";
import { buildReviewRequest } from "./ask-webhook.ts";
import type { Candidate } from "./configured-webhooks.ts";
import type { ReviewedRequest } from "./reviewed-request.ts";
import { createCelAuthorizer } from "./rights-of.ts";

/**
 * Whether all match conditions are true. If one cannot be evaluated, the failure policy Ignore skips the webhook;
 * otherwise throws `ApiError` (403).
 */
export async function conditionsHold(
  authorizer: Authorizer,
  { webhook, resource }: Candidate,
  request: ReviewedRequest,
): Promise<boolean> {
  const { matchConditions = [], failurePolicy } = webhook;
  if (matchConditions.length === 0) return true;
  const { RequestExpressions, requestVariables } = await import("#api-machinery/cel/request-expressions.ts");
  const { object, oldObject, ...facts } = await buildReviewRequest(request, resource, request.formOf(resource));
  const values = { object, oldObject, request: facts };
  const expressions = new RequestExpressions(
    requestVariables,
    values,
    createCelAuthorizer(authorizer, request.identity),
  );
  const failures: string[] = [];
  for (const { expression } of matchConditions) {
    try {
      if ((await expressions.evaluate(expression, "bool")) !== true) return false;
    } catch (thrown) {
      failures.push(`expression '${expression}' resulted in error: ${messageOf(thrown)}`);
    }
  }
  if (failures.length === 0) return true;
  if (failurePolicy === "Ignore") return false;
  const why = `failed to evaluate the match conditions of webhook "${webhook.name}": ${failures.join(", ")}`;
  throw ApiError.forbidden(request.resource, request.name, why);
}
