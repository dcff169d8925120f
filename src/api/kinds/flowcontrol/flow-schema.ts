import { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { conditionStatusSchema, findCondition } from "../../meta/condition.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, flag, int32Value, mergeList, requiredText, setOf, text } from "../../meta/schema.ts";
import { time } from "../../meta/time.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { type Cause, invalid, required } from "../../validation/cause.ts";
import { validateText } from "../../validation/checks.ts";
import { dnsSubdomain } from "../../validation/names.ts";

const prefix = definitionPrefix.flowcontrol;
const precedenceMax = 10_000;
const names = setOf(z.string()).default([]);
const nameReferenceSchema = (definition: string, description: string) =>
  define(`${prefix}.${definition}`, description, { name: requiredText });

const subjectSchema = define(`${prefix}.Subject`, "A user, a group or a ServiceAccount.", {
  kind: z.enum(["User", "Group", "ServiceAccount"]),
  user: nameReferenceSchema("UserSubject", "A user by name; `*` for all.").optional(),
  group: nameReferenceSchema("GroupSubject", "A group by name; `*` for all.").optional(),
  serviceAccount: define(
    `${prefix}.ServiceAccountSubject`,
    "A ServiceAccount; the name `*` for all of the namespace.",
    {
      namespace: requiredText,
      name: requiredText,
    },
  ).optional(),
});

const ruleSchema = define(`${prefix}.PolicyRulesWithSubjects`, "Requests, by their senders and by what they ask for.", {
  subjects: z.array(subjectSchema).default([]),
  resourceRules: z
    .array(
      define(`${prefix}.ResourcePolicyRule`, "Requests for objects.", {
        verbs: names,
        apiGroups: names,
        resources: names,
        clusterScope: flag,
        namespaces: setOf(z.string()).optional(),
      }),
    )
    .optional(),
  nonResourceRules: z
    .array(
      define(`${prefix}.NonResourcePolicyRule`, "Requests for other paths.", { verbs: names, nonResourceURLs: names }),
    )
    .optional(),
});

const specSchema = define(
  `${prefix}.FlowSchemaSpec`,
  "Which requests belong to a priority level.",
  {
    priorityLevelConfiguration: nameReferenceSchema("PriorityLevelConfigurationReference", "A priority level by name."),
    matchingPrecedence: int32Value.default(1000),
    distinguisherMethod: define(`${prefix}.FlowDistinguisherMethod`, "What tells flows apart.", {
      type: z.enum(["ByUser", "ByNamespace"]),
    }).optional(),
    rules: z.array(ruleSchema).optional(),
  },
  { matchingPrecedence: "Of several schemas that match a request, the one with the lowest number counts." },
);

/** Builds the status schema for FlowSchema or PriorityLevelConfiguration, each with its own OpenAPI names. */
export function flowControlStatusSchema(kind: string) {
  const condition = define(`${prefix}.${kind}Condition`, "A condition of the object.", {
    type: requiredText,
    status: conditionStatusSchema,
    lastTransitionTime: time,
    reason: text,
    message: text,
  });
  return define(`${prefix}.${kind}Status`, "Facts about the object.", {
    conditions: mergeList(condition, "type").optional(),
  }).prefault({});
}

const flowSchemaSchema = define(
  `${prefix}.FlowSchema`,
  "Assigns requests to a priority level.",
  {
    ...typeMeta("flowcontrol.apiserver.k8s.io/v1", "FlowSchema"),
    metadata: objectMetaSchema,
    spec: specSchema,
    status: flowControlStatusSchema("FlowSchema"),
  },
  { spec: "Desired state.", status: "Current state." },
);
type FlowSchema = z.infer<typeof flowSchemaSchema>;

export const flowSchemaResource: Resource<FlowSchema> = defineResource<FlowSchema>({
  group: "flowcontrol.apiserver.k8s.io",
  version: "v1",
  kind: "FlowSchema",
  plural: "flowschemas",
  namespaced: false,
  schema: flowSchemaSchema,
  columns: [
    nameColumn,
    {
      name: "PriorityLevel",
      description: "The priority level of the requests.",
      cell: ({ spec }) => spec.priorityLevelConfiguration.name,
    },
    {
      name: "MatchingPrecedence",
      description: "Lower numbers are matched first.",
      cell: ({ spec }) => spec.matchingPrecedence,
    },
    {
      name: "DistinguisherMethod",
      description: "What tells flows apart.",
      cell: ({ spec }) => spec.distinguisherMethod?.type ?? "<none>",
    },
    ageColumn,
    {
      name: "MissingPL",
      description: "Whether the priority level is missing.",
      cell: ({ status }) => findCondition(status.conditions, "Dangling")?.status ?? "?",
    },
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: ({ spec }) => [...validateSpec(spec)],
  validateSubmitted: ({ spec }) =>
    validateText(spec.priorityLevelConfiguration.name, dnsSubdomain, "spec.priorityLevelConfiguration.name"),
});

function* validateSpec({ matchingPrecedence, rules = [] }: FlowSchema["spec"]): Generator<Cause> {
  if (matchingPrecedence < 1 || matchingPrecedence > precedenceMax) {
    const detail = `must be between 1 and ${precedenceMax}, inclusive`;
    yield invalid("spec.matchingPrecedence", matchingPrecedence, detail);
  }
  for (const [index, { subjects, resourceRules = [], nonResourceRules = [] }] of rules.entries()) {
    const at = `spec.rules[${index}]`;
    if (subjects.length === 0) yield required(`${at}.subjects`, "subjects must contain at least one value");
    if (resourceRules.length + nonResourceRules.length === 0) {
      yield required(at, "at least one of resourceRules and nonResourceRules has to be non-empty");
    }
  }
}
