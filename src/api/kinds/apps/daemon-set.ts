import type { z } from "zod";
import { type Column, defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, labelsText, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { pinnedBoards } from "../../rules/daemon-set/board-pins.ts";
import { rolloutWaitMessage } from "../../rules/daemon-set/boards-reached.ts";
import { type Cause, invalid, required } from "../../validation/cause.ts";
import { validateUnchanged } from "../../validation/object-meta.ts";
import { isZeroAmount, validateCountOrPercent, validateNonnegative } from "../../validation/share.ts";
import { containersColumn, imagesColumn, selectorColumn } from "../template-columns.ts";
import { validateSelectedTemplate } from "../validate-selected-template.ts";
import { daemonSetSpecSchema, daemonSetStatusSchema, type RollingUpdate } from "./daemon-set-spec.ts";

const prefix = definitionPrefix.apps;

export const daemonSetSchema = define(
  `${prefix}.DaemonSet`,
  "Runs one pod on every board, or on every board that matches.",
  {
    ...typeMeta("apps/v1", "DaemonSet"),
    metadata: objectMetaSchema,
    spec: daemonSetSpecSchema,
    status: daemonSetStatusSchema.prefault({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type DaemonSet = z.infer<typeof daemonSetSchema>;

const daemonSetColumns: readonly Column<DaemonSet>[] = [
  nameColumn,
  {
    name: "Desired",
    type: "integer",
    description: "How many boards should run the pod.",
    cell: ({ status }) => status.desiredNumberScheduled,
  },
  {
    name: "Current",
    type: "integer",
    description: "How many boards should run the pod and do.",
    cell: ({ status }) => status.currentNumberScheduled,
  },
  {
    name: "Ready",
    type: "integer",
    description: "How many boards have a ready pod.",
    cell: ({ status }) => status.numberReady,
  },
  {
    name: "Up-to-date",
    type: "integer",
    description: "How many boards run the pod of the current template.",
    cell: ({ status }) => status.updatedNumberScheduled ?? 0,
  },
  {
    name: "Available",
    type: "integer",
    description: "How many boards have a pod that has been ready for long enough.",
    cell: ({ status }) => status.numberAvailable ?? 0,
  },
  {
    name: "Node Selector",
    description: "Labels that the boards must have.",
    cell: ({ spec }) => labelsText(spec.template.spec.nodeSelector),
  },
  ageColumn,
  containersColumn(({ spec }) => spec.template),
  imagesColumn(({ spec }) => spec.template),
  selectorColumn(({ spec }) => spec.selector),
];

export const daemonSetResource: Resource<DaemonSet> = defineResource<DaemonSet>({
  group: "apps",
  version: "v1",
  kind: "DaemonSet",
  plural: "daemonsets",
  shortNames: ["ds"],
  categories: ["all"],
  namespaced: true,
  schema: daemonSetSchema,
  columns: daemonSetColumns,
  // A pin changes which pods the boards should run, so those who wait for `observedGeneration` must wait for it too.
  desired: ({ metadata, spec }) => [spec, metadata.annotations?.[pinnedBoards.key]],
  initialStatus: () => ({
    currentNumberScheduled: 0,
    numberMisscheduled: 0,
    desiredNumberScheduled: 0,
    numberReady: 0,
  }),
  // `kubectl rollout status` prints only counts and warnings, so a warning explains why the rollout waits.
  readWarnings: (set) => [rolloutWaitMessage(set.status.conditions) ?? []].flat(),
  validate: validateDaemonSet,
  validateUpdate: validateDaemonSetUpdate,
});

function validateDaemonSet({ spec }: DaemonSet): Cause[] {
  return [
    ...validateSelectedTemplate(spec, "daemonset", "DaemonSet"),
    ...validateNonnegative(spec.minReadySeconds, "spec.minReadySeconds"),
    ...validateNonnegative(spec.revisionHistoryLimit, "spec.revisionHistoryLimit"),
    ...validateRollingUpdate(spec.updateStrategy.rollingUpdate),
  ];
}

function validateRollingUpdate(rollingUpdate: RollingUpdate | undefined): Cause[] {
  if (rollingUpdate === undefined) return [];
  const { maxUnavailable, maxSurge } = rollingUpdate;
  const path = "spec.updateStrategy.rollingUpdate";
  const causes = [
    ...validateCountOrPercent(maxUnavailable, `${path}.maxUnavailable`),
    ...validateCountOrPercent(maxSurge, `${path}.maxSurge`),
  ];
  if (isZeroAmount(maxUnavailable) && isZeroAmount(maxSurge))
    causes.push(required(`${path}.maxUnavailable`, "cannot be 0 when maxSurge is 0"));
  if (!isZeroAmount(maxUnavailable) && !isZeroAmount(maxSurge))
    causes.push(invalid(`${path}.maxSurge`, maxSurge, "may not be set when maxUnavailable is non-zero"));
  return causes;
}

function validateDaemonSetUpdate(next: DaemonSet, current: DaemonSet): Cause[] {
  return validateUnchanged("spec.selector", next.spec.selector, current.spec.selector);
}
