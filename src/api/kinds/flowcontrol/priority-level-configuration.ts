import { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, int32, int32Value } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { type Cause, forbidden, required } from "../../validation/cause.ts";
import { flowControlStatusSchema } from "./flow-schema.ts";

const prefix = definitionPrefix.flowcontrol;

const queuingSchema = define(`${prefix}.QueuingConfiguration`, "How requests wait.", {
  queues: int32Value.default(64),
  handSize: int32Value.default(8),
  queueLengthLimit: int32Value.default(50),
});

const responseSchema = define(`${prefix}.LimitResponse`, "What becomes of requests beyond the limit.", {
  type: z.enum(["Queue", "Reject"]),
  queuing: queuingSchema.optional(),
}).overwrite((response) =>
  response.type === "Queue" && response.queuing === undefined
    ? { ...response, queuing: queuingSchema.parse({}) }
    : response,
);

const specSchema = define(
  `${prefix}.PriorityLevelConfigurationSpec`,
  "How many requests of the level run at a time.",
  {
    type: z.enum(["Exempt", "Limited"]),
    limited: define(`${prefix}.LimitedPriorityLevelConfiguration`, "The limits of a level.", {
      nominalConcurrencyShares: int32Value.default(30),
      limitResponse: responseSchema,
      lendablePercent: int32Value.default(0),
      borrowingLimitPercent: int32,
    }).optional(),
    exempt: define(`${prefix}.ExemptPriorityLevelConfiguration`, "The share of a level without limits.", {
      nominalConcurrencyShares: int32Value.default(0),
      lendablePercent: int32Value.default(0),
    }).optional(),
  },
  { type: "Whether requests of the level are limited: Limited or Exempt." },
);

const priorityLevelSchema = define(
  `${prefix}.PriorityLevelConfiguration`,
  "A priority level of requests.",
  {
    ...typeMeta("flowcontrol.apiserver.k8s.io/v1", "PriorityLevelConfiguration"),
    metadata: objectMetaSchema,
    spec: specSchema,
    status: flowControlStatusSchema("PriorityLevelConfiguration"),
  },
  { spec: "Desired state.", status: "Current state." },
);
type PriorityLevel = z.infer<typeof priorityLevelSchema>;

const queuingCell = (field: keyof z.infer<typeof queuingSchema>) => (level: PriorityLevel) =>
  level.spec.limited?.limitResponse.queuing?.[field].toString() ?? "<none>";

export const priorityLevelConfigurationResource: Resource<PriorityLevel> = defineResource<PriorityLevel>({
  group: "flowcontrol.apiserver.k8s.io",
  version: "v1",
  kind: "PriorityLevelConfiguration",
  plural: "prioritylevelconfigurations",
  namespaced: false,
  schema: priorityLevelSchema,
  columns: [
    nameColumn,
    { name: "Type", description: "Whether requests are limited.", cell: ({ spec }) => spec.type },
    {
      name: "NominalConcurrencyShares",
      description: "The level's share of all requests.",
      cell: ({ spec: { limited, exempt } }) => (limited ?? exempt)?.nominalConcurrencyShares.toString() ?? "<none>",
    },
    { name: "Queues", description: "The number of queues.", cell: queuingCell("queues") },
    { name: "HandSize", description: "The queues that one flow may use.", cell: queuingCell("handSize") },
    { name: "QueueLengthLimit", description: "The length of a queue.", cell: queuingCell("queueLengthLimit") },
    ageColumn,
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: ({ spec }) => [...validateSpec(spec)],
});

function* validateSpec({ type, limited, exempt }: PriorityLevel["spec"]): Generator<Cause> {
  if (type === "Exempt" && limited !== undefined) {
    yield forbidden("spec.limited", "must be nil if the type is not Limited");
  }
  if (type === "Limited" && exempt !== undefined) {
    yield forbidden("spec.exempt", "must be nil if the type is Limited");
  }
  if (type === "Limited" && limited === undefined) {
    yield required("spec.limited", "must not be empty when type is Limited");
  }
  if (limited?.limitResponse.type === "Reject" && limited.limitResponse.queuing !== undefined) {
    yield forbidden("spec.limited.limitResponse.queuing", "must be nil if limited.limitResponse.type is not Limited");
  }
}
