/** The spec of a CustomResourceDefinition: names, versions, and the schema of the objects. */
import { z } from "zod";
import {
  annotate,
  define,
  definitionPrefix,
  flag,
  int32,
  mapOf,
  pointerText,
  requiredText,
  text,
  textList,
} from "../../meta/schema.ts";
import { webhookClientConfigIn } from "../admissionregistration/webhook-client-config.ts";

const prefix = definitionPrefix.apiextensions;

const customNamesSchema = define(
  `${prefix}.CustomResourceDefinitionNames`,
  "What the kind is called.",
  {
    plural: requiredText,
    singular: text,
    shortNames: textList,
    kind: requiredText,
    listKind: text,
    categories: textList,
  },
  {
    plural: "As in paths: `greetings`.",
    singular: "The singular name; by default the kind in lower case.",
    kind: "As in manifests: `Greeting`.",
    categories: "Groups of kinds that `kubectl get` lists together, such as `all`.",
  },
).overwrite(withDerivedNames);

interface Names {
  kind: string;
  singular?: string | undefined;
  listKind?: string | undefined;
}

function withDerivedNames<N extends Names>(names: N): N {
  const { kind, singular = kind.toLowerCase(), listKind = `${kind}List` } = names;
  return { ...names, singular, listKind };
}

/** A JSON Schema, stored exactly as the client sent it. */
const jsonSchemaSchema = annotate(mapOf(z.unknown()), {
  definition: `${prefix}.JSONSchemaProps`,
  description: "The shape of a value, as a JSON Schema.",
  openapi: { type: "object" },
  values: z.unknown(),
});

const webhookConversionSchema = define(
  `${prefix}.WebhookConversion`,
  "The webhook that converts objects.",
  { clientConfig: webhookClientConfigIn(prefix).optional(), conversionReviewVersions: textList },
  {
    clientConfig: "Where the webhook is reached.",
    conversionReviewVersions: "Versions of ConversionReview that it reads, the preferred one first: v1 or v1beta1.",
  },
);

const customVersionSchema = define(
  `${prefix}.CustomResourceDefinitionVersion`,
  "One version of the kind.",
  {
    name: requiredText,
    served: z.boolean().default(false),
    storage: z.boolean().default(false),
    deprecated: flag,
    deprecationWarning: pointerText,
    schema: define(`${prefix}.CustomResourceValidation`, "The shape of the objects.", {
      openAPIV3Schema: jsonSchemaSchema.optional(),
    }).optional(),
    subresources: define(`${prefix}.CustomResourceSubresources`, "The subresources of the objects.", {
      status: annotate(mapOf(z.unknown()), {
        definition: `${prefix}.CustomResourceSubresourceStatus`,
        description: "The status has a path of its own.",
        openapi: { type: "object" },
        values: z.unknown(),
      }).optional(),
      scale: define(`${prefix}.CustomResourceSubresourceScale`, "The fields that hold an object's replica counts.", {
        specReplicasPath: requiredText,
        statusReplicasPath: requiredText,
        labelSelectorPath: pointerText,
      }).optional(),
    }).optional(),
    additionalPrinterColumns: z
      .array(
        define(`${prefix}.CustomResourceColumnDefinition`, "A column of `kubectl get`.", {
          name: requiredText,
          type: requiredText,
          format: text,
          description: text,
          priority: int32,
          jsonPath: requiredText,
        }),
      )
      .optional(),
    selectableFields: z
      .array(define(`${prefix}.SelectableField`, "A field that selectors may name.", { jsonPath: requiredText }))
      .optional(),
  },
  { served: "Whether clients may use the version.", storage: "Whether objects are stored in it; one version is." },
);
export type CustomVersion = z.infer<typeof customVersionSchema>;

export const customResourceDefinitionSpecSchema = define(
  `${prefix}.CustomResourceDefinitionSpec`,
  "What the kind is.",
  {
    group: requiredText,
    names: customNamesSchema,
    scope: z.enum(["Cluster", "Namespaced"]),
    versions: z.array(customVersionSchema),
    conversion: define(`${prefix}.CustomResourceConversion`, "How objects are converted between versions.", {
      strategy: requiredText,
      webhook: webhookConversionSchema.optional(),
    }).default({ strategy: "None" }),
    preserveUnknownFields: flag,
  },
  { group: "The group of the kind: `example.com`.", scope: "Namespaced or Cluster.", versions: "Its versions." },
);
export type CustomResourceDefinitionSpec = z.infer<typeof customResourceDefinitionSpecSchema>;
