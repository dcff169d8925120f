/** Reads the desired number of pods from the `scale` subresource of the objects that control them. */
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { OwnerReference } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { ApiClient } from "#client/api-client.ts";
import { findScale } from "#client/find-scale.ts";
import type { Scale } from "./plan.ts";

/** Sums the desired replicas of the pods' controllers. Returns `unknown` if one is missing, and throws on API errors. */
export async function sumOwnerReplicas(client: ApiClient, pods: readonly Pod[], signal: AbortSignal): Promise<Scale> {
  const replicasByUid = new Map<string, number>();
  const seen = new Set<string>();
  for (const pod of pods) {
    const direct = controllerOf(pod);
    if (direct === undefined || seen.has(direct.uid)) continue;
    seen.add(direct.uid);
    const namespace = pod.metadata.namespace ?? "";
    const owner = (await findOwningDeployment(client, namespace, direct, signal)) ?? direct;
    if (replicasByUid.has(owner.uid)) continue;
    const scale = await readOwnerScale(client, namespace, owner, pod.metadata.name, signal);
    if (scale.type === "unknown") return scale;
    replicasByUid.set(owner.uid, scale.replicas);
  }
  return { type: "known", replicas: Array.from(replicasByUid.values()).reduce((sum, replicas) => sum + replicas, 0) };
}

/** Finds a ReplicaSet's Deployment. Its `replicas` counts, as several ReplicaSets have pods during a rollout. */
async function findOwningDeployment(
  client: ApiClient,
  namespace: string,
  owner: OwnerReference,
  signal: AbortSignal,
): Promise<OwnerReference | undefined> {
  if (owner.kind !== "ReplicaSet" || !owner.apiVersion.startsWith("apps/")) return undefined;
  const set = await client.find(replicaSetResource, { namespace, name: owner.name }, signal);
  return set === undefined || set.metadata.uid !== owner.uid ? undefined : controllerOf(set);
}

async function readOwnerScale(
  client: ApiClient,
  namespace: string,
  owner: OwnerReference,
  podName: string,
  signal: AbortSignal,
): Promise<Scale> {
  const found = await findScale(client, namespace, owner, signal);
  switch (found.type) {
    case "found":
      return { type: "known", replicas: found.scale.spec.replicas };
    case "missing":
      return { type: "unknown", why: `found no controllers for pod "${podName}"` };
    case "unscalable":
      return { type: "unknown", why: found.why };
  }
}
