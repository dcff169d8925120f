/**
 * The claims of a pod that has a standby: the leader's real planner and the boards' real code. The caller plays the
 * site and the pod, and decides when slices and reports arrive.
 */
import type { Pod } from "#api/kinds/pod.ts";
import { boardLabel } from "#api/volume-names.ts";
import { ClaimsOfStandbys } from "#capabilities/volumes/board/claims-of-standbys.ts";
import type { PlannedVolume } from "#capabilities/volumes/board/copies/ports.ts";
import { type CopyPlan, copyPlanOrder, oldDataName } from "#capabilities/volumes/contract/copy-plan.ts";
import type { CopyReport } from "#capabilities/volumes/contract/copy-report.ts";
import type { CopySettings } from "#capabilities/volumes/contract/copy-settings.ts";
import type { ClaimLookup, SitePod } from "#capabilities/volumes/contract/standby-claims.ts";
import type { StandbyRoles } from "#capabilities/volumes/contract/volume-additions.ts";
import { isPodBeingAdopted } from "#capabilities/volumes/leader/copies/adoption.ts";
import { computeCopiedCondition } from "#capabilities/volumes/leader/copies/condition.ts";
import type { CopyFacts } from "#capabilities/volumes/leader/copies/facts.ts";
import { planCopies } from "#capabilities/volumes/leader/copies/plan.ts";
import type { Clock } from "#lib/clock.ts";
import type { Random } from "#lib/random.ts";
import { sameJson } from "#lib/same-json.ts";
import { makeClaim, makePod, makeVolume } from "#test/support/client/objects.ts";
import { Sightings } from "../sometimes.ts";
import type { Claim } from "./pod-fleet.ts";
import { SimulatedBoard } from "./simulated-board.ts";

export interface SiteVolumeOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** The volumes begin on the first of these boards. */
  readonly boards: readonly string[];
  readonly claims: readonly string[];
  readonly settings: CopySettings;
  canReach(from: string, to: string): boolean;
}

/** The fleet as the leader sees it. */
export interface LeaderView {
  readonly pod: { readonly uid: string; readonly board: string } | undefined;
  /** The roles in the pod's Standby, if it has one. */
  readonly roles: Omit<StandbyRoles, "pod"> | undefined;
  /** Returns for how long the board has been offline; undefined while it is Ready. */
  awayMs(board: string): number | undefined;
}

interface Slice {
  readonly volumes: readonly PlannedVolume[];
  readonly objects: ClaimLookup;
}

export class SiteVolumes {
  readonly sightings = new Sightings();
  readonly boards: readonly SimulatedBoard[];
  readonly claims: readonly Claim[];
  /** The directories for which the leader has created a claim, each as `board path`. */
  readonly asides = new Set<string>();
  readonly #options: SiteVolumeOptions;
  readonly #reports = new Map<string, ReadonlyMap<string, CopyReport>>();
  readonly #slices = new Map<string, Slice>();
  readonly #services = new Map<string, ClaimsOfStandbys>();
  readonly #pod: Pod;
  #slice: Slice;

  constructor(options: SiteVolumeOptions) {
    const { clock, random, settings, canReach } = options;
    this.#options = options;
    const reach = (from: SimulatedBoard, to: string) => (canReach(from.name, to) ? this.board(to) : undefined);
    this.boards = options.boards.map((name) => new SimulatedBoard(name, { clock, random, reach }));
    this.claims = options.claims.map((name) => ({ name, settings, asked: {}, round: { key: undefined, sinceMs: 0 } }));
    const volumes = options.claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
    this.#pod = makePod("app", { spec: { volumes } });
    this.#slice = this.#buildSlice();
  }

  /** The boards of the volumes, by the leader's plans. */
  get sources(): readonly string[] {
    return this.claims.map((claim) => this.#getSource(claim));
  }

  board(name: string): SimulatedBoard {
    const board = this.boards.find((one) => one.name === name);
    if (board === undefined) throw new Error(`there is no board ${name}`);
    return board;
  }

  /** Boots a board. Cut its power with `board(name).losePower()`. */
  start(name: string): Promise<void> {
    const readSlice = () => (this.#slices.get(name) ?? this.#slice).objects;
    this.#services.set(name, new ClaimsOfStandbys(name, readSlice, (error) => void Promise.reject(error)));
    return this.board(name).start(this.#reports.get(name) ?? new Map());
  }

  sendSlice(name: string): void {
    this.#slices.set(name, this.#slice);
  }

  takeReport(name: string): void {
    const { copies } = this.board(name);
    if (copies !== undefined) this.#reports.set(name, copies.reports);
  }

  /** Runs the board's loop once. Call it about every second, and let promises settle in between. */
  reconcileBoard(name: string, isInStep: boolean, sitePods: readonly SitePod[]): void {
    const { copies } = this.board(name);
    const service = this.#services.get(name);
    if (copies === undefined || service === undefined) return;
    service.setSitePods(sitePods);
    copies.update(this.#slices.get(name)?.volumes ?? [], isInStep, [], sitePods);
    service.setStates(copies.standbyStates);
  }

  /** Returns why the board could not take the pod over, in one word. */
  findProblem(name: string, podUid: string): string | undefined {
    const pod = { ...this.#pod, metadata: { ...this.#pod.metadata, uid: podUid } };
    return this.#services.get(name)?.findProblem(pod)?.reason;
  }

  areClaimsOn(name: string): boolean {
    return this.board(name).copies !== undefined && this.#services.get(name)?.areClaimsHere(this.#pod) === true;
  }

  /** Whether the board keeps the pod with this uid from starting, because the claims' standby has not answered. */
  waitsForStandby(name: string, podUid: string): boolean {
    const { objects } = this.#slices.get(name) ?? this.#slice;
    return this.claims
      .flatMap((claim) => objects.persistentVolume(claim.name) ?? [])
      .some((volume) => this.#services.get(name)?.explainWaitForStandby(volume, (uid) => uid === podUid));
  }

  /** Plans one of the claims. Returns true if the leader deletes the pod, because its volume is elsewhere. */
  lead(view: LeaderView): boolean {
    const claim = this.claims[this.#options.random.below(this.claims.length)];
    if (claim === undefined) return false;
    const facts = this.#gatherFacts(claim, view);
    const decision = planCopies(facts);
    if (decision === undefined) return false;
    const { plan, news, asides, endsRequests } = decision;
    for (const entry of asides) this.asides.add(`${entry.board} ${oldDataName(directoryOf(claim.name), entry)}`);
    if (news !== undefined) this.sightings.sometimes(news.reason);
    if (endsRequests) claim.asked = { hold: claim.asked.hold };
    if (sameJson(plan, claim.plan))
      return view.pod !== undefined && view.pod.board !== plan.source && !isPodBeingAdopted(facts, plan, view.pod.uid);
    claim.plan = plan;
    this.#slice = this.#buildSlice();
    return false;
  }

  listConditions(view: LeaderView) {
    const computeCondition = (claim: Claim, plan: CopyPlan) =>
      computeCopiedCondition(this.#gatherFacts(claim, view), plan, { namespace: "default", name: claim.name });
    return this.claims.map((claim) => claim.plan && computeCondition(claim, claim.plan));
  }

  #getSource({ plan }: Claim): string {
    return plan?.source ?? this.#options.boards[0] ?? "";
  }

  #buildSlice(): Slice {
    const stored = this.claims.map((one) => {
      const { name, plan } = one;
      const claim = { namespace: "default", name };
      const metadata = {
        labels: { [boardLabel]: this.#getSource(one) },
        annotations: plan ? copyPlanOrder.entry(plan) : {},
      };
      return {
        name,
        planned: plan ? [{ name, directory: directoryOf(name), claim, plan, isDeleted: false }] : [],
        claim: makeClaim(name, { spec: { volumeName: name } }),
        volume: makeVolume(name, { metadata, spec: { claimRef: claim } }),
      };
    });
    const find = (name: string) => stored.find((one) => one.name === name);
    return {
      volumes: stored.flatMap(({ planned }) => planned),
      objects: { claim: (_, name) => find(name)?.claim, persistentVolume: (name) => find(name)?.volume },
    };
  }

  #gatherFacts(claim: Claim, view: LeaderView): CopyFacts {
    const siblings = this.claims.filter((other) => other !== claim).map((other) => this.#gatherOwnFacts(other, view));
    return { ...this.#gatherOwnFacts(claim, view), siblings };
  }

  #gatherOwnFacts(claim: Claim, { pod, roles, awayMs }: LeaderView): CopyFacts {
    const { name, plan, settings, asked } = claim;
    const { boards, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    if (plan?.round !== claim.round.key) claim.round = { key: plan?.round, sinceMs: nowMs };
    const source = this.#getSource(claim);
    const describeBoard = (board: string) => ({
      awayMs: awayMs(board),
      isCordoned: false,
      runsPods: true,
      report: this.#reports.get(board)?.get(name),
    });
    return {
      volume: name,
      claim: name,
      board: source,
      plan,
      settings,
      isDeleted: false,
      hold: asked.hold,
      moveTo: asked.moveTo,
      moveWith: asked.moveWith,
      promoteTo: asked.promoteTo,
      boards: new Map(boards.map((board) => [board, describeBoard(board)])),
      // The last board would be chosen as the keeper, so the standby is one only because of its role.
      suited: boards.filter((board) => board !== source && awayMs(board) === undefined).toReversed(),
      usedOn: pod === undefined ? [] : [pod.board],
      pods: pod === undefined ? [] : [pod.uid],
      standbys: pod && roles ? [{ pod: pod.uid, ...roles }] : [],
      siblings: [],
      roundMs: nowMs - claim.round.sinceMs,
    };
  }
}

export function directoryOf(claim: string): string {
  return `/volumes/${claim}`;
}
