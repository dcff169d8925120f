/** What the forms for a workload's image and variables share: reading the workload, and telling when its pods get a change. */
import { z } from "zod";
import { apiPath, groupOf } from "#api/api-path.ts";
import { type PlainObject, plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import type { ObjectPlace } from "../routes.ts";
import type { Action, KubeApi } from "./kube-api.ts";

/** A Job's template is immutable, and a ReplicaSet does not replace its pods. */
export function isChangeable({ resource }: ObjectPlace): boolean {
  return ["deployments", "daemonsets", "statefulsets", "cronjobs"].includes(resource);
}

export function buildPatchAction({
  namespace,
  resource,
  name,
}: Omit<ObjectPlace, "name"> & { readonly name?: string }): Action {
  return { verb: "patch", group: groupOf(resource), resource, namespace, ...(name !== undefined && { name }) };
}

/** Throws `ApiError`. */
export async function readWorkload(api: KubeApi, place: ObjectPlace): Promise<PlainObject> {
  return plainObjectSchema.parse((await api.request({ method: "GET", path: apiPath(place) })).body);
}

const specSchema = z.object({
  paused: z.boolean().optional(),
  updateStrategy: z.object({ type: z.string().optional() }).optional(),
});

export function isUpdatedOnDelete({ spec }: PlainObject): boolean {
  return specSchema.parse(spec).updateStrategy?.type === "OnDelete";
}

/** Says when the pods get a change; undefined if they restart for it at once. */
export function describeDelay(workload: PlainObject): string | undefined {
  const { kind, spec } = workload;
  if (kind === "CronJob") return "No pod restarts. The next Job gets the change.";
  if (specSchema.parse(spec).paused === true) return "The rollout is paused, so the pods restart when you resume it.";
  if (isUpdatedOnDelete(workload))
    return "The update strategy is OnDelete, so a pod gets the change when you delete it.";
  return undefined;
}

/** Says how a change of the template reaches the pods. */
export function describeRollout(workload: PlainObject): string {
  return describeDelay(workload) ?? `All pods of ${workload.metadata.name} restart, following its rules for rollouts.`;
}
