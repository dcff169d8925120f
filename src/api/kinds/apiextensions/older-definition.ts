/**
 * CustomResourceDefinitions of `apiextensions.k8s.io/v1beta1`. Settings shared by all versions are at the top level of
 * the spec, and the schema is optional.
 */
import { z } from "zod";
import { sameJson } from "#lib/same-json.ts";
import { defineVersion } from "../../define-version.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, flag, requiredText, text, textList } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import type { Resource } from "../../resource.ts";
import { webhookClientConfigIn } from "../admissionregistration/webhook-client-config.ts";
import { completeSchema } from "./complete-schema.ts";
import {
  type CustomResourceDefinition,
  customResourceDefinitionResource,
  customResourceDefinitionStatusSchema,
} from "./custom-resource-definition.ts";
import {
  type CustomResourceDefinitionSpec,
  type CustomVersion,
  columnFields,
  customResourceDefinitionSpecSchema,
  customVersionSchema,
} from "./custom-resource-definition-spec.ts";

const prefix = "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1beta1";
const apiVersion = "apiextensions.k8s.io/v1beta1";

const columnsSchema = z
  .array(
    define(`${prefix}.CustomResourceColumnDefinition`, "A column of `kubectl get`.", {
      ...columnFields,
      JSONPath: requiredText,
    }),
  )
  .optional();

const { schema: validationSchema, subresources: subresourcesSchema } = customVersionSchema.shape;

const specSchema = define(`${prefix}.CustomResourceDefinitionSpec`, "What the kind is.", {
  group: requiredText,
  version: text,
  names: customResourceDefinitionSpecSchema.shape.names,
  scope: z.enum(["Cluster", "Namespaced"]).default("Namespaced"),
  validation: validationSchema,
  subresources: subresourcesSchema,
  additionalPrinterColumns: columnsSchema,
  versions: z
    .array(
      define(`${prefix}.CustomResourceDefinitionVersion`, "One version of the kind.", {
        ...customVersionSchema.shape,
        additionalPrinterColumns: columnsSchema,
      }),
    )
    .optional(),
  conversion: define(`${prefix}.CustomResourceConversion`, "How objects are converted between versions.", {
    strategy: requiredText,
    webhookClientConfig: webhookClientConfigIn(prefix).optional(),
    conversionReviewVersions: textList,
  }).default({ strategy: "None" }),
  preserveUnknownFields: flag,
}).overwrite((spec) => toV1beta1Spec(toV1Spec(spec)));
type OlderSpec = z.infer<typeof specSchema>;

type Conversion = CustomResourceDefinitionSpec["conversion"];
type OlderVersion = NonNullable<OlderSpec["versions"]>[number];

function toV1Spec(spec: OlderSpec): CustomResourceDefinitionSpec {
  const { group, names, scope, conversion, version: name } = spec;
  const { versions = name === undefined ? [] : [{ name, served: true, storage: true }] } = spec;
  return {
    group,
    names,
    scope,
    versions: versions.map((version: OlderVersion) => toV1Version(version, spec)),
    conversion: toV1Conversion(conversion),
  };
}

type OlderConversion = OlderSpec["conversion"];

function toV1Conversion({ strategy, webhookClientConfig, conversionReviewVersions }: OlderConversion): Conversion {
  if (strategy !== "Webhook" && webhookClientConfig === undefined) return { strategy };
  return {
    strategy,
    webhook: { clientConfig: webhookClientConfig, conversionReviewVersions: conversionReviewVersions ?? ["v1beta1"] },
  };
}

function toV1beta1Conversion({ strategy, webhook }: Conversion): OlderConversion {
  if (webhook === undefined) return { strategy };
  const { clientConfig: webhookClientConfig, conversionReviewVersions } = webhook;
  return { strategy, webhookClientConfig, conversionReviewVersions };
}

function toV1Version(version: OlderVersion, shared: OlderSpec): CustomVersion {
  const { schema = shared.validation, subresources = shared.subresources, ...rest } = version;
  const { additionalPrinterColumns: columns = shared.additionalPrinterColumns, ...own } = rest;
  const { openAPIV3Schema = {} } = schema ?? {};
  const typed = Object.hasOwn(openAPIV3Schema, "type") ? openAPIV3Schema : { ...openAPIV3Schema, type: "object" };
  return {
    ...own,
    schema: { openAPIV3Schema: completeSchema(typed, shared.preserveUnknownFields !== false) },
    ...(subresources && { subresources }),
    ...(columns && {
      additionalPrinterColumns: columns.map(({ JSONPath: jsonPath, ...column }) => ({ ...column, jsonPath })),
    }),
  };
}

/** Converts a spec to `v1beta1`. `preserveUnknownFields` is false, because the schemas control pruning. */
function toV1beta1Spec({ group, names, scope, versions, conversion }: CustomResourceDefinitionSpec): OlderSpec {
  const older = versions.map(({ additionalPrinterColumns: columns, ...version }) => ({
    ...version,
    ...(columns && {
      additionalPrinterColumns: columns.map(({ jsonPath: JSONPath, ...column }) => ({ ...column, JSONPath })),
    }),
  }));
  const [first] = older;
  const isShared = (field: "schema" | "subresources" | "additionalPrinterColumns") =>
    older.every((version) => sameJson(version[field], first?.[field]));
  const schema = isShared("schema");
  const subresources = isShared("subresources");
  const columns = isShared("additionalPrinterColumns");
  return {
    group,
    names,
    scope,
    ...(first && { version: first.name }),
    ...(schema && first?.schema && { validation: first.schema }),
    ...(subresources && first?.subresources && { subresources: first.subresources }),
    ...(columns && first?.additionalPrinterColumns && { additionalPrinterColumns: first.additionalPrinterColumns }),
    versions: older.map((version) => ({
      ...version,
      ...(schema && { schema: undefined }),
      ...(subresources && { subresources: undefined }),
      ...(columns && { additionalPrinterColumns: undefined }),
    })),
    conversion: toV1beta1Conversion(conversion),
    preserveUnknownFields: false,
  };
}

const schema = define(`${prefix}.CustomResourceDefinition`, "Makes a kind known to the fleet.", {
  ...typeMeta(apiVersion, "CustomResourceDefinition"),
  metadata: objectMetaSchema,
  spec: specSchema,
  status: customResourceDefinitionStatusSchema.prefault({}),
});

export const olderDefinitionResource: Resource = defineVersion<z.infer<typeof schema>, CustomResourceDefinition>(
  customResourceDefinitionResource,
  {
    version: "v1beta1",
    schema,
    deprecated: { since: 16, removed: 22 },
    isHidden: true,
    toStored: ({ spec, ...same }) => ({ ...same, apiVersion: "apiextensions.k8s.io/v1", spec: toV1Spec(spec) }),
    fromStored: ({ spec, ...same }) => ({ ...same, apiVersion, spec: toV1beta1Spec(spec) }),
  },
);
