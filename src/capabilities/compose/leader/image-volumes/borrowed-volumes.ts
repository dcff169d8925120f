/** `volumes_from`: gives a pod the claims that keep the `VOLUME`s of other services' images. */

import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { borrowedVolumePrefix } from "#api/pod-claims.ts";
import { appNameLabel } from "../../contract/annotations.ts";
import { readImageVolumeRecord, unmountedVolumePaths } from "../../contract/image-volumes.ts";
import { lifecycleAnnotation } from "../../contract/lifecycle.ts";
import { replicaAnnotation, type Workload } from "./plan.ts";

/**
 * Returns `pod` itself if it lacks no such claim. A path that the container mounts already stays as it is, so a service
 * keeps a claim that it has for its own image.
 */
export function withBorrowedVolumes(pod: Pod, claimsOf: (app: string) => readonly PersistentVolumeClaim[]): Pod {
  const { labels, annotations } = pod.metadata;
  let result = pod;
  for (const { container, app, lender, readOnly } of lifecycleAnnotation.read(pod).value?.volumesFrom ?? []) {
    // As with Docker, the first replica of another service lends its volumes.
    const replica = app === labels?.[appNameLabel] ? annotations?.[replicaAnnotation] : "1";
    for (const claim of claimsOf(app)) {
      const kept = readImageVolumeRecord(claim);
      if (kept?.container === lender && kept.replica === replica)
        result = addMount(result, { container, path: kept.path, claimName: claim.metadata.name, readOnly });
    }
  }
  return result;
}

interface BorrowedMount {
  readonly container: string;
  readonly path: string;
  readonly claimName: string;
  readonly readOnly: boolean | undefined;
}

function addMount(pod: Pod, { container, path, claimName, readOnly }: BorrowedMount): Pod {
  const { containers, volumes = [] } = pod.spec;
  const borrower = containers.find(({ name }) => name === container);
  if (borrower === undefined || unmountedVolumePaths(borrower, [path]).length === 0) return pod;
  const name = `${borrowedVolumePrefix}${volumes.length + 1}`;
  const volumeMounts = [...(borrower.volumeMounts ?? []), { name, mountPath: path, ...(readOnly && { readOnly }) }];
  return {
    ...pod,
    spec: {
      ...pod.spec,
      containers: containers.map((each) => (each === borrower ? { ...each, volumeMounts } : each)),
      volumes: [...volumes, { name, persistentVolumeClaim: { claimName } }],
    },
  };
}

/** The lender's pod decides on which board a new claim is made. It prefers one where its borrowers may run. */
export function withBoardsOfBorrowers(pod: Pod, borrowers: readonly Workload[]): Pod {
  const preferences = borrowers
    .map(({ spec }) => Object.entries(spec.template.spec.nodeSelector ?? {}))
    .filter((labels) => labels.length > 0)
    .map((labels) => labels.map(([key, value]) => ({ key, operator: "In" as const, values: [value] })))
    .map((matchExpressions) => ({ weight: 100, preference: { matchExpressions } }));
  if (preferences.length === 0) return pod;
  const { affinity } = pod.spec;
  const own = affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  const nodeAffinity = {
    ...affinity?.nodeAffinity,
    preferredDuringSchedulingIgnoredDuringExecution: [...own, ...preferences],
  };
  return { ...pod, spec: { ...pod.spec, affinity: { ...affinity, nodeAffinity } } };
}
