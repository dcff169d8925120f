/** The admission steps for stamped values: they tie new pods to their copies, and guard the copies and the stamp. */

import { ApiError } from "#api/api-error.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { isConfigMap, isSecret } from "#api/kinds/kind-guards.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { AnyResource } from "#api/resource.ts";
import { type AddedSource, listAddedSources } from "#api/rules/added-variables.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import {
  type AdmissionContext,
  forNewPods,
  type MutatingStep,
  type ValidatingStep,
} from "#apiserver/admission/admission.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { wantsSafeRollouts } from "../../../contract/annotations.ts";
import { rolloutStateResource } from "../../../contract/rollout-state.ts";
import { rolloutStateName } from "../../../contract/rollout-state-name.ts";
import { withAddedVariables } from "../../../contract/values/added-variables.ts";
import {
  copiedFrom,
  isCopyName,
  listPodValueMarks,
  stampAnnotation,
  type ValuesRecord,
  valuesRecord,
} from "../../../contract/values/stamped-copies.ts";

const workloadResources = ["daemonsets", "deployments", "statefulsets"];
const ownerResources: readonly AnyResource[] = [
  daemonSetResource,
  deploymentResource,
  statefulSetResource,
  jobResource,
];

/**
 * Names the copies of its revision on a new pod, so that it never starts with the current values by mistake. Without stamped
 * values, the pod gets its workload's added variables in its spec.
 */
export const addPodStamp: MutatingStep = forNewPods(async (context, { namespace }, submitted) => {
  const record = await findRecord(context, namespace, submitted);
  const pod = record ? submitted : withAddedVariables(submitted, await findAddedSources(context, namespace, submitted));
  const marks = listPodValueMarks(pod, record);
  const given = pod.metadata.annotations ?? {};
  if (Object.entries(marks).every(([key, text]) => given[key] === text)) return pod;
  const annotations = Object.entries({ ...given, ...marks }).flatMap(([key, text]) =>
    text === undefined ? [] : [[key, text]],
  );
  return { ...pod, metadata: { ...pod.metadata, annotations: Object.fromEntries(annotations) } };
});

/** Those of a CronJob's pod are on the CronJob. */
async function findAddedSources(
  { fleet }: AdmissionContext,
  namespace: string | undefined,
  pod: Pod,
): Promise<readonly AddedSource[]> {
  const { resource: plural, name = "" } = podOwner(pod) ?? {};
  const resource = ownerResources.find((each) => each.plural === plural);
  const workload = resource && (await fleet.get(objectKey(resource, { namespace, name })))?.object;
  const parent = workload && controllerOf(workload);
  const schedule =
    parent?.kind === cronJobResource.kind &&
    (await fleet.get(objectKey(cronJobResource, { namespace, name: parent.name })));
  const owner = schedule ? schedule.object : workload;
  return owner === undefined ? [] : listAddedSources(owner);
}

async function findRecord(
  { fleet }: AdmissionContext,
  namespace: string | undefined,
  pod: Pod,
): Promise<ValuesRecord | undefined> {
  const owner = podOwner(pod);
  if (!owner || !workloadResources.includes(owner.resource)) return undefined;
  if (pod.metadata.labels?.[podProjectLabel] !== undefined) {
    const set = (await fleet.get(objectKey(daemonSetResource, { namespace, name: owner.name })))?.object;
    return set && valuesRecord.read(set).value;
  }
  const name = rolloutStateName(owner.resource.slice(0, -1), owner.name);
  const state = (await fleet.get(objectKey(rolloutStateResource, { namespace, name })))?.object;
  const record = state && valuesRecord.read(state).value;
  const controller = controllerOf(pod);
  if (state === undefined || record === undefined || controller === undefined) return undefined;
  const child =
    controller.kind === "ReplicaSet"
      ? (await fleet.get(objectKey(replicaSetResource, { namespace, name: controller.name })))?.object
      : pod;
  // An earlier workload of the same name may have left the state behind.
  return child !== undefined && controllerOf(child)?.uid === controllerOf(state)?.uid ? record : undefined;
}

/** Refuses to create a copy, or to change its origin. Either would change a workload's values without a rollout. */
export const protectCopies: ValidatingStep = (_, { resource, name, object, oldObject, identity }) => {
  if (object === undefined || !(isConfigMap(object) || isSecret(object)) || !isCopyName(name)) return undefined;
  const readOrigin = ({ metadata }: ApiObject) => metadata.annotations?.[copiedFrom.key];
  const isUnchanged = oldObject !== undefined && readOrigin(oldObject) === readOrigin(object);
  if (isUnchanged || identity.groups.includes("system:masters")) return undefined;
  const why =
    "this name is reserved for the fleet's copies of earlier values: change the original, or choose another name";
  throw ApiError.forbidden(resource, name, why);
};

/** Keeps the stamp when `kubectl replace` sends a template without it, which would look like an undo to the first values. */
export const keepStampOnReplace: MutatingStep = (_, { resource, subresource, object, oldObject, query }) => {
  const isReplace = query["fieldManager"] === "kubectl-replace" && subresource === undefined;
  if (!isReplace || !workloadResources.includes(resource.plural) || !wantsSafeRollouts(object)) return object;
  const readSpec = (workload: object | undefined) => (workload as { spec?: { template: PodTemplateSpec } })?.spec;
  const stamp = readSpec(oldObject)?.template.metadata.annotations?.[stampAnnotation];
  const spec = readSpec(object);
  if (stamp === undefined || spec === undefined) return object;
  const { metadata } = spec.template;
  const annotations = { [stampAnnotation]: stamp, ...metadata.annotations };
  return { ...object, spec: { ...spec, template: { ...spec.template, metadata: { ...metadata, annotations } } } };
};
