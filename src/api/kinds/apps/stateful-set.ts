import type { z } from "zod";
import { sameJson } from "#lib/same-json.ts";
import { defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { count, define, definitionPrefix, int32, int64, text } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { unreachedBoardsText } from "../../rules/daemon-set/boards-reached.ts";
import { type Cause, forbidden, immutable, invalid } from "../../validation/cause.ts";
import { validateEach, validateText } from "../../validation/checks.ts";
import { dnsLabel, dnsSubdomain } from "../../validation/names.ts";
import { validateCountOrPercent, validateNonnegative } from "../../validation/share.ts";
import { validateClaimSources, validateClaimSpec } from "../claim-spec.ts";
import type { PodTemplateSpec } from "../pod-template.ts";
import { containersColumn, imagesColumn } from "../template-columns.ts";
import { validateSelectedTemplate } from "../validate-selected-template.ts";
import { type StatefulSetSpec, statefulSetSpecSchema } from "./stateful-set-spec.ts";
import { workloadConditions } from "./workload-condition.ts";
import { workloadScale } from "./workload-scale.ts";

const prefix = definitionPrefix.apps;

const statefulSetSchema = define(
  `${prefix}.StatefulSet`,
  "Keeps numbered pods running, each with a name and storage that outlast it.",
  {
    ...typeMeta("apps/v1", "StatefulSet"),
    metadata: objectMetaSchema,
    spec: statefulSetSpecSchema,
    status: define(
      `${prefix}.StatefulSetStatus`,
      "The current state of the pods.",
      {
        observedGeneration: int64,
        replicas: count,
        readyReplicas: int32,
        currentReplicas: int32,
        updatedReplicas: int32,
        currentRevision: text,
        updateRevision: text,
        collisionCount: int32,
        conditions: workloadConditions(`${prefix}.StatefulSetCondition`),
        availableReplicas: count,
      },
      { currentRevision: "The template before the update.", updateRevision: "The template that is being rolled out." },
    ).prefault({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type StatefulSet = z.infer<typeof statefulSetSchema>;

export const statefulSetResource: Resource<StatefulSet> = defineResource<StatefulSet>({
  group: "apps",
  version: "v1",
  kind: "StatefulSet",
  plural: "statefulsets",
  shortNames: ["sts"],
  categories: ["all"],
  namespaced: true,
  schema: statefulSetSchema,
  columns: [
    nameColumn,
    {
      name: "Ready",
      description: "Ready pods of the desired number.",
      cell: ({ spec, status }) => `${status.readyReplicas ?? 0}/${spec.replicas}`,
      values: { Ready: ({ status }) => status.readyReplicas ?? 0, Desired: ({ spec }) => spec.replicas },
    },
    ageColumn,
    containersColumn(({ spec }) => spec.template),
    imagesColumn(({ spec }) => spec.template),
  ],
  scale: workloadScale<StatefulSet>(),
  desired: ({ spec }) => spec,
  // `kubectl rollout status` waits for all pods without showing that a node is unreachable, so warn about that.
  readWarnings: (set) => [unreachedBoardsText(set.status.conditions) ?? []].flat(),
  initialStatus: () => ({ replicas: 0, availableReplicas: 0 }),
  validate: validateStatefulSet,
  validateSubmitted: validateSubmittedSet,
  validateUpdate: validateStatefulSetUpdate,
});

/** Refuses values from which no pod or claim could be created. */
function validateSubmittedSet({ metadata, spec }: StatefulSet): Cause[] {
  return [
    ...(dnsSubdomain(metadata.name) === undefined ? validateText(metadata.name, dnsLabel, "metadata.name") : []),
    ...validateText(spec.serviceName, dnsLabel, "spec.serviceName"),
    ...validateEach(spec.volumeClaimTemplates, "spec.volumeClaimTemplates", (claim, path) => [
      ...validateClaimSpec(claim.spec, `${path}.spec`),
      ...validateClaimSources(claim.spec, `${path}.spec`),
    ]),
  ];
}

function validateStatefulSet({ spec }: StatefulSet): Cause[] {
  const { type, rollingUpdate } = spec.updateStrategy;
  const path = "spec.updateStrategy.rollingUpdate";
  const causes = [
    ...validateSelectedTemplate({ ...spec, template: withClaims(spec) }, "statefulset", "StatefulSet"),
    ...validateNonnegative(spec.replicas, "spec.replicas"),
    ...validateNonnegative(spec.minReadySeconds, "spec.minReadySeconds"),
    ...validateNonnegative(spec.revisionHistoryLimit, "spec.revisionHistoryLimit"),
    ...validateNonnegative(spec.ordinals?.start, "spec.ordinals.start"),
    ...validateNonnegative(rollingUpdate?.partition, `${path}.partition`),
  ];
  if (rollingUpdate?.maxUnavailable !== undefined)
    causes.push(...validateCountOrPercent(rollingUpdate.maxUnavailable, `${path}.maxUnavailable`));
  if (type === "OnDelete" && rollingUpdate !== undefined)
    causes.push(invalid(path, rollingUpdate, "only allowed for updateStrategy 'RollingUpdate'"));
  return causes;
}

/** Adds a volume for each claim template to the pod template, replacing any volume of the same name. */
function withClaims({ template, volumeClaimTemplates = [] }: StatefulSetSpec): PodTemplateSpec {
  const claims = volumeClaimTemplates.map(({ metadata: { name = "" } }) => ({
    name,
    persistentVolumeClaim: { claimName: name },
  }));
  const names = new Set(claims.map(({ name }) => name));
  const volumes = (template.spec.volumes ?? []).filter(({ name }) => !names.has(name));
  return { ...template, spec: { ...template.spec, volumes: [...volumes, ...claims] } };
}

/** The spec fields that an update may change. The rest is fixed, so that each pod keeps its name and claims. */
const mutable = {
  replicas: undefined,
  ordinals: undefined,
  template: undefined,
  updateStrategy: undefined,
  revisionHistoryLimit: undefined,
  persistentVolumeClaimRetentionPolicy: undefined,
  minReadySeconds: undefined,
};

function validateStatefulSetUpdate(next: StatefulSet, current: StatefulSet): Cause[] {
  if (sameJson({ ...next.spec, ...mutable }, { ...current.spec, ...mutable })) return [];
  return [
    immutable(
      forbidden(
        "spec",
        "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden",
      ),
    ),
  ];
}
