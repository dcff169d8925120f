/** Asks one webhook about one request. */
import { ApiError } from "#api/api-error.ts";
import { chooseReviewVersion } from "#api/kinds/admissionregistration/review-versions.ts";
import { messageOf } from "#lib/errors.ts";
import type { Extensions } from "../../extensions/extensions.ts";
import { callWebhook, WebhookCallError } from "../../extensions/webhook-call.ts";
import { type ReviewAnswer, type ReviewRequest, readAnswer, reviewText } from "./admission-review.ts";
import type { Candidate, ConfiguredWebhook } from "./configured-webhooks.ts";
import type { ReviewedForm } from "./reviewed-form.ts";
import type { ReviewedRequest } from "./reviewed-request.ts";

/** A webhook call got no valid AdmissionReview in response. The webhook's `failurePolicy` then applies. */
export class WebhookFailure extends Error {
  override readonly name = "WebhookFailure";
}

export interface WebhookCalls {
  readonly extensions: Extensions;
  /** Returns a new, unique UUID. */
  readonly newUid: () => string;
}

/** Calls the webhook. Throws `WebhookFailure`, or `ApiError` (400) for a dry run that the webhook does not support. */
export async function askWebhook(
  calls: WebhookCalls,
  { configuration, webhook, resource }: Candidate,
  request: ReviewedRequest,
  form: ReviewedForm,
): Promise<ReviewAnswer> {
  const { sideEffects } = webhook;
  if (request.dryRun && sideEffects !== "None" && sideEffects !== "NoneOnDryRun")
    throw ApiError.badRequest(`admission webhook "${webhook.name}" does not support dry run`);
  const body = JSON.stringify(await buildReviewRequest(request, resource, form));
  const key = `${configuration}/${webhook.name} ${body}`;
  return request.answers.getOrInsertComputed(key, () => sendReview(calls, webhook, body, request.signal));
}

/** Builds the AdmissionRequest that webhooks receive and CEL expressions read. */
export async function buildReviewRequest(
  request: ReviewedRequest,
  to: ReviewedRequest["resource"],
  form: ReviewedForm,
): Promise<ReviewRequest> {
  const { resource: from, subresource, operation, name, namespace, object, oldObject, dryRun, options } = request;
  const shown = (state: typeof object) => (state === undefined ? null : form.show(state));
  return {
    kind: form.kind,
    resource: { group: to.group, version: to.version, resource: to.plural },
    subResource: subresource,
    requestKind: request.formOf(from).kind,
    requestResource: { group: from.group, version: from.version, resource: from.plural },
    requestSubResource: subresource,
    name,
    namespace,
    operation,
    userInfo: request.userInfo,
    object: await shown(object),
    oldObject: await shown(oldObject),
    dryRun,
    options,
  };
}

async function sendReview(
  { extensions, newUid }: WebhookCalls,
  webhook: ConfiguredWebhook["webhook"],
  request: string,
  signal: AbortSignal | undefined,
): Promise<ReviewAnswer> {
  const { name, timeoutSeconds, admissionReviewVersions } = webhook;
  const mutates = webhook.reinvocationPolicy !== undefined;
  const failed = (reason: string, cause?: unknown) =>
    new WebhookFailure(`failed calling webhook "${name}": ${reason}`, { cause });
  const version = chooseReviewVersion(admissionReviewVersions);
  if (version === undefined) {
    const reason = "webhook does not accept known AdmissionReview versions (v1, v1beta1)";
    throw failed(`could not create admission objects: ${reason}`);
  }
  const uid = newUid();
  let text: string;
  try {
    const review = reviewText(version, uid, request);
    const call = { review, timeoutSeconds, tellsTimeout: true, userAgent: "kube-apiserver-admission" };
    text = await callWebhook(extensions, webhook.clientConfig, call, signal);
  } catch (thrown) {
    if (!(thrown instanceof WebhookCallError)) throw thrown;
    throw failed(`failed to call webhook: ${thrown.message}`, thrown);
  }
  try {
    return readAnswer(text, { version, uid, mutates });
  } catch (thrown) {
    throw failed(`received invalid webhook response: ${messageOf(thrown)}`, thrown);
  }
}
