/** Finds the other claims of a claim's pods and of its application, which are promoted and moved with it. */
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { readClaimTies } from "#api/rules/applications/read-claim-ties.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { list, type RequestSession } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import { findSiblingClaimNames } from "./claim-groups.ts";

export interface BoundClaim {
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume;
}

export interface PlacedClaim extends BoundClaim {
  readonly board: string;
}

/** Only claims whose volumes Bramble has created, on any board. */
export interface TiedClaims {
  /** The other claims of the same pods, which must be on the same board. */
  readonly siblings: readonly PlacedClaim[];
  /** The application's remaining claims, whose data must be from the same moment. */
  readonly companions: readonly PlacedClaim[];
}

export async function findTiedClaims(
  session: RequestSession,
  { metadata }: PersistentVolumeClaim,
): Promise<TiedClaims> {
  const { name, namespace = "default" } = metadata;
  const pods = (await list(session, podResource, {}, namespace)).filter((pod) => !isPodFinished(pod));
  const claims = await list(session, persistentVolumeClaimResource, {}, namespace);
  const volumes = await list(session, persistentVolumeResource);
  const findPlacedClaim = (wanted: string) => {
    const claim = claims.find((one) => one.metadata.name === wanted);
    const volume = volumeOfClaim(claim, (named) => volumes.find((one) => one.metadata.name === named));
    const board = volume?.metadata.labels?.[boardLabel];
    return claim && volume && board !== undefined ? { claim, volume, board } : undefined;
  };
  const ties = await readClaimTies(session.request, namespace, [...pods, ...claims, ...volumes]);
  const siblings = findSiblingClaimNames({ namespace, name }, ties, (other) => findPlacedClaim(other)?.volume);
  const companions = ties.ofOneMoment({ namespace, name }).filter((one) => one !== name && !siblings.includes(one));
  const place = (names: readonly string[]) => names.flatMap((one) => findPlacedClaim(one) ?? []);
  return { siblings: place(siblings), companions: place(companions) };
}

/** Returns a warning if the claim gets its data on `board`, while its pods need a claim on another board. */
export async function describeSplitClaimGroup(
  session: RequestSession,
  claim: PersistentVolumeClaim,
  board: string,
): Promise<string | undefined> {
  const { siblings } = await findTiedClaims(session, claim);
  const other = siblings.find((sibling) => sibling.board !== board)?.board;
  if (other === undefined) return undefined;
  const names = joinClaimNames(siblings.filter((sibling) => sibling.board === other));
  const move = `bramble volume move ${claim.metadata.name} -n ${claim.metadata.namespace} --to ${other}`;
  return `Warning: its pods wait, because they also need ${names} on ${other}: restore that data on ${board} too, or run \`${move}\`\n`;
}

export function joinClaimNames(claims: readonly BoundClaim[]): string {
  return claims.map(({ claim }) => claim.metadata.name).join(", ");
}
