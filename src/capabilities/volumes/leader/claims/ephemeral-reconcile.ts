/** Creates the claims of pods' ephemeral volumes. The garbage collector deletes them with their pods. */
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { claimOfVolume } from "#api/pod-claims.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController } from "#client/define-controller.ts";
import { isAlreadyExists } from "#client/refusal.ts";

export function ephemeralClaimsController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const pods = informers.for(podResource);
  const claims = informers.for(persistentVolumeClaimResource);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const pod = pods.cache.get(key);
    if (pod === undefined || isPodFinished(pod) || isTerminating(pod)) return done;
    for (const claim of buildEphemeralClaims(pod)) {
      if (claims.cache.get(`${claim.metadata.namespace}/${claim.metadata.name}`) !== undefined) continue;
      await client.create(persistentVolumeClaimResource, claim, signal).catch((thrown: unknown) => {
        // Ignores AlreadyExists: the cache is behind, or the name is taken and the scheduler reports that.
        if (!isAlreadyExists(thrown)) throw thrown;
      });
    }
    return done;
  }

  return defineController(context, {
    name: "volumes/ephemeral",
    concurrency: 4,
    for: podResource,
    watches: [],
    reconcile,
  });
}

export function buildEphemeralClaims(pod: Pod): readonly PersistentVolumeClaim[] {
  return (pod.spec.volumes ?? []).flatMap((volume) => buildEphemeralClaim(pod, volume) ?? []);
}

function buildEphemeralClaim(pod: Pod, volume: Volume): PersistentVolumeClaim | undefined {
  const template = volume.ephemeral?.volumeClaimTemplate;
  const claim = claimOfVolume(pod, volume);
  if (template === undefined || claim === undefined) return undefined;
  const { name, namespace, uid = "" } = pod.metadata;
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: {
      ...template.metadata,
      name: claim.name,
      namespace,
      ownerReferences: [{ apiVersion: "v1", kind: "Pod", name, uid, controller: true, blockOwnerDeletion: true }],
    },
    spec: template.spec,
    status: {},
  };
}
