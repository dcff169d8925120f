/** The objects from which drains and the orders on claims are planned, and how they belong together. */
import type { Job } from "#api/kinds/batch/job.ts";
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { findClaimTies } from "#api/rules/applications/claim-ties.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import type { Workload } from "#api/rules/workload-template.ts";
import { boardLabel } from "#api/volume-names.ts";
import { memoize } from "#lib/memoize.ts";
import { findSiblingClaimNames } from "../../contract/claim-groups.ts";

export interface FleetState {
  readonly nodes: readonly Node[];
  readonly volumes: readonly PersistentVolume[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly pods: readonly Pod[];
  readonly classes: readonly StorageClass[];
  /** They tell which claims belong together, and where their pods may run, also while there are none. */
  readonly workloads: readonly Workload[];
  readonly jobs?: readonly Job[];
}

/** A volume, and the claim that it serves. A retained volume has none. */
export interface Member {
  readonly volume: PersistentVolume;
  readonly claim: PersistentVolumeClaim | undefined;
}

export function findNode({ nodes }: FleetState, name: string): Node | undefined {
  return nodes.find(({ metadata }) => metadata.name === name);
}

export function isConnected(fleet: FleetState, board: string): boolean {
  const node = findNode(fleet, board);
  return node !== undefined && isNodeReady(node);
}

export function findVolume({ volumes }: FleetState, name: string): PersistentVolume | undefined {
  return volumes.find(({ metadata }) => metadata.name === name);
}

export function boardOf({ metadata }: PersistentVolume): string | undefined {
  return metadata.labels?.[boardLabel];
}

export function withClaim(fleet: FleetState, volume: PersistentVolume): Member {
  const { namespace = "", name = "" } = volume.spec.claimRef ?? {};
  const claim = findClaim(fleet, namespace, name);
  const isServed = volumeOfClaim(claim, (named) => (named === volume.metadata.name ? volume : undefined)) !== undefined;
  return { volume, claim: isServed ? claim : undefined };
}

/** The name by which users know the data: that of the claim, if there is one. */
export function nameOf({ volume, claim }: Member): string {
  return (claim ?? volume).metadata.name;
}

const tiesOf = memoize(({ workloads, jobs = [], pods, claims, volumes }: FleetState) =>
  findClaimTies([...workloads, ...jobs, ...pods.filter((pod) => !isPodFinished(pod)), ...claims, ...volumes]),
);

/** Lists the volume first, and then the other volumes of the same pods that are on the same board. */
export function listGroup(fleet: FleetState, volume: PersistentVolume): readonly Member[] {
  const own = withClaim(fleet, volume);
  if (own.claim === undefined) return [own];
  const { namespace = "", name } = own.claim.metadata;
  const volumeOf = (claim: string) => findVolumeOfClaim(fleet, namespace, claim);
  return [own, ...listBeside(fleet, volume, findSiblingClaimNames({ namespace, name }, tiesOf(fleet), volumeOf))];
}

/** Lists the volume's group first, and then the other groups of its application that are on the same board. */
export function listApplicationGroups(fleet: FleetState, volume: PersistentVolume): readonly (readonly Member[])[] {
  const groups = [listGroup(fleet, volume)];
  const { namespace = "", name } = withClaim(fleet, volume).claim?.metadata ?? {};
  const names = name === undefined ? [] : tiesOf(fleet).ofOneMoment({ namespace, name });
  const isNew = (member: Member) =>
    !groups.flat().some((one) => one.volume.metadata.name === member.volume.metadata.name);
  for (const member of listBeside(fleet, volume, names))
    if (isNew(member)) groups.push(listGroup(fleet, member.volume).filter(isNew));
  return groups;
}

function listBeside(fleet: FleetState, volume: PersistentVolume, claims: readonly string[]): readonly Member[] {
  return claims
    .flatMap((claim) => findVolumeOfClaim(fleet, volume.spec.claimRef?.namespace ?? "", claim) ?? [])
    .filter((other) => boardOf(other) === boardOf(volume))
    .map((other) => withClaim(fleet, other))
    .filter(({ claim }) => claim?.metadata.deletionTimestamp === undefined);
}

function findVolumeOfClaim(fleet: FleetState, namespace: string, claim: string): PersistentVolume | undefined {
  return volumeOfClaim(findClaim(fleet, namespace, claim), (named) => findVolume(fleet, named));
}

export function listPodsOf({ pods }: FleetState, members: readonly Pick<Member, "claim">[]): readonly Pod[] {
  return pods.filter(
    (pod) =>
      !isPodFinished(pod) &&
      members.some(({ claim }) => usesClaim(pod, claim?.metadata.namespace, claim?.metadata.name)),
  );
}

export function usesClaim(pod: Pod, namespace: string | undefined, claim: string | undefined): boolean {
  return pod.metadata.namespace === namespace && claimsOfPod(pod).some(({ name }) => name === claim);
}

export function findClaim({ claims }: FleetState, namespace: string, name: string): PersistentVolumeClaim | undefined {
  return claims.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name);
}
