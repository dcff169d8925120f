/** The condition schema that several workload kinds share, each under its own OpenAPI name. */
import { conditionStatusSchema } from "../../meta/condition.ts";
import { define, mergeList, requiredText, text } from "../../meta/schema.ts";
import { time } from "../../meta/time.ts";

/** Builds the schema of a workload's conditions under an OpenAPI name: `io.k8s.api.apps.v1.ReplicaSetCondition`. */
export function workloadConditions(definition: string) {
  const condition = define(definition, "A condition of a workload.", {
    type: requiredText,
    status: conditionStatusSchema,
    lastTransitionTime: time,
    reason: text,
    message: text,
  });
  return mergeList(condition, "type").optional();
}
