/** Carries out the site's decisions on this board: prepares, starts and halts pods, and makes their traffic follow. */
import type { AgentContext } from "#agent/agent-context.ts";
import type { ExtensionHost } from "#agent/extension.ts";
import type { Problem } from "#agent/pod/container-status.ts";
import { waitAtMost } from "#agent/pod/leave-services.ts";
import { label } from "#agent/pod/observed-pod.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import type { StandbyClaims } from "#capabilities/volumes/contract/standby-claims.ts";
import { pulseMs } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import type { PodSummary } from "../contract/board-summary.ts";
import { type StandbyOrder, standbyOrderKind, standbyOrderSchema } from "../contract/standby-order.ts";
import { standbyReport } from "../contract/standby-report.ts";
import type { PodEndpoint } from "./decision/messages.ts";
import type { Decision, OpenDecisions, OpenDecisionsOptions, OrderedPod } from "./decision/ports.ts";
import { PodHalts } from "./pod-halts.ts";
import { PodPlaces } from "./pod-places.ts";
import type { StandbyProblem } from "./standby-pod.ts";
import { findStandbyPod, StandbyPods } from "./standby-pods.ts";

export const checkImagesMs = 45 * pulseMs;
const engineMsMax = 2_000;
const haltMsMax = 5_000;

const failure: Fault = {
  reason: "StandbysNotFollowed",
  message: "the board cannot follow its site's decisions about pods with standbys",
  remedy: "see journalctl -u bramble on the board",
  condition: "Degraded",
};

export interface StandbysOptions {
  readonly claims: StandbyClaims | undefined;
  /** Whether the board is a voter that has no leader, and so is cut off from the fleet. */
  readonly lacksLeader: () => boolean;
  /** Returns the present status of a pod of this board; undefined if none is known. */
  readonly findStatus: (uid: string) => PodStatus | undefined;
  readonly openDecisions: (options: OpenDecisionsOptions) => Promise<OpenDecisions>;
}

export class BoardStandbys {
  readonly #host: ExtensionHost;
  readonly #options: StandbysOptions;
  readonly #loop: PartLoop;
  readonly #halts: PodHalts;
  readonly #standbyPods: StandbyPods;
  readonly #places = new PodPlaces();
  #decisions: OpenDecisions | undefined;
  /** The slice's orders. This and the following collections are keyed by pod uid. */
  #orders: ReadonlyMap<string, StandbyOrder> = new Map();
  /** The pods that this board has taken over, until the fleet binds them to it. */
  #takenOver: ReadonlySet<string> = new Set();
  /** The pods that are bound to this board, but that their standby may have taken over. */
  #unsure: ReadonlySet<string> = new Set();
  /** The results of `mayStart` and `findWaitReason` when each pod's worker was last woken. */
  #permits: ReadonlyMap<string, unknown> = new Map();
  #isShuttingDown = false;
  #hasEngine = false;

  constructor(host: ExtensionHost, options: StandbysOptions) {
    const { board, context } = host;
    this.#host = host;
    this.#options = options;
    this.#halts = new PodHalts(host, () => this.wake());
    this.#standbyPods = new StandbyPods(host, options.claims, () => this.wake());
    const probe = {
      everyMs: checkImagesMs,
      isNeeded: () => this.#standbyPods.uids.length > 0,
      run: () => this.#standbyPods.checkImages(),
    };
    const part = { name: "standbys", failure, probe, reconcile: () => this.#reconcile() };
    this.#loop = new PartLoop(part, { ...context, health: board.health });
    options.claims?.changes.subscribe(() => this.wake());
    board.desired.isInStep.subscribe(() => this.wake());
    board.health.onChange(() => this.wake());
  }

  /** Resolves when the decisions that the board has stored are in force. */
  async start(): Promise<void> {
    this.wake();
    await this.#loop.whenIdle();
  }

  wake(): void {
    this.#loop.wake();
  }

  /** Adds the pods that this board has taken over, which the fleet still has on their former board. */
  adjustSlice(view: SliceView): SliceView {
    if (this.#takenOver.size + this.#unsure.size === 0) return view;
    const pods = new Map(view.pods);
    for (const [uid, order] of this.#orders) {
      const pod = this.#takenOver.has(uid) ? findStandbyPod(order, view, this.#host.context.node) : undefined;
      if (pod !== undefined) pods.set(uid, pod);
    }
    // The agent would report such a pod as gone, and the fleet would delete it before it has adopted the standby's data.
    for (const [uid, pod] of view.pods) if (this.#unsure.has(uid) && isTerminating(pod)) pods.delete(uid);
    return { ...view, pods };
  }

  hasAdded(uid: string): boolean {
    return this.#takenOver.has(uid);
  }

  findContext(uid: string): AgentContext | undefined {
    return this.#standbyPods.findContext(uid);
  }

  /** Undefined if the site does not decide on this pod. */
  mayStart(pod: Pod): boolean | undefined {
    const { uid = "" } = pod.metadata;
    const order = this.#orders.get(uid);
    if (order === undefined) return undefined;
    if (this.#findDecision(uid)?.verdict !== "run") return false;
    // Without a standby, the leader may have moved the pod's claims while this board was off.
    if (order.spec.standby === undefined) return undefined;
    return !this.#takenOver.has(uid) || this.#options.claims?.areClaimsHere(pod) !== false;
  }

  /** Returns why the site's decision keeps the pod from starting here. */
  findWaitReason(uid: string): Problem | undefined {
    const { verdict = "run", cause, runner } = this.#findDecision(uid) ?? {};
    if (verdict === "run" || cause === undefined) return undefined;
    const isRunning = this.#options.findStatus(uid)?.containerStatuses?.some(({ state }) => state.running);
    if (verdict === "wait" && isRunning) return undefined;
    return { reason: runner === this.#host.context.node ? "WaitingForSite" : "TakenOver", message: cause };
  }

  /** Returns what `bramble status` shows about a takeover of this pod. */
  describeTakeover(uid: string): Pick<PodSummary, "takeover" | "leftTo"> {
    const from = this.#orders.get(uid)?.spec.holder;
    const { runner = from, report } = this.#findDecision(uid) ?? {};
    if (from === undefined || runner === from) return {};
    return runner === this.#host.context.node ? { takeover: { from, time: report?.since } } : { leftTo: runner };
  }

  get neededImages(): readonly string[] {
    return this.#standbyPods.imageIds;
  }

  engineReady(): void {
    this.#hasEngine = true;
    this.#halts.forget();
    this.wake();
  }

  /** Call it when a pod's status has changed, or when it has left the board. */
  podChanged(uid: string): void {
    if (this.#orders.has(uid)) this.wake();
  }

  noteShutDown(): void {
    this.#isShuttingDown = true;
  }

  /** Leaves a pod running only if the site has heard that this process ends. A board that is cut off halts it first. */
  async stop(): Promise<void> {
    const { clock } = this.#host.context;
    await this.#decisions?.announceStop(await this.#listEndedPods());
    // This applies the last verdicts.
    await this.start();
    await this.#loop.stop();
    await waitAtMost(haltMsMax, this.#halts.end(), clock);
    this.#standbyPods.end();
    await this.#decisions?.stop();
  }

  /**
   * Lists the pods that a standby may take over at once. Only a shutdown has waited for the pods' workers. A pod with
   * claims is left out, so that the site waits for a reboot: the standby's copies lack the latest writes.
   */
  async #listEndedPods(): Promise<readonly string[]> {
    if (!this.#isShuttingDown || !this.#hasEngine) return [];
    const { runtime, clock } = this.#host.context;
    const ended: string[] = [];
    const checks = this.#orders.keys().map(async (uid) => {
      const pod = this.#host.board.desired.slice.value.view.pods.get(uid);
      if (pod !== undefined && claimsOfPod(pod).length > 0) return;
      const containers = await runtime.list(`${label.uid}=${uid}`);
      if (containers.every(({ state }) => state !== "running")) ended.push(uid);
    });
    await waitAtMost(engineMsMax, Promise.allSettled(checks), clock);
    return ended;
  }

  async #reconcile(): Promise<Outcome> {
    const { board, context } = this.#host;
    const orders = board.desired.slice.value.view.list(standbyOrderSchema, standbyOrderKind);
    this.#orders = new Map(orders.map((order) => [order.spec.podUid, order]));
    this.#decisions ??= await this.#options.openDecisions({ onChange: () => this.wake() });
    this.#standbyPods.update(orders, this.#hasEngine);
    this.#decisions.update(orders.map((order) => this.#describeToSite(order)));
    this.#applyDecisions();
    this.#wakeChangedPods();
    this.#report();
    const placed = orders.map((order) => {
      const { runner = order.spec.holder, endpoint } = this.#findDecision(order.spec.podUid) ?? {};
      return { order, runner, endpoint };
    });
    const isLinked = board.desired.isInStep.value && !this.#options.lacksLeader();
    const facts = { node: context.node, findNode: context.slice().node, isLinked, nowMs: context.clock.monotonicMs() };
    this.#host.setNeighbourPods(this.#places.update(placed, facts));
    return { againMs: this.#places.isExpiring ? pulseMs : undefined };
  }

  #findDecision(uid: string): Decision | undefined {
    return this.#decisions?.decisions.get(uid);
  }

  #findProblem(uid: string): StandbyProblem | undefined {
    return this.#takenOver.has(uid) ? undefined : this.#standbyPods.findProblem(uid);
  }

  #describeToSite({ spec }: StandbyOrder): OrderedPod {
    const { podUid } = spec;
    const pod = this.#host.board.desired.slice.value.view.pods.get(podUid);
    return {
      spec,
      canTakeOver: this.#standbyPods.uids.includes(podUid) && this.#findProblem(podUid) === undefined,
      hasClaims: pod === undefined || claimsOfPod(pod).length > 0,
      endpoint: readEndpoint(this.#options.findStatus(podUid)),
    };
  }

  #applyDecisions(): void {
    const { node } = this.#host.context;
    const decided = Array.from(this.#orders, ([uid, { spec }]) => ({ uid, spec, decision: this.#findDecision(uid) }));
    this.#options.claims?.setSitePods(
      decided.map(({ uid, spec: { holder }, decision }) => ({
        podUid: uid,
        isHolderSeen: decision?.isHolderSeen ?? false,
        takeover: decision && decision.runner !== holder ? { from: holder, to: decision.runner } : undefined,
      })),
    );
    const forbidden = decided.filter(({ decision }) => decision?.verdict === "stop");
    this.#halts.update(new Set(forbidden.map(({ uid }) => uid)));
    const before = [...this.#takenOver, ...this.#unsure];
    // A board that has lost its record of a takeover keeps the pod's containers until the site has cleared that up.
    this.#takenOver = new Set(this.#standbyPods.uids.filter((uid) => this.#findDecision(uid)?.verdict !== "stop"));
    const unsure = decided.filter(({ spec, decision }) => spec.holder === node && decision?.verdict !== "run");
    this.#unsure = new Set(unsure.map(({ uid }) => uid));
    if (!sameJson(before, [...this.#takenOver, ...this.#unsure])) this.#host.readSliceAgain();
  }

  #wakeChangedPods(): void {
    const permits = new Map<string, unknown>();
    for (const uid of new Set([...this.#orders.keys(), ...this.#permits.keys()])) {
      const pod = this.#host.context.slice().pods.get(uid);
      const permit = pod && this.#orders.has(uid) ? [this.mayStart(pod), this.findWaitReason(uid)] : undefined;
      if (permit !== undefined) permits.set(uid, permit);
      if (!sameJson(permit, this.#permits.get(uid))) this.#host.wake(uid);
    }
    this.#permits = permits;
  }

  #report(): void {
    const entries = Array.from(this.#orders.keys()).flatMap((uid) => {
      const entry = this.#findDecision(uid)?.report;
      const problem = this.#findProblem(uid);
      return entry === undefined ? [] : { ...entry, ...(problem !== undefined && { problem }) };
    });
    this.#host.board.reporter.node.annotate({
      [standbyReport.key]: entries.length === 0 ? "" : standbyReport.text(entries),
    });
  }
}

/** Returns the address and readiness of a pod whose sandbox runs. */
function readEndpoint(status: PodStatus | undefined): PodEndpoint | undefined {
  if (status?.podIP === undefined || !isConditionTrue(status.conditions, "PodReadyToStartContainers")) return undefined;
  return { address: status.podIP, isReady: isPodReady({ status }) };
}
