/** The claims of a pod that has a standby, for the leader and the boards (`docs/design/claim-copies.md#standbys`). */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { Feed } from "#lib/feed.ts";
import { defineService } from "#lib/parts/part-service.ts";
import type { CopyPlan } from "./copy-plan.ts";

/** Why a claim cannot come along with a standby. `reason` is one word, and `message` has the cause and its remedy. */
export interface ClaimProblem {
  readonly reason: string;
  readonly message: string;
}

export const standbyClaimsService = defineService<StandbyClaims>("claims of standbys");

/** The state of one pod that has a standby, as this board and its site see it. */
export interface SitePod {
  readonly podUid: string;
  /** Whether this board currently sees that the pod's holder is alive. */
  readonly isHolderSeen: boolean;
  /** Set once the site has made the standby `to` the holder, in place of `from`. */
  readonly takeover?: { readonly from: string; readonly to: string } | undefined;
}

export interface StandbyClaims {
  /**
   * Call this on every board with an order, at its start and after each change. After a takeover, the standby promotes
   * its copies, the former holder gives no pod its old data, and other keepers take their copies from the standby.
   */
  setSitePods(pods: readonly SitePod[]): void;
  /** On the standby: why the pod's claims could not come along now. Undefined if they could, or have done so. */
  findProblem(pod: Pod): ClaimProblem | undefined;
  /** On the standby: whether all claims of the pod are on this board, so that the pod can start. */
  areClaimsHere(pod: Pod): boolean;
  /** Sends when the result of `findProblem` or `areClaimsHere` may have changed. */
  readonly changes: Feed<void>;
}

/** Returns the plan's standby if the site has given it the pod, in place of the plan's source. */
export function findSiteSource({ source, standby }: CopyPlan, sitePods: readonly SitePod[]): string | undefined {
  const { takeover } = sitePods.find(({ podUid }) => podUid === standby?.pod) ?? {};
  return takeover?.from === source && takeover.to === standby?.board ? takeover.to : undefined;
}

export interface ClaimLookup {
  claim(namespace: string, name: string): PersistentVolumeClaim | undefined;
  persistentVolume(name: string): PersistentVolume | undefined;
}

export interface BoardClaim {
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume;
  readonly isEphemeral: boolean;
}

/**
 * Lists the pod's claims whose volumes Bramble has created on a board. Their node affinity names the holder, so ignore
 * it when choosing a standby. The scheduler's rules apply to all other claims.
 */
export function listBoardClaims(pod: Pod, objects: ClaimLookup): readonly BoardClaim[] {
  return claimsOfPod(pod).flatMap(({ name, isEphemeral }) => {
    const claim = objects.claim(pod.metadata.namespace ?? "", name);
    const volume = volumeOfClaim(claim, (named) => objects.persistentVolume(named));
    return claim && volume?.metadata.labels?.[boardLabel] !== undefined ? [{ claim, volume, isEphemeral }] : [];
  });
}
