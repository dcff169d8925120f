/** Stops, starts and restarts one workload. Each function throws `ApiError` if it is refused. */
import { z } from "zod";
import { pathOfObject } from "../api-path.ts";
import { type ContainerOrder, containerOrderAnnotation, hasStopOrder } from "../rules/container-order.ts";
import type { PlainObject } from "../rules/manifests/manifest-object.ts";
import { setWorkloadStopped, stoppedReplicasAnnotation } from "../rules/stopped-workload.ts";
import { restartedAtKey } from "../rules/template-essence.ts";
import { readWorkloadState } from "../rules/workload-state.ts";
import type { SendRequest } from "../send-request.ts";
import { applyObject } from "./apply-object.ts";
import { deleteObject, mergePatch } from "./plain-objects.ts";

/** The boards follow the order only for a Compose service that is no Job. */
export async function orderContainers(
  send: SendRequest,
  workload: PlainObject,
  order: Omit<ContainerOrder, "serial">,
): Promise<void> {
  // Each order changes the workload, so no two have the same version.
  const annotations = containerOrderAnnotation.entry({ ...order, serial: workload.metadata.resourceVersion ?? "" });
  await mergePatch(send, pathOfObject(workload), { metadata: { annotations } }, { fieldManager: "bramble" });
}

export function setStopped(send: SendRequest, workload: PlainObject, isStopped: boolean): Promise<void> {
  if (!isStopped && hasStopOrder(workload)) return orderContainers(send, workload, { action: "start" });
  return setWorkloadStopped(workload, isStopped, (patch, fieldManager) =>
    mergePatch(send, pathOfObject(workload), patch, { fieldManager }),
  );
}

/** Says why a workload that does not run is not started together with others; undefined if it is. */
export function findReasonToRest(workload: PlainObject): string | undefined {
  const { kind, metadata } = workload;
  if (hasStopOrder(workload)) return undefined;
  const hasReplicas = kind === "Deployment" || kind === "StatefulSet";
  if (hasReplicas && !metadata.annotations?.[stoppedReplicasAnnotation]) return "has no replicas";
  return readWorkloadState(workload) === "completed" ? "has completed" : undefined;
}

/** Starts a workload that is stopped, or a Job that has ended. */
export function startWorkload(send: SendRequest, workload: PlainObject): Promise<void> {
  return readWorkloadState(workload) === "stopped" ? setStopped(send, workload, false) : recreateJob(send, workload);
}

/** Replaces the pods of a workload that runs. */
export async function restartWorkload(send: SendRequest, workload: PlainObject, nowMs: number): Promise<void> {
  if (workload.kind === "Job") return recreateJob(send, workload);
  const annotations = { [restartedAtKey]: new Date(nowMs).toISOString() };
  const patch = { spec: { template: { metadata: { annotations } } } };
  await mergePatch(send, pathOfObject(workload), patch, { fieldManager: "bramble" });
}

const jobSchema = z.looseObject({
  template: z.looseObject({ metadata: z.looseObject({ labels: z.record(z.string(), z.string()) }) }),
});

/** A Job cannot run twice, so it is replaced. The copy has the same field manager, so that applies still change and prune it. */
async function recreateJob(send: SendRequest, job: PlainObject): Promise<void> {
  const { apiVersion, kind } = job;
  const { name, namespace, labels, annotations, managedFields = [] } = job.metadata;
  const { selector: _, template, ...spec } = jobSchema.parse(job["spec"]);
  const given = Object.entries(template.metadata.labels).filter(([key]) => !/(controller-uid|job-name)$/.test(key));
  const body = {
    apiVersion,
    kind,
    metadata: { name, namespace, labels, annotations },
    spec: { ...spec, template: { ...template, metadata: { ...template.metadata, labels: Object.fromEntries(given) } } },
  };
  const fieldManager = managedFields.find(({ operation }) => operation === "Apply")?.manager ?? "bramble";
  await deleteObject(send, job);
  await applyObject(send, pathOfObject(job), body, { fieldManager });
}
