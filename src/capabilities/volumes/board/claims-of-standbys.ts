/** Connects the board's standbys with its copies, whose code is loaded only when the board has some. */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { Feed, Latest } from "#lib/feed.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  describeWaitForStandby,
  explainUnusableVolume,
  getCopyPlan,
  isPromotionOfPlan,
  type SitePromotion,
} from "../contract/copy-plan.ts";
import {
  type BoardClaim,
  type ClaimLookup,
  type ClaimProblem,
  findSiteSource,
  listBoardClaims,
  type SitePod,
  type StandbyClaims,
} from "../contract/standby-claims.ts";

/** The state of a copy on the standby. Without either field, the copy is ready to be promoted. */
export interface StandbyVolumeState {
  readonly volume: string;
  readonly problem?: ClaimProblem | undefined;
  readonly promoted?: SitePromotion | undefined;
}

export class ClaimsOfStandbys implements StandbyClaims {
  readonly changes: Feed<void>;
  readonly sitePods: Latest<readonly SitePod[]>;
  readonly #node: string;
  readonly #slice: () => ClaimLookup;
  #states: readonly StandbyVolumeState[] = [];

  constructor(node: string, slice: () => ClaimLookup, onError: (error: unknown) => void) {
    this.#node = node;
    this.#slice = slice;
    this.changes = new Feed(onError);
    this.sitePods = new Latest<readonly SitePod[]>([], onError);
  }

  setSitePods(pods: readonly SitePod[]): void {
    if (!sameJson(pods, this.sitePods.value)) this.sitePods.send(pods);
  }

  setStates(states: readonly StandbyVolumeState[]): void {
    if (sameJson(states, this.#states)) return;
    this.#states = states;
    this.changes.send();
  }

  /** Returns the board that has the volume by a decision of the site, as long as the fleet has not adopted that. */
  findSource(volume: PersistentVolume): string | undefined {
    const node = this.#node;
    const plan = getCopyPlan(volume);
    if (plan?.standby === undefined) return undefined;
    if (plan.standby.board !== node) return findSiteSource(plan, this.sitePods.value);
    return isPromotionOfPlan(this.#findState(volume)?.promoted, plan) ? node : undefined;
  }

  /**
   * Returns why a pod must not start on this board's volume, whose standby may have taken over unseen. `holdsPod` tells
   * whether this board may run the pod with that uid, which rules that out.
   */
  explainWaitForStandby(volume: PersistentVolume, holdsPod: (uid: string) => boolean): string | undefined {
    const { source, standby } = getCopyPlan(volume) ?? {};
    if (source !== this.#node || standby === undefined || (!standby.isAsked && holdsPod(standby.pod))) return undefined;
    const { namespace = "", name = "" } = volume.spec.claimRef ?? {};
    return describeWaitForStandby(source, standby.board, { namespace, name });
  }

  areClaimsHere(pod: Pod): boolean {
    return this.#listClaimsElsewhere(pod).length === 0;
  }

  findProblem(pod: Pod): ClaimProblem | undefined {
    return this.#listClaimsElsewhere(pod)
      .map((claim) => this.#findClaimProblem(claim, pod))
      .find((problem) => problem !== undefined);
  }

  #findClaimProblem({ claim, volume }: BoardClaim, pod: Pod): ClaimProblem | undefined {
    const node = this.#node;
    const { name } = claim.metadata;
    const { standby } = getCopyPlan(volume) ?? {};
    if (standby !== undefined && standby.pod !== pod.metadata.uid) {
      const message = `the claim ${name} comes along with another pod's standby: give each pod a claim of its own`;
      return { reason: "ClaimShared", message };
    }
    const state = standby?.board === node ? this.#findState(volume) : undefined;
    return state ? state.problem : { reason: "CopyMissing", message: `${node} has no copy of the claim ${name} yet` };
  }

  #listClaimsElsewhere(pod: Pod): readonly BoardClaim[] {
    return listBoardClaims(pod, this.#slice()).filter(
      ({ volume }) =>
        getCopyPlan(volume) === undefined ||
        explainUnusableVolume(volume, this.#node, this.findSource(volume)) !== undefined,
    );
  }

  #findState({ metadata }: PersistentVolume): StandbyVolumeState | undefined {
    return this.#states.find(({ volume }) => volume === metadata.name);
  }
}
