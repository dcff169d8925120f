/** Finds the data that was on a lost board, by application. */

import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { nameApplication } from "#api/rules/applications/application-name.ts";
import { findPodTemplate, matchReadObjects } from "#api/rules/applications/object-uses.ts";
import { listApplications } from "#api/rules/applications/read-applications.ts";
import { readClaimTies } from "#api/rules/applications/read-claim-ties.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { list, type RequestSession } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import { isTemporaryClaim } from "#capabilities/backups/contract/claim-backup.ts";
import type { PlacedClaim } from "#capabilities/volumes/contract/claim-siblings.ts";
import { writableHostPaths } from "#capabilities/volumes/contract/host-paths.ts";
import { dataMissingCondition } from "#capabilities/volumes/contract/volume-names.ts";
import { listDataFolders } from "../backup.ts";

/** An application with data on the board. Applications that share a claim count as one. */
export interface LostApplication {
  readonly namespace: string;
  /** For example `shop/shop`, or `the claim shop/data` if no application uses it. */
  readonly title: string;
  readonly claims: readonly [PlacedClaim, ...PlacedClaim[]];
  /** Its claims that have their data. */
  readonly others: readonly PlacedClaim[];
  /** The folders of the board to which its pods write. */
  readonly folders: readonly string[];
  readonly pods: readonly Pod[];
  /** Lists the claims that must be on one board with this one. */
  listNeighbours(claim: PlacedClaim): readonly string[];
}

/** A board that is online has lost only the data that it reports as missing, as after it got a new card. */
export async function findLostApplications(
  session: RequestSession,
  board: string,
  isOnline: boolean,
): Promise<LostApplication[]> {
  const volumes = await list(session, persistentVolumeResource);
  const namespaces = volumes.flatMap((volume) => (boardOf(volume) === board && volume.spec.claimRef?.namespace) || []);
  const isLost = (placed: PlacedClaim) => isLostOn(board, isOnline, placed);
  const found: LostApplication[] = [];
  for (const namespace of new Set(namespaces.sort()))
    found.push(...(await findInNamespace(session, namespace, volumes, isLost)));
  return found;
}

export function isLostOn(board: string, isOnline: boolean, placed: PlacedClaim): boolean {
  return placed.board === board && (!isOnline || isConditionTrue(placed.claim.status.conditions, dataMissingCondition));
}

function boardOf({ metadata }: PersistentVolume): string | undefined {
  return metadata.labels?.[boardLabel];
}

function usesAnyClaim(workload: PlainObject, claims: readonly PlacedClaim[]): boolean {
  const template = findPodTemplate(workload);
  return template !== undefined && claims.map(({ claim }) => claim).some(matchReadObjects(workload, template));
}

async function findInNamespace(
  session: RequestSession,
  namespace: string,
  volumes: readonly PersistentVolume[],
  isLost: (placed: PlacedClaim) => boolean,
): Promise<LostApplication[]> {
  const claims = await list(session, persistentVolumeClaimResource, {}, namespace);
  const pods = await list(session, podResource, {}, namespace);
  const ties = await readClaimTies(session.request, namespace, [...pods, ...claims, ...volumes]);
  const applications = await listApplications(session.request, namespace);
  const placed = claims.flatMap((claim) => {
    const volume = volumeOfClaim(claim, (name) => volumes.find(({ metadata }) => metadata.name === name));
    const board = volume && boardOf(volume);
    const isLasting = claim.metadata.deletionTimestamp === undefined && !isTemporaryClaim(claim);
    return volume !== undefined && board !== undefined && isLasting ? { claim, volume, board } : [];
  });
  const nameOf = ({ claim }: PlacedClaim) => ({ namespace, name: claim.metadata.name });
  const groups = Map.groupBy(placed, (each) => ties.ofOneMoment(nameOf(each)).join());
  return Array.from(groups.values()).flatMap((group): LostApplication[] => {
    const [first, ...rest] = group.filter(isLost);
    if (first === undefined) return [];
    const names = ties.ofOneMoment(nameOf(first));
    const users = applications.filter((each) => ties.ofApplication(each).some((name) => names.includes(name)));
    const own = pods.filter((pod) => claimsOfPod(pod).some(({ name }) => names.includes(name)));
    const mounted = own.flatMap(writableHostPaths).filter(({ board }) => board === first.board);
    // A stopped application has no pods, nor has a board that was removed.
    const workloads = users.flatMap((each) => each.workloads).filter((each) => usesAnyClaim(each, [first, ...rest]));
    const title = users.map(({ name }) => nameApplication({ namespace, name })).join(" and ");
    const lost: LostApplication = {
      namespace,
      title: title || `the claim ${namespace}/${first.claim.metadata.name}`,
      claims: [first, ...rest],
      others: group.filter((each) => !isLost(each)),
      folders: [
        ...new Set([
          ...mounted.map(({ path }) => path),
          ...listDataFolders({ namespace, workloads, parts: claims, shared: [] }),
        ]),
      ],
      pods: own,
      listNeighbours: (claim) => ties.onOneBoard(nameOf(claim)),
    };
    return [lost];
  });
}
