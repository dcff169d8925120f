/**
 * Decides when a workload's old pods must end before its new ones start, because two servers on the same files destroy a
 * database (`docs/design/claim-copies.md`).
 */

import type { DaemonSet } from "../kinds/apps/daemon-set.ts";
import type { Deployment } from "../kinds/apps/deployment.ts";
import type { PersistentVolumeClaim } from "../kinds/persistent-volume-claim.ts";
import type { PodTemplateSpec } from "../kinds/pod-template.ts";
import type { Volume } from "../kinds/volume.ts";
import { isZeroAmount } from "../validation/share.ts";
import { asApplicationDataPath } from "./volumes/data-path.ts";

/** Set by the fleet on a pod template: the updates that it has taken, and the images that the user had written. */
export const takenUpdatesAnnotation = "bramble.io/taken-updates";

/** A pod, or a template of pods. */
type Version = Pick<PodTemplateSpec, "metadata">;

/** The claims of the fleet, by `NAMESPACE/NAME`. */
export interface Claims {
  get(key: string): PersistentVolumeClaim | undefined;
}

/** Returns the Deployment as it is carried out: a single replica with data of its own gets the strategy `Recreate`. */
export function withOneWriter(deployment: Deployment, claims: Claims): Deployment {
  const { namespace = "" } = deployment.metadata;
  const hasOwnData = listWrittenData(deployment.spec.template).some((each) => !isSharedClaim(each, namespace, claims));
  return hasOwnData && !toleratesWriters(deployment) ? withRecreateStrategy(deployment) : deployment;
}

export function withRecreateStrategy(deployment: Deployment): Deployment {
  return { ...deployment, spec: { ...deployment.spec, strategy: { type: "Recreate" } } };
}

/**
 * Whether the author has said that several pods may write the same data: by replicas, or by a strategy that starts the new
 * pod first. The default `maxSurge` says nothing, because every Deployment and every export of one has it.
 */
export function toleratesWriters({ spec: { replicas, strategy } }: Deployment): boolean {
  if (replicas > 1 || strategy.rollingUpdate === undefined) return replicas > 1;
  const { maxSurge, maxUnavailable } = strategy.rollingUpdate;
  return maxSurge === "25%" ? isZeroAmount(maxUnavailable) : !isZeroAmount(maxSurge);
}

/** Whether the DaemonSet's author has asked that a new pod starts beside the old one. */
export function hasSurge({ spec: { updateStrategy } }: DaemonSet): boolean {
  const { type, rollingUpdate } = updateStrategy;
  return type === "RollingUpdate" && rollingUpdate !== undefined && !isZeroAmount(rollingUpdate.maxSurge);
}

export function isSharedClaim({ persistentVolumeClaim }: Volume, namespace: string, claims: Claims): boolean {
  const claim = persistentVolumeClaim && claims.get(`${namespace}/${persistentVolumeClaim.claimName}`);
  return claim?.spec.accessModes?.includes("ReadWriteMany") === true;
}

/** Whether the fleet's update, or its undo, lies between two versions of a workload. */
function differByUpdate(one: Version, other: Version): boolean {
  return one.metadata?.annotations?.[takenUpdatesAnnotation] !== other.metadata?.annotations?.[takenUpdatesAnnotation];
}

/**
 * The fleet's own updates run unattended, so they end the old pods first under any strategy. `present` are the versions that
 * have pods, also terminating ones, or are about to get some.
 */
export function endsWritersFirst(workload: Deployment | DaemonSet, present: readonly Version[]): boolean {
  return present.some((version) => differByUpdate(version, workload.spec.template)) && hasExclusiveData(workload);
}

/** Whether the pods write lasting data that two versions must not share. Replicas are meant to share an NFS export. */
export function hasExclusiveData(workload: Deployment | DaemonSet): boolean {
  const hasReplicas = workload.kind === "Deployment" && workload.spec.replicas > 1;
  return listWrittenData(workload.spec.template).some(({ nfs }) => nfs === undefined || !hasReplicas);
}

/** Lists the claims, NFS exports and host paths to which a container can write. */
export function listWrittenData(template: PodTemplateSpec): readonly Volume[] {
  const written = listWrittenMounts(template);
  return (template.spec.volumes ?? []).filter((volume) => written.includes(volume.name) && isLastingData(volume));
}

/** Lists the names of the volumes that a container mounts without `readOnly`. */
export function listWrittenMounts({ spec: { containers, initContainers = [] } }: PodTemplateSpec): readonly string[] {
  return [...containers, ...initContainers].flatMap(({ volumeMounts = [], volumeDevices = [] }) =>
    [...volumeMounts.filter(({ readOnly }) => !readOnly), ...volumeDevices].map(({ name }) => name),
  );
}

function isLastingData({ persistentVolumeClaim, nfs, hostPath }: Volume): boolean {
  const source = persistentVolumeClaim ?? nfs;
  if (source !== undefined) return source.readOnly !== true;
  return hostPath !== undefined && asApplicationDataPath(hostPath.path, hostPath.type) !== undefined;
}
