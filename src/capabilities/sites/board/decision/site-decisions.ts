/**
 * Decides, with the other boards of the site and without a voter, which board runs each pod that has a standby. It has
 * no I/O of its own. docs/design/sites.md explains the rules.
 */
import type { Clock } from "#lib/clock.ts";
import type { Random } from "#lib/random.ts";
import { sameJson } from "#lib/same-json.ts";
import type { StandbySpec } from "../../contract/standby.ts";
import { DecisionRecords, haveSameRoles } from "./decision-records.ts";
import { HolderRole } from "./holder-role.ts";
import type { Entry, Question, Reply } from "./messages.ts";
import { Neighbour } from "./neighbour.ts";
import type { Decision, OrderedPod, RecordFile, SiteNetwork } from "./ports.ts";
import type { Role, RoleContext } from "./role.ts";
import { StandbyRole } from "./standby-role.ts";
import { followerEveryMs, stallMs, tickMs } from "./timing.ts";
import { WitnessRole } from "./witness-role.ts";

export interface SiteDecisionsOptions {
  readonly node: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly network: SiteNetwork;
  readonly file: RecordFile;
  /** Called when a decision has changed. It must not call `update` before it has returned. */
  readonly onChange: () => void;
}

interface PodCase {
  readonly pod: OrderedPod;
  readonly role: Role;
}

/** The pods about which this board asks another one, as their holder or standby. */
interface Topics {
  readonly podUids: string[];
  isDecider: boolean;
}

/** The announcement that this process is about to end. */
interface Departure {
  readonly endedPods: string[];
  readonly sinceMs: number;
  onSafe: (() => void) | undefined;
}

export class SiteDecisions {
  readonly #options: SiteDecisionsOptions;
  readonly #context: RoleContext;
  readonly #session: number;
  readonly #neighbours = new Map<string, Neighbour>();
  readonly #entries = new Map<string, Entry>();
  #decisions = new Map<string, Decision>();
  #cases = new Map<string, PodCase>();
  #topics = new Map<string, Topics>();
  #questionCount = 0;
  #departure: Departure | undefined;
  #isStopped = false;
  #decidedAtMs: number;
  #cancelTick: (() => void) | undefined;
  readonly records: DecisionRecords;

  constructor(options: SiteDecisionsOptions) {
    const { node, clock, random, file } = options;
    this.#options = options;
    this.#session = random.below(2 ** 32);
    this.#decidedAtMs = clock.monotonicMs();
    this.records = new DecisionRecords(file, () => this.#decide());
    this.#context = {
      node,
      clock,
      records: this.records,
      neighbour: (board) => this.#getNeighbour(board),
    };
  }

  /** The decisions by the pods' uids. */
  get decisions(): ReadonlyMap<string, Decision> {
    return this.#decisions;
  }

  /** Takes all orders of the slice. The slice must be on the disk, because other boards rely on this board's orders. */
  update(pods: readonly OrderedPod[]): void {
    if (this.#isStopped) return;
    const orders = pods.map(({ spec }) => spec);
    this.records.keepOnly(orders);
    this.#cases = new Map(pods.map((pod) => [pod.spec.podUid, { pod, role: this.#findRole(pod.spec) }]));
    this.#topics = listTopics(this.#options.node, orders);
    const named = new Set(orders.flatMap(({ holder, standby }) => [holder, standby]));
    for (const board of this.#neighbours.keys())
      if (!named.has(board) && !this.#topics.has(board)) this.#neighbours.delete(board);
    for (const podUid of this.#entries.keys()) if (!this.#cases.has(podUid)) this.#entries.delete(podUid);
    this.#decide();
    if (pods.length === 0) this.#stopTicks();
    else this.#cancelTick ??= this.#options.clock.after(0, () => this.#tick());
  }

  /** Replies to a question. `board` is the name in the sender's certificate. */
  reply(board: string, question: Question): Reply {
    this.#neighbours.get(board)?.receive(question);
    return { entries: question.entries.flatMap(({ podUid }) => this.#entries.get(podUid) ?? []) };
  }

  /** Call it for each incoming connection, before its handshake. The sender may count it as `refused`. */
  noteConnection(isSender: (board: string) => boolean): void {
    for (const [board, neighbour] of this.#neighbours) if (isSender(board)) neighbour.restartSilence();
  }

  /**
   * Tells the other boards that this process is about to end, so that they wait for the next one. Calls `onSafe` when,
   * for each pod with a lease, enough boards have heard that or the verdict is `stop`. That takes one lease at most.
   */
  announceStop(endedPods: readonly string[], onSafe: () => void): void {
    this.#departure = { endedPods: [...endedPods], sinceMs: this.#options.clock.monotonicMs(), onSafe };
    if (!this.#decide()) this.#askNeighbours(followerEveryMs);
  }

  /**
   * Stops deciding; `reply` must not be called any more. Returns a last question for the deciders of the pods that have
   * ended here, so that a board that shuts down is not taken for one whose `bramble` hangs.
   */
  stop(): ReadonlyMap<string, Question> {
    const questions = new Map<string, Question>();
    for (const [board, { podUids, isDecider }] of this.#topics) {
      const hasEndedPod = podUids.some((podUid) => this.#departure?.endedPods.includes(podUid));
      if (isDecider && hasEndedPod) questions.set(board, this.#createQuestion(podUids));
    }
    this.#stopTicks();
    this.#isStopped = true;
    return questions;
  }

  #findRole(order: StandbySpec): Role {
    const { node } = this.#options;
    const known = this.#cases.get(order.podUid);
    if (known !== undefined && haveSameRoles(known.pod.spec, order)) return known.role;
    if (order.standby === node) return new StandbyRole(this.#context);
    if (order.holder !== node) return new WitnessRole(this.#context);
    return order.standby === undefined ? soleHolderRole : new HolderRole(this.#context, order.standby);
  }

  #getNeighbour(board: string): Neighbour {
    const { clock, network } = this.#options;
    const neighbour = this.#neighbours.get(board) ?? new Neighbour(board, clock, network, () => this.#decide());
    this.#neighbours.set(board, neighbour);
    return neighbour;
  }

  #stopTicks(): void {
    this.#cancelTick?.();
    this.#cancelTick = undefined;
  }

  #tick(): void {
    this.#cancelTick = this.#options.clock.after(tickMs, () => this.#tick());
    this.records.flush();
    if (!this.#decide()) this.#askNeighbours(followerEveryMs);
  }

  /** Applies the rules of all roles. Returns true if an entry has changed; the other boards are then asked at once. */
  #decide(): boolean {
    if (this.#isStopped) return false;
    this.#noticeStall();
    const before = this.#decisions;
    this.#decisions = new Map();
    let hasNews = false;
    let hasChanged = before.size !== this.#cases.size;
    for (const [podUid, podCase] of this.#cases) {
      const { decision, entry } = this.#decidePod(podCase, before.get(podUid));
      hasNews ||= !sameJson(entry, this.#entries.get(podUid));
      hasChanged ||= !sameJson(decision, before.get(podUid));
      this.#entries.set(podUid, entry);
      this.#decisions.set(podUid, decision);
    }
    if (hasNews) this.#askNeighbours(0);
    if (hasChanged) this.#options.onChange();
    if (this.#departure !== undefined) this.#checkDeparture(this.#departure);
    return hasNews;
  }

  #checkDeparture(departure: Departure): void {
    const { endedPods, sinceMs, onSafe } = departure;
    for (const [podUid, { pod, role }] of this.#cases) {
      const mayRun = this.#decisions.get(podUid)?.verdict !== "stop" && !endedPods.includes(podUid);
      if (mayRun && role.needsRenewalAfter?.(pod.spec, sinceMs) === true) return;
    }
    departure.onSafe = undefined;
    onSafe?.();
  }

  #decidePod({ pod, role }: PodCase, before: Decision | undefined): { decision: Decision; entry: Entry } {
    const { podUid, epoch, holder, standby } = pod.spec;
    const { state, verdict, cause, runner, endpoint, report: position } = role.decide(pod);
    const isHolderSeen = holder === this.#options.node || this.#getNeighbour(holder).isSeen;
    // A report on a withdrawn order is a promise, so the board reports nothing new while it stores a decision.
    const isPending = this.records.findPending(pod.spec) !== undefined;
    const report = isPending ? before?.report : position && { podUid, epoch, ...position };
    const isRunner = verdict === "run" || (verdict === "wait" && pod.endpoint !== undefined);
    return {
      decision: { verdict, cause, runner, endpoint, isHolderSeen, report },
      entry: { podUid, epoch, holder, standby, state, isRunner, endpoint: isRunner ? pod.endpoint : undefined },
    };
  }

  #noticeStall(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#decidedAtMs > stallMs) {
      for (const neighbour of this.#neighbours.values()) neighbour.restartSilence();
      for (const { role } of this.#cases.values()) role.resume?.();
    }
    this.#decidedAtMs = nowMs;
  }

  /** Asks all deciders, and the followers that have not been asked for `followerAfterMs`. */
  #askNeighbours(followerAfterMs: number): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [board, { podUids, isDecider }] of this.#topics) {
      const neighbour = this.#getNeighbour(board);
      if (isDecider || nowMs - neighbour.askedAtMs >= followerAfterMs) neighbour.ask(this.#createQuestion(podUids));
    }
  }

  #createQuestion(podUids: readonly string[]): Question {
    this.#questionCount += 1;
    const entries = podUids.flatMap((podUid) => this.#entries.get(podUid) ?? []);
    return { session: this.#session, number: this.#questionCount, entries, endedPods: this.#departure?.endedPods };
  }
}

/** The holder of an order without a standby simply runs its pod. */
const soleHolderRole: Role = {
  decide: ({ spec: { holder }, endpoint }) => ({
    state: "ordered",
    verdict: "run",
    runner: holder,
    endpoint,
    report: { holder },
  }),
};

function listTopics(node: string, orders: readonly StandbySpec[]): Map<string, Topics> {
  const topicsByBoard = new Map<string, Topics>();
  for (const { podUid, holder, standby, deciders, followers } of orders) {
    if (node !== holder && node !== standby) continue;
    for (const board of new Set([...deciders, ...followers])) {
      const topics = topicsByBoard.get(board) ?? { podUids: [], isDecider: false };
      topics.podUids.push(podUid);
      topics.isDecider ||= standby !== undefined && deciders.includes(board);
      if (board !== node) topicsByBoard.set(board, topics);
    }
  }
  return topicsByBoard;
}
