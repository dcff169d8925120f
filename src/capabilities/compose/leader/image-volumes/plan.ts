/** Decides which claims keep the `VOLUME`s of a Compose service's image, and which pod gets which. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { Job } from "#api/kinds/batch/job.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { ownBoardLabel } from "#api/rules/volumes/per-board-claims.ts";
import { contentVersion } from "#lib/content-version.ts";
import {
  annotationItems,
  appNameLabel,
  composeClaimSpec,
  fillAnnotation,
  projectLabel,
} from "../../contract/annotations.ts";
import {
  type ImageVolume,
  type ImageVolumeRecord,
  imageVolumePrefix,
  imageVolumeRecord,
  imageVolumesAnnotation,
  readImageVolumeRecord,
  unmountedVolumePaths,
  volumesAwaitingClaims,
} from "../../contract/image-volumes.ts";

/** On a pod of a service with such claims: its replica number, from 1. For a global service, its board. */
export const replicaAnnotation = "bramble.io/replica";

export type Workload = Deployment | DaemonSet | Job;

/** The workload of a Compose service. */
export interface Service {
  readonly namespace: string;
  readonly project: string;
  readonly name: string;
  /** The number of replicas, or undefined for a global service, which runs on every board. */
  readonly replicas: number | undefined;
  /** Whether an update starts the new pod before the old one ends, so that a claim cannot be handed over. */
  readonly overlaps: boolean;
}

/** Describes a workload as a Compose service; undefined if it does not come from a Compose file. */
export function toComposeService(workload: Workload): Service | undefined {
  const { namespace = "", labels } = workload.metadata;
  const project = labels?.[projectLabel];
  const name = workload.spec.template.metadata?.labels?.[appNameLabel];
  if (project === undefined || name === undefined) return undefined;
  const service = { namespace, project, name, overlaps: false };
  if (workload.kind === "DaemonSet") return { ...service, replicas: undefined };
  if (workload.kind === "Job") return { ...service, replicas: workload.spec.parallelism ?? 1 };
  const { replicas, strategy } = workload.spec;
  const overlaps = strategy.type !== "Recreate" && Number.parseInt(`${strategy.rollingUpdate?.maxSurge}`, 10) !== 0;
  return { ...service, replicas, overlaps };
}

export function imageVolumeMode({ overlaps }: Service): "claims" | "pod" {
  return overlaps ? "pod" : "claims";
}

/** The claims that back the service's VOLUMEs. Excludes claims of a same-named service in another project. */
export function claimsOfService(
  { project, name }: Service,
  claims: readonly PersistentVolumeClaim[],
): readonly PersistentVolumeClaim[] {
  return claims.filter((claim) => {
    const { labels, deletionTimestamp } = claim.metadata;
    const isOwn = labels?.[projectLabel] === project && labels[appNameLabel] === name;
    return isOwn && deletionTimestamp === undefined && readImageVolumeRecord(claim) !== undefined;
  });
}

/** Lists the replica IDs that `pod` may get. `podCount` limits the list, because `replicas` may far exceed the quota. */
function possibleReplicaIds({ replicas }: Service, pod: Pod, podCount: number): readonly string[] {
  if (replicas === undefined) return [boardOfPod(pod) ?? ""];
  return Array.from({ length: Math.min(replicas, podCount) }, (_, index) => `${index + 1}`);
}

/**
 * Gives the new `pod` the claims of a free replica number; returns undefined if none is free. The number of a
 * terminating pod counts as free: the claims are `ReadWriteOncePod`, so the scheduler makes the new pod wait.
 */
export function withImageVolumes(
  pod: Pod,
  service: Service,
  claims: readonly PersistentVolumeClaim[],
  siblings: readonly Pod[],
): Pod | undefined {
  const marked = { ...pod.metadata.annotations, [imageVolumesAnnotation]: imageVolumeMode(service) };
  if (claims.length === 0) return { ...pod, metadata: { ...pod.metadata, annotations: marked } };
  const staying = siblings.filter((other) => !isPodFinished(other) && !isTerminating(other));
  const taken = new Set(staying.map(({ metadata }) => metadata.annotations?.[replicaAnnotation]));
  const replicas = possibleReplicaIds(service, pod, staying.length + 1);
  const replica = replicas.find((each) => service.replicas === undefined || !taken.has(each));
  if (replica === undefined) return undefined;
  const added = replicaMounts(pod, claims, replica);
  const filled = [...annotationItems(pod.metadata, fillAnnotation), ...added.map(({ name }) => name)];
  const annotations = {
    ...marked,
    [replicaAnnotation]: replica,
    ...(filled.length > 0 && { [fillAnnotation]: filled.join(",") }),
    // When the service is scaled down, the pods with the highest replica numbers are deleted first.
    ...(service.replicas !== undefined && { "controller.kubernetes.io/pod-deletion-cost": `-${replica}` }),
  };
  const containers = pod.spec.containers.map((container) => {
    const own = added.filter((each) => each.container === container.name);
    const mounts = own.map(({ name, path }) => ({ name, mountPath: path }));
    return own.length === 0
      ? container
      : { ...container, volumeMounts: [...(container.volumeMounts ?? []), ...mounts] };
  });
  const volumes = added.map(({ name, claimName }) => ({ name, persistentVolumeClaim: { claimName } }));
  return {
    ...pod,
    metadata: { ...pod.metadata, annotations },
    spec: { ...pod.spec, containers, volumes: [...(pod.spec.volumes ?? []), ...volumes] },
  };
}

/** Lists the claim mounts of one replica, except at paths that the Compose file already mounts. */
function replicaMounts({ spec }: Pod, claims: readonly PersistentVolumeClaim[], replica: string) {
  const found = new Map<string, ImageVolume & { readonly claimName: string }>();
  for (const claim of claims.toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1))) {
    const kept = readImageVolumeRecord(claim);
    const container = spec.containers.find(({ name }) => name === kept?.container);
    if (kept?.replica !== replica || container === undefined) continue;
    for (const path of unmountedVolumePaths(container, [kept.path]))
      found.set(`${container.name} ${path}`, { container: container.name, path, claimName: claim.metadata.name });
  }
  return Array.from(found.values(), (each, index) => ({ ...each, name: `${imageVolumePrefix}${index + 1}` }));
}

/** Builds the missing claims for the pod that will replace `pod`, for every replica ID that it may get. */
export function planMissingClaims(
  pod: Pod,
  service: Service,
  claims: readonly PersistentVolumeClaim[],
  podsOfService: readonly Pod[],
): readonly PersistentVolumeClaim[] {
  const recordKey = (kept: ImageVolumeRecord | undefined) => `${kept?.replica} ${kept?.container} ${kept?.path}`;
  const present = new Set(claims.map((claim) => recordKey(readImageVolumeRecord(claim))));
  return possibleReplicaIds(service, pod, podsOfService.length)
    .flatMap((replica) => volumesAwaitingClaims(pod).map((volume) => ({ ...volume, replica })))
    .filter((kept) => !present.has(recordKey(kept)))
    .map((kept) => buildImageVolumeClaim(service, kept));
}

/** The labels that follow from the service. The replica of a global service is a board, which owns the claim. */
export function labelsOfClaim({ project, replicas }: Service, replica: string | undefined): Record<string, string> {
  return {
    [projectLabel]: project,
    ...(replicas === undefined && replica !== undefined && { [ownBoardLabel]: replica }),
  };
}

/** Builds the claim for one VOLUME. It has no owner reference, so it outlives the service like a named volume. */
function buildImageVolumeClaim(service: Service, kept: ImageVolumeRecord): PersistentVolumeClaim {
  const { namespace, project, name, replicas } = service;
  const { container, path, replica } = kept;
  const folder = path.slice(path.lastIndexOf("/") + 1);
  const words = [container, folder, ...(replica === "1" && replicas !== undefined ? [] : [replica])].join("-");
  const readable = words.toLowerCase().replaceAll(/[^a-z\d]+/g, "-");
  const hash = contentVersion(JSON.stringify([project, name, container, path, replica])).slice(0, 8);
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: {
      name: `${readable.slice(0, 54).replace(/-$/, "")}-${hash}`,
      namespace,
      labels: { ...labelsOfClaim(service, replica), [appNameLabel]: name },
      annotations: imageVolumeRecord.entry(kept),
    },
    spec: { ...composeClaimSpec, accessModes: ["ReadWriteOncePod"], volumeMode: "Filesystem" },
    status: {},
  };
}
