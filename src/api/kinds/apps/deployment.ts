import type { z } from "zod";
import { type Column, defineResource } from "../../define-resource.ts";
import { hostnameWarnings } from "../../effects/typing-warnings.ts";
import { conditionStatusSchema } from "../../meta/condition.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, int32, int64, mergeList, requiredText, text } from "../../meta/schema.ts";
import { time } from "../../meta/time.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { type Cause, forbidden, invalid } from "../../validation/cause.ts";
import { validateUnchanged } from "../../validation/object-meta.ts";
import { isZeroAmount, validateCountOrPercent, validateNonnegative, validateSurge } from "../../validation/share.ts";
import { containersColumn, imagesColumn, selectorColumn } from "../template-columns.ts";
import { validateSelectedTemplate } from "../validate-selected-template.ts";
import { type DeploymentSpec, deploymentSpecSchema } from "./deployment-spec.ts";
import { validateReplicaCounts } from "./validate-replica-counts.ts";
import { workloadScale } from "./workload-scale.ts";

const prefix = definitionPrefix.apps;

const deploymentStatusSchema = define(
  `${prefix}.DeploymentStatus`,
  "The current state of the pods.",
  {
    observedGeneration: int64,
    replicas: int32,
    updatedReplicas: int32,
    readyReplicas: int32,
    availableReplicas: int32,
    unavailableReplicas: int32,
    terminatingReplicas: int32,
    conditions: mergeList(
      define(`${prefix}.DeploymentCondition`, "A condition of a Deployment.", {
        type: requiredText,
        status: conditionStatusSchema,
        lastUpdateTime: time,
        lastTransitionTime: time,
        reason: text,
        message: text,
      }),
      "type",
    ).optional(),
    collisionCount: int32,
  },
  {
    replicas: "How many pods there are.",
    updatedReplicas: "How many of them are of the current template.",
    readyReplicas: "How many of them are ready.",
    availableReplicas: "How many of them have been ready for long enough.",
    observedGeneration: "The generation that these figures are about.",
  },
);
export type DeploymentStatus = z.infer<typeof deploymentStatusSchema>;

const deploymentSchema = define(
  `${prefix}.Deployment`,
  "Keeps a number of identical pods running, and replaces them a few at a time when their template changes.",
  {
    ...typeMeta("apps/v1", "Deployment"),
    metadata: objectMetaSchema,
    spec: deploymentSpecSchema,
    status: deploymentStatusSchema.default({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type Deployment = z.infer<typeof deploymentSchema>;

const deploymentColumns: readonly Column<Deployment>[] = [
  nameColumn,
  {
    name: "Ready",
    description: "Ready pods of the desired number.",
    cell: ({ spec, status }) => `${status.readyReplicas ?? 0}/${spec.replicas}`,
    values: { Ready: ({ status }) => status.readyReplicas ?? 0, Desired: ({ spec }) => spec.replicas },
  },
  {
    name: "Up-to-date",
    description: "How many pods are of the current template.",
    cell: ({ status }) => status.updatedReplicas ?? 0,
  },
  {
    name: "Available",
    description: "How many pods have been ready for long enough.",
    cell: ({ status }) => status.availableReplicas ?? 0,
  },
  ageColumn,
  containersColumn(({ spec }) => spec.template),
  imagesColumn(({ spec }) => spec.template),
  selectorColumn(({ spec }) => spec.selector),
];

export const deploymentResource: Resource<Deployment> = defineResource<Deployment>({
  group: "apps",
  version: "v1",
  kind: "Deployment",
  plural: "deployments",
  shortNames: ["deploy"],
  categories: ["all"],
  namespaced: true,
  schema: deploymentSchema,
  columns: deploymentColumns,
  scale: workloadScale<Deployment>(),
  // Annotations are copied to ReplicaSets, so changing them must also increment the generation.
  desired: ({ spec, metadata }) => ({ spec, annotations: metadata.annotations }),
  initialStatus: () => ({}),
  validate: validateDeployment,
  validateSubmitted: ({ status }) => validateReplicaCounts(status),
  warnings: hostnameWarnings,
  validateUpdate: validateDeploymentUpdate,
});

function validateDeployment({ spec }: Deployment): Cause[] {
  const { minReadySeconds = 0, progressDeadlineSeconds } = spec;
  const causes = [
    ...validateNonnegative(spec.replicas, "spec.replicas"),
    ...validateSelectedTemplate(spec, "deployment", "ReplicaSet"),
    ...validateStrategy(spec),
    ...validateNonnegative(minReadySeconds, "spec.minReadySeconds"),
    ...validateNonnegative(spec.revisionHistoryLimit, "spec.revisionHistoryLimit"),
    ...validateNonnegative(progressDeadlineSeconds, "spec.progressDeadlineSeconds"),
  ];
  if (progressDeadlineSeconds <= minReadySeconds)
    causes.push(
      invalid("spec.progressDeadlineSeconds", progressDeadlineSeconds, "must be greater than minReadySeconds"),
    );
  return causes;
}

function validateStrategy({ strategy: { type, rollingUpdate } }: DeploymentSpec): Cause[] {
  if (rollingUpdate === undefined) return [];
  const path = "spec.strategy.rollingUpdate";
  if (type === "Recreate") return [forbidden(path, "may not be specified when strategy `type` is 'Recreate'")];
  const { maxUnavailable, maxSurge } = rollingUpdate;
  const causes = [
    ...validateCountOrPercent(maxUnavailable, `${path}.maxUnavailable`),
    ...validateSurge(maxSurge, `${path}.maxSurge`),
  ];
  if (isZeroAmount(maxUnavailable) && isZeroAmount(maxSurge))
    causes.push(invalid(`${path}.maxUnavailable`, maxUnavailable, "may not be 0 when `maxSurge` is 0"));
  return causes;
}

function validateDeploymentUpdate(next: Deployment, current: Deployment): Cause[] {
  return validateUnchanged("spec.selector", next.spec.selector, current.spec.selector);
}
