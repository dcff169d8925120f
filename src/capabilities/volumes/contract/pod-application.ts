/**
 * Finds the application of a pod. Its template decides where the next pod may run: after a change of the template, the old
 * pod remains for as long as its board is offline, or the new pod waits for its data.
 */
import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { apiPath } from "#api/api-path.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { RequestSession } from "#api/typed-requests.ts";

export interface ApplicationPlace {
  readonly namespace: string;
  readonly resource: string;
  readonly name: string;
}

interface PodApplication {
  readonly place: ApplicationPlace;
  /** Undefined for a paused Deployment, which still creates its pods from an earlier template. */
  readonly podSpec: PodSpec | undefined;
}

/** The server has validated the workload, and its whole schema is too large for the dashboard. */
const workloadSchema = z.object({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: z.custom<ApiObject["metadata"]>(),
  spec: z.object({ paused: z.boolean().optional(), template: z.object({ spec: z.custom<PodSpec>() }) }),
});

/** Returns the pod's Deployment, ReplicaSet, StatefulSet or DaemonSet; undefined if it has none that the user may read. */
export async function findApplicationOfPod(
  session: RequestSession,
  owned: ApiObject,
): Promise<PodApplication | undefined> {
  const owner = controllerOf(owned);
  if (owner?.apiVersion !== "apps/v1") return undefined;
  const { namespace = "default" } = owned.metadata;
  const place = { namespace, resource: `${owner.kind.toLowerCase()}s`, name: owner.name };
  try {
    const workload = workloadSchema.parse(await session.request({ method: "GET", path: apiPath(place) }));
    const hasDeployment = owner.kind === "ReplicaSet" && controllerOf(workload)?.kind === "Deployment";
    if (hasDeployment) return await findApplicationOfPod(session, workload);
    return { place, podSpec: workload.spec.paused === true ? undefined : workload.spec.template.spec };
  } catch (thrown) {
    if (thrown instanceof ApiError && (thrown.reason === "NotFound" || thrown.reason === "Forbidden")) return undefined;
    throw thrown;
  }
}
