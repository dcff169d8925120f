/**
 * Follows a story from the outside: what runs in the boards' engines, and what the API shows. It judges the rules that
 * must hold at every moment, and uses none of the product's functions for that.
 */
import type { Pod } from "#api/kinds/pod.ts";
import type { RolloutStatus } from "#capabilities/rollouts/contract/rollout-state.ts";
import type { Sightings } from "../sometimes.ts";
import { CopyObserver, describeRun } from "./copy-observer.ts";
import type { Run } from "./fleet/release-engine.ts";
import type { BoardEvents } from "./fleet/rollout-board.ts";
import { isInHours } from "./hours.ts";
import {
  type BoardPlan,
  defectOf,
  hasHours,
  hasStages,
  isLate,
  lateMs,
  type Release,
  type Role,
  type Service,
  type Story,
  servicesOn,
} from "./story.ts";
import { Wishes } from "./wishes.ts";

/** A rollout waits a minute for a board that goes away during its turn. Then it must go on without that board. */
const awaitedMs = 59_000;
/** If the only board of a stage stays away for so long after its turn, one other board may try the release. */
const standInMs = 180_000;
/** A new value becomes a revision some seconds later, so an attempt that begins just then may be about the release before. */
const noticeMs = 5_000;

export interface Violation {
  readonly harm:
    | "over budget"
    | "past its stage"
    | "outside the hours"
    | "sale interrupted"
    | "pin broken"
    | "mixture"
    | "not applied"
    | "needless restart"
    | "value dropped"
    | "undone"
    | "not reached"
    | "down"
    | "silent";
  readonly message: string;
}

/** From the moment in which a board's working pod is given up, until each such pod's service serves again. */
interface Outage {
  readonly lost: Set<Role>;
  /** Whether the board has started any pod since. */
  hasSuccessor: boolean;
  /** How often the template had changed when it began. */
  readonly change: number;
  /** The fleet has not chosen it, or could not know of it. */
  isExcused: boolean;
  /** A person has deleted the pod. */
  readonly isByHand: boolean;
}

interface BoardRecord {
  readonly plan: BoardPlan;
  /** Undefined for a single DaemonSet. */
  readonly copy: CopyObserver | undefined;
  /** The pods that have served and were not given up, by uid. A power cut only interrupts them. */
  readonly working: Map<string, Role>;
  /** Its pods in the API, by uid. */
  readonly pods: Map<string, Pod>;
  outage: Outage | undefined;
  awaySinceMs: number | undefined;
  /** When its link last came or went. */
  linkChangeMs: number;
  /** Pods whose end the rollout has not chosen, or that the board heard of too late. */
  readonly excused: Set<string>;
  readonly deletedByHand: Set<string>;
  /** Its pods that had not been Ready for `minReadySeconds` when it went away, until they serve again. */
  readonly untested: Set<string>;
  /** The bad releases that it has run since it first worked. */
  readonly tried: Set<Release>;
  /** The releases during whose turn it has stayed away for `standInMs`. */
  readonly vanishedWith: Set<Release | undefined>;
  isPinned: boolean;
  /** Whether one of the pods that it has given up had been Ready. */
  wasReady: boolean;
  /** How often the template had changed when the fleet last made or deleted a pod for it. */
  lastTurn: number;
}

export class Observer {
  violation: Violation | undefined;
  readonly wishes = new Wishes();
  /** The status of the RolloutState, if the application has one. */
  rollout: RolloutStatus | undefined;
  /** When a working pod last came or went, or a release first ran on a board. */
  lastChangeMs = 0;
  readonly #story: Story;
  readonly #nowMs: () => number;
  readonly #tell: (line: string) => void;
  readonly #sightings: Sightings;
  readonly #boards = new Map<string, BoardRecord>();
  readonly #pushes: { readonly release: Release; readonly atMs: number }[] = [];
  /** By uid, the present one last. An unchanged pod of a project belongs to one version after another. */
  readonly #podVersions = new Map<string, readonly string[]>();
  readonly #proved = new Set<string>();
  /** When the API first showed each pod as Ready. */
  readonly #readyMs = new Map<string, number>();
  /** The own value with which each pod has last started. */
  readonly #started = new Map<string, number>();
  /** The pods that are Ready at first, and then harm their board. */
  readonly #deceiving = new Set<string>();
  #template = "";
  #changes = 0;
  /** When the RolloutState first showed its present attempt. */
  #attemptMs = 0;
  #hasLeapt = false;

  constructor(story: Story, nowMs: () => number, tell: (line: string) => void, sightings: Sightings) {
    this.#story = story;
    this.#nowMs = nowMs;
    this.#tell = tell;
    this.#sightings = sightings;
  }

  /** Whether the application has served on this board: its till, unless that is the board's broken service. */
  hasWorked(board: string): boolean {
    const record = this.#boards.get(board);
    const served = [...(record?.working.values() ?? []), ...(record?.outage?.lost ?? [])];
    return served.some((role) => role === "till" || record?.plan.brokenService === "till");
  }

  /** Whether nothing has served on this board since a person deleted its pod. */
  isDownByHand(board: string): boolean {
    return this.#boards.get(board)?.outage?.isByHand === true;
  }

  /** Whether the board's turn for the present template has begun. */
  hasHadTurn(board: string): boolean {
    return this.#boards.get(board)?.lastTurn === this.#changes;
  }

  countValueDoubts(board: string): number {
    return this.#boards.get(board)?.copy?.valueDoubts ?? 0;
  }

  /** Forgets the past of a board with that name. */
  boardAdded(plan: BoardPlan): BoardEvents {
    const board: BoardRecord = {
      plan,
      copy: this.#story.settings.project && new CopyObserver(plan, this.wishes, (...wrong) => this.#fail(...wrong)),
      working: new Map(),
      pods: this.#boards.get(plan.name)?.pods ?? new Map(),
      outage: undefined,
      awaySinceMs: undefined,
      linkChangeMs: 0,
      excused: new Set(),
      deletedByHand: new Set(),
      untested: new Set(),
      tried: new Set(),
      vanishedWith: new Set(),
      isPinned: false,
      wasReady: false,
      lastTurn: 0,
    };
    this.#boards.set(plan.name, board);
    return {
      started: (run, others) => {
        this.#runStarted(
          board,
          run,
          others.some(({ flaw }) => flaw === "breaks-till"),
        );
        board.copy?.started(run, others);
      },
      serves: (run) => this.#runServes(board, run),
      givenUp: (run, wasBusy) => this.#runGivenUp(board, run, wasBusy),
      isLongAlone: () => this.#checkHalfTurn(board),
      linkChanged: (hasLink) => {
        this.#excuseIfLongAway(board);
        this.#noteIfVanished(board);
        if (!hasLink && board.awaySinceMs === undefined) this.#noteUntested(board);
        if (hasLink !== (board.awaySinceMs === undefined)) board.linkChangeMs = this.#nowMs();
        board.awaySinceMs = hasLink ? undefined : (board.awaySinceMs ?? this.#nowMs());
      },
    };
  }

  pushed(release: Release): void {
    this.wishes.applied.push(release);
    this.#pushes.push({ release, atMs: this.#nowMs() });
    this.lastChangeMs = this.#nowMs();
  }

  /** The clocks have skipped weeks, so every pod that was Ready at that moment has been Ready for weeks. */
  leapt(): void {
    this.#hasLeapt = true;
  }

  /** Returns the names of the board's pods, which a person is about to delete: those of one role, or all. */
  excusePodsOf(name: string, role: Role | undefined): readonly string[] {
    const board = this.#boards.get(name);
    if (board === undefined) return [];
    const chosen = [...board.pods].filter(([, { metadata }]) => metadata.name.startsWith(role ?? ""));
    for (const [uid, { metadata }] of chosen) {
      board.excused.add(uid);
      if (metadata.deletionTimestamp === undefined) board.deletedByHand.add(uid);
    }
    return chosen.map(([, { metadata }]) => metadata.name);
  }

  /** Whether the board has a link and one pod of each service, which works or is broken, and is not being replaced. */
  isAtRest(name: string): boolean {
    const board = this.#boards.get(name);
    if (board === undefined || board.awaySinceMs !== undefined || board.outage !== undefined) return false;
    const services = Array.from(board.pods.values(), ({ metadata }) => metadata.ownerReferences?.[0]?.name);
    const rests = ({ metadata: { uid = "", deletionTimestamp } }: Pod, index: number) =>
      deletionTimestamp === undefined && (board.working.has(uid) || services[index] === board.plan.brokenService);
    return services.length > 0 && new Set(services).size === services.length && board.pods.values().every(rests);
  }

  pinChanged(name: string, isPinned: boolean): void {
    const board = this.#boards.get(name);
    if (board !== undefined) board.isPinned = isPinned;
  }

  /** `wanted` is the template of the DaemonSet, or of the Project's current revision. */
  templateChanged(wanted: object | undefined): void {
    const template = JSON.stringify(wanted ?? {});
    if (template !== this.#template) this.#changes += 1;
    this.#template = template;
  }

  podChanged(pod: Pod, isGone: boolean): void {
    const { uid = "", labels } = pod.metadata;
    const version = labels?.["bramble.io/project-version"] ?? labels?.["controller-revision-hash"] ?? "";
    const versions = this.#podVersions.get(uid) ?? [];
    if (versions.at(-1) !== version) this.#podVersions.set(uid, [...versions, version]);
    const board = this.#boards.get(pod.spec.nodeName ?? "");
    if (board === undefined) return;
    const before = board.pods.get(uid);
    if (before === undefined || before.metadata.deletionTimestamp !== pod.metadata.deletionTimestamp)
      board.lastTurn = this.#changes;
    if (pod.status.conditions?.some(({ type, status }) => type === "Ready" && status === "True"))
      this.#readyMs.getOrInsert(uid, this.#nowMs());
    if (isGone) board.pods.delete(uid);
    else board.pods.set(uid, pod);
  }

  /** A good release is never undone, nor stopped. */
  rolloutChanged(status: RolloutStatus): void {
    const before = this.rollout;
    this.rollout = status;
    if (status.attempt !== before?.attempt) this.#attemptMs = this.#nowMs();
    if (status.good !== undefined) this.#proved.add(status.good);
    if (status.message !== before?.message || status.phase !== before?.phase)
      this.#tell(`  the rollout is ${status.phase}${status.message === undefined ? "" : `: ${status.message}`}`);
    if (status.phase !== "Stopped" || (before?.phase === "Stopped" && before.attempt === status.attempt)) return;
    this.#sightings.sometimes("a release is stopped");
    // A first version has nothing to return to, and no past tells its flaws from a board's own.
    if (this.#pushes.length === 1) return;
    const suspects = this.#pushes.filter(
      (_, at) => (this.#pushes[at + 1]?.atMs ?? Infinity) > this.#attemptMs - noticeMs,
    );
    if (suspects.every(({ release }) => release.flaw === undefined))
      this.#fail("undone", `the good release ${suspects.at(-1)?.release.number} is given up: ${status.message}`);
  }

  #runStarted(board: BoardRecord, run: Run, isBesideFlaw: boolean): void {
    const { release, flaw, podUid, service } = run;
    if (board.outage !== undefined) board.outage.hasSuccessor = true;
    // A board's own value restarts the container within its pod.
    if (this.#started.get(podUid) === run.values.own) return;
    this.#started.set(podUid, run.values.own);
    if (flaw === "kills-board" || flaw === "cuts-link") this.#deceiving.add(podUid);
    this.lastChangeMs = this.#nowMs();
    this.#tell(`  ${board.plan.name} starts ${describeRun(run)}${flaw === undefined ? "" : ` (${flaw})`}`);
    board.copy?.began(run, flaw !== undefined || isBesideFlaw || board.awaySinceMs !== undefined);
    if (flaw === undefined || defectOf(service, board.plan) || !this.hasWorked(board.plan.name)) return;
    board.tried.add(release);
    this.#checkStage(release);
  }

  #runServes(board: BoardRecord, { podUid, service }: Run): void {
    if (!board.working.has(podUid)) this.lastChangeMs = this.#nowMs();
    if (!this.#podVersions.has(podUid)) this.#sightings.sometimes("a board goes back by itself");
    board.working.set(podUid, service.role);
    board.untested.delete(podUid);
    board.outage?.lost.delete(service.role);
    if (board.outage?.lost.size === 0) board.outage = undefined;
  }

  #runGivenUp(board: BoardRecord, run: Run, wasBusy: boolean): void {
    const { podUid, service } = run;
    if (!board.working.delete(podUid)) return;
    const isUntested = board.untested.size > 0;
    board.untested.delete(podUid);
    this.lastChangeMs = this.#nowMs();
    this.#tell(`  ${board.plan.name} stops ${describeRun(run)}`);
    const versions = this.#podVersions.get(podUid) ?? [];
    const version = versions.at(-1);
    const isByHand = board.deletedByHand.has(podUid);
    const isProved = versions.some((each) => this.#proved.has(each));
    const wasAway = board.awaySinceMs !== undefined || this.#nowMs() - board.linkChangeMs < noticeMs;
    board.copy?.givenUp(run, { isFree: isByHand || version === undefined, isProved }, wasAway);
    // A board's first pod serves for a few seconds before its probe tells the fleet so.
    board.wasReady ||= this.#readyMs.has(podUid);
    if (!board.wasReady) return;
    // A board without a link acts alone, and the API has never seen the pod that it runs meanwhile.
    const isOwnDeed = board.awaySinceMs !== undefined || version === undefined;
    const isExcused = isOwnDeed || board.excused.has(podUid);
    const isForValue = board.copy?.awaitsOwnValue(run) === true || (wasAway && run.values.own !== 0);
    // If a surge is overtaken, one of two untested pods is kept. Nothing tells the fleet that the older one is the bad one.
    const keepsDeceiver = board.pods
      .values()
      .some(({ metadata }) => this.#deceiving.has(metadata.uid ?? "") && metadata.deletionTimestamp === undefined);
    const isBlindChoice = keepsDeceiver && !this.#proved.has(version ?? "");
    const wasWhole = board.outage === undefined;
    const isMissed =
      this.#isSteady(service.role, board) && !board.working.values().some((role) => role === service.role);
    if (isMissed) {
      const isFree = isExcused || isBlindChoice || isForValue || isUntested;
      board.outage ??= { lost: new Set(), hasSuccessor: false, change: this.#changes, isExcused: isFree, isByHand };
      board.outage.lost.add(service.role);
    }
    if (isExcused) return;
    if (board.isPinned && !isForValue) this.#fail("pin broken", `${board.plan.name} is pinned, but loses its pod`);
    // The end of a version that has not passed its rollout may be an undo, which waits for nothing.
    const isUpdate = this.rollout === undefined || this.#proved.has(version);
    if (isUpdate && wasBusy && (wasWhole || service.role === "till"))
      this.#fail("sale interrupted", `${board.plan.name} stops ${service.name} although its till says "not now"`);
    if (isForValue || !wasWhole || (!isMissed && board.copy === undefined)) return;
    this.#checkBudget();
    if (isUpdate) this.#checkHours(board.plan);
  }

  /** Whether the board has a working service of this role in every release. Any other may end with no successor. */
  #isSteady(role: Role, { plan }: BoardRecord): boolean {
    const works = (each: Service) => each.role === role && defectOf(each, plan) === undefined;
    return this.#story.releases.every((release) => servicesOn(release, plan).some(works));
  }

  /** A board that loses its link in the middle of a turn starts the old services again, or the new ones. */
  #checkHalfTurn({ copy, outage, plan }: BoardRecord): void {
    if (copy !== undefined && outage?.hasSuccessor === false && !outage.isByHand)
      this.#fail("down", `${plan.name} has no link, and stays without its ${[...outage.lost].join(" and ")}`);
  }

  /** Once the API shows that a pod keeps crashing, its board's absence excuses nothing. */
  #excuseIfLongAway(board: BoardRecord): void {
    if (board.awaySinceMs === undefined || this.#nowMs() - board.awaySinceMs < awaitedMs) return;
    for (const [uid, { metadata }] of board.pods) if (metadata.deletionTimestamp !== undefined) board.excused.add(uid);
    const isKnownToCrash = board.pods
      .values()
      .some(({ status }) => status.containerStatuses?.some(({ restartCount, ready }) => restartCount >= 3 && !ready));
    if (board.outage !== undefined && !isKnownToCrash) board.outage.isExcused = true;
  }

  #noteUntested({ working, untested }: BoardRecord): void {
    const sinceMs = this.#nowMs() - this.#story.settings.minReadySeconds * 1_000;
    for (const uid of working.keys()) if ((this.#readyMs.get(uid) ?? sinceMs) > sinceMs) untested.add(uid);
  }

  #noteIfVanished({ awaySinceMs, lastTurn, vanishedWith }: BoardRecord): void {
    if (awaySinceMs !== undefined && this.#nowMs() - awaySinceMs >= standInMs && lastTurn === this.#changes)
      vanishedWith.add(this.#pushes.at(-1)?.release);
  }

  /**
   * Each change of the template takes down no more working boards at a time than the budget. A pod that is Ready for
   * longer than `minReadySeconds` before it fails has passed the test that the user has set, so only stages limit it.
   */
  #checkBudget(): void {
    const { settings, boards } = this.#story;
    const flaw = this.#pushes.at(-1)?.release.flaw;
    const hasPassedTest = this.#hasLeapt || settings.minReadySeconds * 1_000 <= lateMs;
    if (isLate(flaw) && (flaw !== "fails-late" || hasPassedTest)) return;
    for (const board of this.#boards.values()) this.#excuseIfLongAway(board);
    const down = [...this.#boards.values()].filter(
      ({ outage }) => outage?.change === this.#changes && !outage.isExcused,
    );
    const { surges, care, pace: own = 1 } = settings;
    // The API fills in a `maxUnavailable` of 1, so `gradual` cannot tell that somebody has chosen it.
    const pace = care === "gradual" && own === 1 && !surges ? "25%" : own;
    const budget = typeof pace === "number" ? pace : Math.ceil((Number.parseInt(pace, 10) * boards.length) / 100);
    if (down.length === budget) this.#sightings.sometimes("the budget is spent");
    if (down.length > (surges ? 0 : budget))
      this.#fail(
        "over budget",
        `the rollout has taken down ${listNames(down)}, but its budget is ${surges ? 0 : budget}`,
      );
  }

  /** A release that is bad everywhere reaches no working board beyond the first stage. */
  #checkStage(release: Release): void {
    const { settings } = this.#story;
    if (!hasStages(settings) || release.flaw === undefined || release.only !== undefined) return;
    const first = typeof settings.care === "string" ? 1 : settings.care.first;
    const reached = [...this.#boards.values()].filter(({ tried }) => tried.has(release));
    for (const board of reached) this.#noteIfVanished(board);
    const standIns = first === 1 && reached.some(({ vanishedWith }) => vanishedWith.has(release)) ? 1 : 0;
    const isPast =
      first === "canaries" ? reached.some(({ plan }) => !plan.isCanary) : reached.length > first + standIns;
    if (isPast) this.#fail("past its stage", `the bad release ${release.number} has reached ${listNames(reached)}`);
  }

  /** A version that has passed its rollout is replaced only within the hours. */
  #checkHours({ name, zone }: BoardPlan): void {
    if (!hasHours(this.#story.settings)) return;
    this.#sightings.sometimes("a board switches within its hours");
    if (!isInHours(zone, this.#nowMs())) this.#fail("outside the hours", `${name} switches outside its hours`);
  }

  #fail(harm: Violation["harm"], message: string): void {
    if (this.violation !== undefined) return;
    this.violation = { harm, message };
    this.#tell(`WRONG: ${message}`);
  }
}

function listNames(boards: readonly BoardRecord[]): string {
  return boards.map(({ plan }) => plan.name).join(", ");
}
