/** The kinds MutatingWebhookConfiguration and ValidatingWebhookConfiguration, which register admission webhooks. */
import { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { type ApiObject, objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, mergeList } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { type AnyWebhook, validateNewWebhooks, validateWebhooks, webhookFields, webhookFieldTexts } from "./webhook.ts";

const group = "admissionregistration.k8s.io";
const prefix = definitionPrefix.admissionregistration;

const mutatingSchema = define(
  `${prefix}.MutatingWebhookConfiguration`,
  "Webhooks that may change or refuse requests before objects are stored.",
  {
    ...typeMeta(`${group}/v1`, "MutatingWebhookConfiguration"),
    metadata: objectMetaSchema,
    webhooks: mergeList(
      define(
        `${prefix}.MutatingWebhook`,
        "A webhook that may change objects before they are stored.",
        { ...webhookFields, reinvocationPolicy: z.enum(["Never", "IfNeeded"]).default("Never") },
        {
          ...webhookFieldTexts,
          reinvocationPolicy: "IfNeeded: the webhook is asked again when others have changed the object after it.",
        },
      ),
      "name",
    ).optional(),
  },
);
export type MutatingWebhookConfiguration = z.infer<typeof mutatingSchema>;
export type MutatingWebhook = NonNullable<MutatingWebhookConfiguration["webhooks"]>[number];

const validatingSchema = define(`${prefix}.ValidatingWebhookConfiguration`, "Webhooks that may refuse requests.", {
  ...typeMeta(`${group}/v1`, "ValidatingWebhookConfiguration"),
  metadata: objectMetaSchema,
  webhooks: mergeList(
    define(`${prefix}.ValidatingWebhook`, "A webhook that may refuse requests.", webhookFields, webhookFieldTexts),
    "name",
  ).optional(),
});
export type ValidatingWebhookConfiguration = z.infer<typeof validatingSchema>;
export type ValidatingWebhook = NonNullable<ValidatingWebhookConfiguration["webhooks"]>[number];

interface Configuration extends ApiObject {
  readonly webhooks?: readonly AnyWebhook[] | undefined;
}

/** Settings shared by mutating and validating configurations. */
const shared = {
  group,
  version: "v1",
  namespaced: false,
  columns: [
    nameColumn,
    {
      name: "Webhooks",
      type: "integer" as const,
      description: "The number of webhooks.",
      cell: ({ webhooks = [] }: Configuration) => webhooks.length,
    },
    ageColumn,
  ],
  desired: ({ webhooks }: Configuration) => webhooks,
  validate: ({ webhooks }: Configuration) => validateWebhooks(webhooks),
  validateUpdate: (next: Configuration, current: Configuration) => validateNewWebhooks(next.webhooks, current.webhooks),
};

export const mutatingWebhookConfigurationResource: Resource<MutatingWebhookConfiguration> =
  defineResource<MutatingWebhookConfiguration>({
    ...shared,
    kind: "MutatingWebhookConfiguration",
    plural: "mutatingwebhookconfigurations",
    categories: ["api-extensions"],
    schema: mutatingSchema,
  });

export const validatingWebhookConfigurationResource: Resource<ValidatingWebhookConfiguration> =
  defineResource<ValidatingWebhookConfiguration>({
    ...shared,
    kind: "ValidatingWebhookConfiguration",
    plural: "validatingwebhookconfigurations",
    categories: ["api-extensions"],
    schema: validatingSchema,
  });
