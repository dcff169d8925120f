/**
 * Keeps a role in one namespace from becoming root on the boards. Where the namespace sets no Pod Security level, a user
 * without rights in the whole fleet may write and enter only pods that meet `baseline`. Other people's pods go on running.
 */

import { ApiError } from "#api/api-error.ts";
import { isPod } from "#api/kinds/kind-guards.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { podTemplateSpecSchema } from "#api/kinds/pod-template.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { specReferences } from "#api/pod-references.ts";
import { listAddedSources } from "#api/rules/added-variables.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { allContainers, type CheckedPod, type Violation } from "#api/rules/pod-security/check.ts";
import { podSecurityViolations } from "#api/rules/pod-security/evaluate.ts";
import { hasPodSecurityLevel } from "#api/rules/pod-security/namespace-policies.ts";
import { digestTemplate } from "#api/rules/template-essence.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { sameJson } from "#lib/same-json.ts";
import { objectKey } from "../storage/object-key.ts";
import { readCollection } from "../storage/object-store.ts";
import type { AdmissionContext, AdmissionRequest, Submitted, ValidatingStep } from "./admission.ts";
import { hasRight } from "./has-right.ts";
import { buildPodSecurityCause, templateOf } from "./pod-security.ts";
import { refuseServedPorts } from "./service-addresses.ts";

const valueKinds = ["ConfigMap", "Secret"];
const kindsWithPods = ["Pod", "Deployment", "DaemonSet", "StatefulSet", "Job", "CronJob", "BoardJob"];

export const checkAuthor: ValidatingStep = (context, request) => {
  const { operation, subresource, namespace, object } = request;
  const changesPods = subresource === undefined || subresource === "ephemeralcontainers";
  if (object === undefined || namespace === undefined || operation === "DELETE" || !changesPods) return undefined;
  if (object.apiVersion === "v1" && valueKinds.includes(object.kind))
    return checkWrittenValues(context, request, object);
  return isPod(object) || templateOf(object) !== undefined ? checkWrittenPod(context, request, object) : undefined;
};

async function checkWrittenPod(context: AdmissionContext, request: Submitted, object: ApiObject): Promise<undefined> {
  if (!(await isLimited(context, request))) return;
  const pod = readPod(object);
  const former = request.oldObject && readPod(request.oldObject);
  const addsTheSame = request.oldObject && sameJson(listAddedSources(object), listAddedSources(request.oldObject));
  if (pod === undefined || (former !== undefined && addsTheSame && runsTheSame(pod, former, isPod(object)))) return;
  // A Compose service's ports are judged like those of a LoadBalancer, which take the same place.
  const isService = object.metadata.labels?.[composeProjectLabel] !== undefined;
  refuseViolations(request, isService ? findViolationsBesidePorts(pod) : findViolations(pod));
  const known = former === undefined ? [] : listHostPorts(former);
  const added = listHostPorts(pod).filter((port) => !known.includes(port));
  await refuseServedPorts(context, request, added, "boards");
}

/** A pod's variables and files decide what it runs, so they count as a part of the pod. */
async function checkWrittenValues(
  context: AdmissionContext,
  request: Submitted,
  object: ApiObject,
): Promise<undefined> {
  const { oldObject, namespace } = request;
  if (sameJson(readValues(object), oldObject && readValues(oldObject)) || !(await isLimited(context, request))) return;
  const names = [object.metadata.name, object.metadata.labels?.[variantOfLabel]];
  for (const resource of context.builtInKinds.stored.filter(({ kind }) => kindsWithPods.includes(kind)))
    for (const { object: user } of await readCollection(context.fleet, resource, namespace)) {
      const pod = readPod(user);
      if (pod === undefined || (isPod(user) && isPodFinished(user))) continue;
      const isRead = [...specReferences(pod.spec), ...listAddedSources(user)].some(
        ({ kind, name }) => kind === object.kind && names.includes(name),
      );
      if (isRead)
        refuseViolations(
          request,
          findViolationsBesidePorts(pod),
          `the ${user.kind} ${user.metadata.name} reads it, and `,
        );
    }
}

/** The labels and annotations of a variant choose its boards. */
function readValues({ metadata, ...content }: ApiObject): unknown {
  return metadata.labels?.[variantOfLabel] === undefined ? content : [content, metadata.labels, metadata.annotations];
}

/** Refuses to enter a pod that its user could not have written, or the board's network through it. Throws `ApiError`. */
export async function checkPodEntry(context: AdmissionContext, request: AdmissionRequest): Promise<void> {
  const { subresource, namespace = "", name } = request;
  if (request.resource.plural !== "pods" || !(await isLimited(context, request))) return;
  const pod = (await context.fleet.get(objectKey(podResource, { namespace, name })))?.object;
  if (pod === undefined || !isPod(pod)) return;
  if (subresource === "exec" || subresource === "attach" || pod.spec.hostNetwork)
    refuseViolations(request, findViolationsBesidePorts(pod));
}

/** Whoever may make the same request in every namespace could make it in `kube-system`, and so is not limited. */
async function isLimited(context: AdmissionContext, request: AdmissionRequest): Promise<boolean> {
  const { group, plural: resource } = request.resource;
  const { operation, subresource = "" } = request;
  for (const verb of operation === "UPDATE" ? ["patch", "update"] : ["create"])
    if (await hasRight(context, request, { verb, group, resource, subresource })) return false;
  const namespace = await context.fleet.get(objectKey(namespaceResource, { name: request.namespace ?? "" }));
  return !hasPodSecurityLevel(namespace?.object.metadata.labels);
}

function readPod(object: ApiObject): CheckedPod | undefined {
  return isPod(object) ? object : podTemplateSpecSchema.safeParse(templateOf(object)).data;
}

/** A user may restart, stop and label what somebody else has written. Annotations count, because some of them are commands. */
function runsTheSame(one: CheckedPod, other: CheckedPod, isRunning: boolean): boolean {
  if (!isRunning) return digestTemplate(one) === digestTemplate(other);
  return sameJson([one.spec, one.metadata?.annotations], [other.spec, other.metadata?.annotations]);
}

function findViolations(pod: CheckedPod): readonly Violation[] {
  return podSecurityViolations(pod, { level: "baseline", version: "latest" });
}

function findViolationsBesidePorts(pod: CheckedPod): readonly Violation[] {
  return findViolations(pod).filter(({ reason }) => reason !== "hostPort");
}

function listHostPorts(pod: CheckedPod): readonly string[] {
  return allContainers(pod)
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ hostPort, protocol }) => (hostPort ? `${hostPort}/${protocol}` : []));
}

function refuseViolations(
  { resource, name, namespace }: AdmissionRequest,
  violations: readonly Violation[],
  subject = "",
): void {
  if (violations.length === 0) return;
  const label = `bramble label namespace ${namespace} pod-security.kubernetes.io/enforce=privileged`;
  const cause = buildPodSecurityCause("baseline:latest", violations);
  const why = `${subject}${cause.message}. Such a pod can reach its board, so it needs a role in the whole fleet. An administrator can allow it for every user of the namespace: ${label}`;
  throw ApiError.forbidden(resource, name, why, [cause]);
}
