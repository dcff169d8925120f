/** ComponentStatus: whether a part of the control plane works, as `kubectl get componentstatuses` shows it. */
import type { z } from "zod";
import { defineResource } from "../define-resource.ts";
import { conditionStatusSchema, findCondition } from "../meta/condition.ts";
import { objectMetaSchema } from "../meta/object-meta.ts";
import { define, definitionPrefix, mergeList, requiredText, text } from "../meta/schema.ts";
import { typeMeta } from "../meta/type-meta.ts";
import { nameColumn } from "../printing.ts";
import type { Resource } from "../resource.ts";

const prefix = definitionPrefix.core;

const componentStatusSchema = define(`${prefix}.ComponentStatus`, "Whether a part of the control plane works.", {
  ...typeMeta("v1", "ComponentStatus"),
  metadata: objectMetaSchema,
  conditions: mergeList(
    define(`${prefix}.ComponentCondition`, "Whether the part is healthy.", {
      type: requiredText,
      status: conditionStatusSchema,
      message: text,
      error: text,
    }),
    "type",
  ).optional(),
});
export type ComponentStatus = z.infer<typeof componentStatusSchema>;

const findHealthCondition = ({ conditions }: ComponentStatus) => findCondition(conditions, "Healthy");

const componentStatus = defineResource<ComponentStatus>({
  group: "",
  version: "v1",
  kind: "ComponentStatus",
  plural: "componentstatuses",
  shortNames: ["cs"],
  namespaced: false,
  schema: componentStatusSchema,
  backing: "measured",
  columns: [
    nameColumn,
    {
      name: "Status",
      description: "Healthy or Unhealthy.",
      cell: (object) => (findHealthCondition(object)?.status === "True" ? "Healthy" : "Unhealthy"),
    },
    {
      name: "Message",
      description: "Where the part runs.",
      cell: (object) => findHealthCondition(object)?.message ?? "",
    },
    { name: "Error", description: "What is wrong.", cell: (object) => findHealthCondition(object)?.error ?? "" },
  ],
});

export const componentStatusResource: Resource<ComponentStatus> = {
  ...componentStatus,
  deprecationWarning: "v1 ComponentStatus is deprecated in v1.19+",
};
