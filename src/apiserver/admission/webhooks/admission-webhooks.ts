/**
 * Asks the webhooks of MutatingWebhookConfigurations, which may change an object, and those of
 * ValidatingWebhookConfigurations, which may only refuse a request. Messages are Kubernetes' own, and name the webhook.
 */
import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { applyJsonPatch } from "#api-machinery/patch/json-patch.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Authorizer } from "../../authorization/authorizer.ts";
import type { ServedKinds } from "../../custom-kinds/served-kinds.ts";
import type { Extensions } from "../../extensions/extensions.ts";
import type { ObjectStore } from "../../storage/object-store.ts";
import type { ObjectAdmissionRequest, Submitted, Webhooks } from "../admission.ts";
import { AdmissionPolicies } from "../policies/admission-policies.ts";
import { MutatingPolicies } from "../policies/mutating-policies.ts";
import type { ReviewAnswer } from "./admission-review.ts";
import { askWebhook, WebhookFailure } from "./ask-webhook.ts";
import { type Candidate, configuredWebhooks } from "./configured-webhooks.ts";
import { conditionsHold } from "./match-conditions.ts";
import { Reinvocation } from "./reinvocation.ts";
import type { ConvertObject, ReviewedForm } from "./reviewed-form.ts";
import { type ReviewedRequest, reviewedRequest } from "./reviewed-request.ts";
import { isSelected } from "./select-webhooks.ts";

export interface AdmissionWebhooksOptions {
  readonly objects: ObjectStore;
  readonly kinds: ServedKinds;
  readonly extensions: Extensions;
  readonly authorizer: Authorizer;
  readonly convert: ConvertObject;
  /** Returns a new, unique UUID. */
  readonly newUid: () => string;
  readonly log: Logger;
}

export class AdmissionWebhooks implements Webhooks {
  readonly #options: AdmissionWebhooksOptions;
  readonly #configured: ReturnType<typeof configuredWebhooks>;
  readonly #policies: AdmissionPolicies;
  readonly #mutatingPolicies: MutatingPolicies;

  constructor(options: AdmissionWebhooksOptions) {
    this.#options = options;
    this.#configured = configuredWebhooks(options);
    this.#policies = new AdmissionPolicies(options);
    this.#mutatingPolicies = new MutatingPolicies(options);
  }

  get areNone(): boolean {
    const { mutating, validating } = this.#configured;
    return mutating.isEmpty && validating.isEmpty && this.#policies.isEmpty && this.#mutatingPolicies.isEmpty;
  }

  async mutate(
    request: ObjectAdmissionRequest,
    complete: (object: ApiObject) => Promise<ApiObject>,
  ): Promise<ApiObject> {
    const policies = await this.#mutatingPolicies.findMatching(request);
    const candidates = await this.#configured.mutating.findMatching(request);
    if (policies.length === 0 && candidates.length === 0) return request.object;
    const again = new Reinvocation<unknown>();
    const round = async (object: ApiObject, number: number) => {
      const changed = await this.#mutatingPolicies.apply(policies, { ...request, object }, again, number);
      return this.#runMutatingRound(candidates, { ...request, object: changed }, again, number);
    };
    const once = await round(request.object, 0);
    if (!again.isNeeded) return once;
    const completed = await complete(once);
    if (!sameJson(completed, once)) again.recordChange();
    return round(completed, 1);
  }

  /** Calls mutating, then validating webhooks for a request without an object to change. Throws `ApiError`. */
  async callAllWebhooks(request: Submitted): Promise<void> {
    const candidates = await this.#configured.mutating.findMatching(withEvictionAsCreate(request));
    for (const [index, candidate] of candidates.entries()) {
      const reviewed = reviewedRequest(request, this.#options.convert);
      if (!(await this.#shouldCall(candidate, reviewed))) continue;
      const form = reviewed.formOf(candidate.resource);
      const answer = await this.#callWebhook(candidate, reviewed, form, `mutation.${auditPrefix}`, `0_index_${index}`);
      if (answer?.patch === undefined) continue;
      const why = "attempted to modify the object, which is not supported for this operation";
      throw ApiError.internal(`admission webhook "${candidate.webhook.name}" ${why}`);
    }
    await this.validate(request);
  }

  /** Checks the policies, then calls all validating webhooks in parallel. Throws `ApiError` to refuse the request. */
  async validate(request: Submitted): Promise<void> {
    await this.#policies.validate(withEvictionAsCreate(request));
    const candidates = await this.#configured.validating.findMatching(withEvictionAsCreate(request));
    if (candidates.length === 0) return;
    const reviewed = reviewedRequest(request, this.#options.convert);
    const selected: Candidate[] = [];
    for (const candidate of candidates) if (await this.#shouldCall(candidate, reviewed)) selected.push(candidate);
    const outcomes = await Promise.allSettled(
      selected.map((candidate, index) =>
        this.#callWebhook(
          candidate,
          reviewed,
          reviewed.formOf(candidate.resource),
          `validating.${auditPrefix}`,
          `0_index_${index}`,
        ),
      ),
    );
    for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  }

  /** Calls the mutating webhooks in order, each with the result of the one before. */
  async #runMutatingRound(
    candidates: readonly Candidate[],
    request: ObjectAdmissionRequest,
    again: Reinvocation<unknown>,
    round: number,
  ): Promise<ApiObject> {
    let { object } = request;
    for (const [index, candidate] of candidates.entries()) {
      if (round > 0 && !again.needsReinvocation(candidate)) continue;
      const reviewed = reviewedRequest({ ...request, object }, this.#options.convert);
      if (!(await this.#shouldCall(candidate, reviewed))) continue;
      const { configuration, webhook } = candidate;
      const form = reviewed.formOf(candidate.resource);
      const place = `${round}_index_${index}`;
      const answer = await this.#callWebhook(candidate, reviewed, form, `mutation.${auditPrefix}`, place);
      const changed = request.settle(await applyWebhookPatch(answer, webhook.name, form, object));
      const mutated = !sameJson(changed, object);
      const note = JSON.stringify({ configuration, webhook: webhook.name, mutated });
      request.note(`mutation.${auditPrefix}round_${place}`, note);
      if (mutated) {
        again.recordChange();
        request.onChangedBy?.(webhook.name);
      }
      if (webhook.reinvocationPolicy === "IfNeeded") again.recordCall(candidate);
      object = changed;
    }
    return object;
  }

  async #shouldCall(candidate: Candidate, request: ReviewedRequest): Promise<boolean> {
    const { objects, authorizer } = this.#options;
    return (
      (await isSelected(objects, candidate.webhook, request)) && (await conditionsHold(authorizer, candidate, request))
    );
  }

  /** Calls one webhook. Returns undefined for an ignored failure; throws `ApiError` to refuse the request. */
  async #callWebhook(
    candidate: Candidate,
    request: ReviewedRequest,
    form: ReviewedForm,
    audit: string,
    place: string,
  ): Promise<ReviewAnswer | undefined> {
    const { webhook } = candidate;
    let answer: ReviewAnswer;
    request.stepAside();
    try {
      answer = await askWebhook(this.#options, candidate, request, form);
    } catch (thrown) {
      if (!(thrown instanceof WebhookFailure)) throw thrown;
      if (webhook.failurePolicy !== "Ignore") throw ApiError.internal(thrown.message);
      this.#options.log.warn("a failed webhook was ignored", { webhook: webhook.name, reason: thrown.message });
      request.note(`failed-open.${audit}round_${place}`, webhook.name);
      return undefined;
    }
    for (const [key, value] of Object.entries(answer.auditAnnotations)) request.note(`${webhook.name}/${key}`, value);
    for (const warning of answer.warnings) request.warn(warning);
    if (answer.allowed) return answer;
    throw ApiError.denied(`admission webhook "${webhook.name}" denied the request`, answer.status ?? {});
  }
}

const auditPrefix = "webhook.admission.k8s.io/";

/** Treats an eviction as a CREATE, as webhook rules do. */
function withEvictionAsCreate(request: Submitted): Submitted {
  return request.subresource === "eviction" ? { ...request, operation: "CREATE" } : request;
}

async function applyWebhookPatch(
  answer: ReviewAnswer | undefined,
  name: string,
  form: ReviewedForm,
  object: ApiObject,
): Promise<ApiObject> {
  if (answer?.patch === undefined) return object;
  try {
    const shown = JSON.parse(JSON.stringify(await form.show(object)));
    return await form.adopt(applyJsonPatch(shown, answer.patch), object);
  } catch (thrown) {
    throw ApiError.internal(
      `admission webhook "${name}" returned a patch that breaks the object: ${messageOf(thrown)}`,
    );
  }
}
