/** The kinds MutatingWebhookConfiguration and ValidatingWebhookConfiguration, which register admission webhooks. */
import { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { defineVersion } from "../../define-version.ts";
import { type ApiObject, objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, int32Value, mergeList, requiredText } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { type AnyWebhook, validateNewWebhooks, validateWebhooks, webhookFields, webhookFieldTexts } from "./webhook.ts";

const group = "admissionregistration.k8s.io";
const prefix = definitionPrefix.admissionregistration;
const olderPrefix = "io.k8s.api.admissionregistration.v1beta1";

/** The fields whose defaults differ between `v1beta1` and `v1`. */
const olderFields = {
  failurePolicy: z.enum(["Fail", "Ignore"]).default("Ignore"),
  matchPolicy: z.enum(["Equivalent", "Exact"]).default("Exact"),
  timeoutSeconds: int32Value.default(30),
  admissionReviewVersions: z.array(requiredText).default(["v1beta1"]),
};
const mutatingFields = { reinvocationPolicy: z.enum(["Never", "IfNeeded"]).default("Never") };
const mutatingFieldTexts = {
  reinvocationPolicy: "IfNeeded: the webhook is asked again when others have changed the object after it.",
};
const mutatingText = "A webhook that may change objects before they are stored.";
const validatingText = "A webhook that may refuse requests.";

const mutatingSchema = define(
  `${prefix}.MutatingWebhookConfiguration`,
  "Webhooks that may change or refuse requests before objects are stored.",
  {
    ...typeMeta(`${group}/v1`, "MutatingWebhookConfiguration"),
    metadata: objectMetaSchema,
    webhooks: mergeList(
      define(
        `${prefix}.MutatingWebhook`,
        mutatingText,
        { ...webhookFields, ...mutatingFields },
        { ...webhookFieldTexts, ...mutatingFieldTexts },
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
    define(`${prefix}.ValidatingWebhook`, validatingText, webhookFields, webhookFieldTexts),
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

const older = { version: "v1beta1", deprecated: { since: 16, removed: 22 }, isHidden: true } as const;
const olderApiVersion = `${group}/v1beta1`;
const apiVersion = `${group}/v1`;

const olderMutatingSchema = define(
  `${olderPrefix}.MutatingWebhookConfiguration`,
  "Webhooks that may change or refuse requests before objects are stored.",
  {
    ...typeMeta(olderApiVersion, "MutatingWebhookConfiguration"),
    metadata: objectMetaSchema,
    webhooks: mergeList(
      define(`${olderPrefix}.MutatingWebhook`, mutatingText, {
        ...webhookFields,
        ...mutatingFields,
        ...olderFields,
      }).overwrite(withSideEffects),
      "name",
    ).optional(),
  },
);

export const olderMutatingWebhookConfigurationResource: Resource = defineVersion<
  z.infer<typeof olderMutatingSchema>,
  MutatingWebhookConfiguration
>(mutatingWebhookConfigurationResource, {
  ...older,
  schema: olderMutatingSchema,
  toStored: (object) => ({ ...object, apiVersion }),
  fromStored: (object) => ({ ...object, apiVersion: olderApiVersion }),
});

const olderValidatingSchema = define(
  `${olderPrefix}.ValidatingWebhookConfiguration`,
  "Webhooks that may refuse requests.",
  {
    ...typeMeta(olderApiVersion, "ValidatingWebhookConfiguration"),
    metadata: objectMetaSchema,
    webhooks: mergeList(
      define(`${olderPrefix}.ValidatingWebhook`, validatingText, { ...webhookFields, ...olderFields }).overwrite(
        withSideEffects,
      ),
      "name",
    ).optional(),
  },
);

export const olderValidatingWebhookConfigurationResource: Resource = defineVersion<
  z.infer<typeof olderValidatingSchema>,
  ValidatingWebhookConfiguration
>(validatingWebhookConfigurationResource, {
  ...older,
  schema: olderValidatingSchema,
  toStored: (object) => ({ ...object, apiVersion }),
  fromStored: (object) => ({ ...object, apiVersion: olderApiVersion }),
});

/** Defaults `sideEffects` to Unknown, because the field is optional in `v1beta1`. */
function withSideEffects<W extends Pick<AnyWebhook, "sideEffects">>(webhook: W): W {
  return { ...webhook, sideEffects: webhook.sideEffects ?? "Unknown" };
}
