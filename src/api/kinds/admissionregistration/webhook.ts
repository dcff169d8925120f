/** The fields that mutating and validating webhooks share, with their validation. */
import { z } from "zod";
import { labelSelectorSchema } from "../../meta/label-selector.ts";
import { int32Value, requiredText } from "../../meta/schema.ts";
import { type Cause, duplicate, invalid, notSupported, required } from "../../validation/cause.ts";
import { validateLabelSelector } from "../../validation/label-selector.ts";
import { dnsSubdomain } from "../../validation/names.ts";
import { type AdmissionRule, admissionRuleSchema, validateAdmissionRule } from "./admission-rule.ts";
import { type MatchCondition, matchConditionsSchema, validateMatchConditions } from "./match-condition.ts";
import { unknownVersionsError, validateKnownVersions, validateReviewVersions } from "./review-versions.ts";
import {
  validateWebhookClientConfig,
  type WebhookClientConfig,
  webhookClientConfigSchema,
} from "./webhook-client-config.ts";

/** The `sideEffects` values that `v1` allows. Stored objects may keep the other values of `v1beta1`. */
const harmlessSideEffects = ["None", "NoneOnDryRun"] as const;
const timeoutSecondsMax = 30;

export const webhookFields = {
  name: z.string().default(""),
  clientConfig: webhookClientConfigSchema.prefault({}),
  rules: z.array(admissionRuleSchema).optional(),
  failurePolicy: z.enum(["Fail", "Ignore"]).default("Fail"),
  matchPolicy: z.enum(["Equivalent", "Exact"]).default("Equivalent"),
  namespaceSelector: labelSelectorSchema.default({}),
  objectSelector: labelSelectorSchema.default({}),
  sideEffects: z.enum(["None", "NoneOnDryRun", "Some", "Unknown"]).optional(),
  timeoutSeconds: int32Value.default(10),
  admissionReviewVersions: z.array(requiredText).default([]),
  matchConditions: matchConditionsSchema,
};
export const webhookFieldTexts = {
  name: "A domain name such as `pods.policy.example.com`; messages name the webhook by it.",
  clientConfig: "Where the webhook is reached.",
  rules: "The requests that the webhook is asked about.",
  failurePolicy: "Whether requests fail or pass when the webhook cannot be asked: Fail or Ignore.",
  matchPolicy:
    "Exact: only the versions that the rules name. Equivalent: other versions, too, converted to one of them.",
  namespaceSelector: "Labels of the namespaces whose objects the webhook is asked about; all where empty.",
  objectSelector: "Labels of the objects that the webhook is asked about; all where empty.",
  sideEffects: "None, or NoneOnDryRun for a webhook that changes something elsewhere unless the request is a dry run.",
  timeoutSeconds: "The time after which the webhook counts as failed, between 1 and 30 seconds.",
  admissionReviewVersions:
    "Versions of AdmissionReview that the webhook reads, the preferred one first: v1 or v1beta1.",
  matchConditions: "Expressions that must all hold, or the webhook is not asked.",
};

/** The fields that mutating and validating webhooks have in common. */
export interface AnyWebhook {
  readonly name: string;
  readonly clientConfig: WebhookClientConfig;
  readonly rules?: readonly AdmissionRule[] | undefined;
  readonly failurePolicy: "Fail" | "Ignore";
  readonly matchPolicy: "Equivalent" | "Exact";
  readonly namespaceSelector: z.infer<typeof labelSelectorSchema>;
  readonly objectSelector: z.infer<typeof labelSelectorSchema>;
  readonly sideEffects?: "None" | "NoneOnDryRun" | "Some" | "Unknown" | undefined;
  readonly timeoutSeconds: number;
  readonly admissionReviewVersions: readonly string[];
  readonly matchConditions?: readonly MatchCondition[] | undefined;
}

/** Validates webhooks, with the same messages as Kubernetes. */
export function validateWebhooks(webhooks: readonly AnyWebhook[] = []): Cause[] {
  const names = new Set<string>();
  return webhooks.flatMap((webhook, index) => {
    const path = `webhooks[${index}]`;
    const causes = validateWebhook(webhook, path);
    if (webhook.name !== "" && names.has(webhook.name)) causes.push(duplicate(`${path}.name`, webhook.name));
    names.add(webhook.name);
    return causes;
  });
}

function validateWebhook(webhook: AnyWebhook, path: string): Cause[] {
  const { name, rules = [], sideEffects, timeoutSeconds, matchConditions } = webhook;
  const causes = [
    ...validateName(name, `${path}.name`),
    ...rules.flatMap((rule, index) => validateAdmissionRule(rule, `${path}.rules[${index}]`)),
  ];
  if (sideEffects === undefined)
    causes.push(required(`${path}.sideEffects`, `must specify one of ${harmlessSideEffects.join(", ")}`));
  if (timeoutSeconds < 1 || timeoutSeconds > timeoutSecondsMax) {
    const detail = `the timeout value must be between 1 and ${timeoutSecondsMax} seconds`;
    causes.push(invalid(`${path}.timeoutSeconds`, timeoutSeconds, detail));
  }
  return [
    ...causes,
    ...validateLabelSelector(webhook.namespaceSelector, `${path}.namespaceSelector`),
    ...validateLabelSelector(webhook.objectSelector, `${path}.objectSelector`),
    ...validateWebhookClientConfig(webhook.clientConfig, `${path}.clientConfig`),
    ...validateMatchConditions(matchConditions, `${path}.matchConditions`),
    ...validateReviewVersions(webhook.admissionReviewVersions, `${path}.admissionReviewVersions`),
  ];
}

function validateName(name: string, path: string): Cause[] {
  if (name === "") return [required(path)];
  const wrong = dnsSubdomain(name);
  if (wrong !== undefined) return [invalid(path, name, wrong)];
  if (name.split(".").length >= 3) return [];
  return [invalid(path, name, "should be a domain with at least three segments separated by dots")];
}

/** Rules that `v1` added. A configuration that already breaks one may still be updated. */
const newerRules: readonly {
  holds(webhook: AnyWebhook): boolean;
  cause(webhook: AnyWebhook, path: string): Cause;
}[] = [
  {
    holds: ({ sideEffects }) => sideEffects === undefined || harmlessSideEffects.some((known) => known === sideEffects),
    cause: ({ sideEffects }, path) => notSupported(`${path}.sideEffects`, sideEffects, harmlessSideEffects),
  },
  {
    holds: ({ admissionReviewVersions: versions }) => validateKnownVersions(versions, "").length === 0,
    cause: ({ admissionReviewVersions: versions }, path) =>
      unknownVersionsError(`${path}.admissionReviewVersions`, versions),
  },
];

/** Applies the rules that `v1` added, except those that `current`, the webhooks before the update, already break. */
export function validateNewWebhooks(next: readonly AnyWebhook[] = [], current: readonly AnyWebhook[] = []): Cause[] {
  const binding = newerRules.filter(({ holds }) => current.every(holds));
  return next.flatMap((webhook, index) =>
    binding.filter(({ holds }) => !holds(webhook)).map(({ cause }) => cause(webhook, `webhooks[${index}]`)),
  );
}
