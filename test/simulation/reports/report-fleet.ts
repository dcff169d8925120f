/**
 * Five boards, three of them voters, in virtual time. It stands in for Raft and the links, with their real delays, and
 * writes down the truth.
 */
import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import type { ApiRequest, ApiTransport } from "#api/exchange.ts";
import { createApiServer } from "#apiserver/api-server.ts";
import type { Carrier } from "#capabilities/monitoring/leader/ports.ts";
import type { Environment } from "#client/controller.ts";
import { apiPlugins } from "#daemon/lists/api-plugins.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { assert } from "#lib/assert.ts";
import type { Clock } from "#lib/clock.ts";
import { fleetDate } from "#lib/dates.ts";
import type { Logger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { nodeOfVoter } from "#lib/voter-id.ts";
import type { Member, VoterId } from "#replication/ports.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import type { SingleVoterStore } from "#test/support/single-voter-store.ts";
import { newUid } from "../rehearsal/fleet/simulated-voter.ts";
import { thriftyApi } from "../rehearsal/fleet/thrifty-api.ts";
import { Timeline } from "../rehearsal/fleet/timeline.ts";
import { Dice } from "../rollouts/dice.ts";
import { ReportBoard } from "./report-board.ts";
import { ReportVoter } from "./report-voter.ts";
import { boardNames, type Mishap, type Story, voterNames } from "./story.ts";
import { Truth } from "./truth.ts";

const beginningMs = Date.UTC(2027, 4, 1, 12);
const members = voterNames.map(
  (node): Member => ({ id: `${node}.00000001` as VoterId, node, address: `${node}:8883`, role: "voter" }),
);

class Machine {
  /** Mishaps may overlap, so each is listed until its own end. */
  readonly mishaps: Mishap[] = [];
  journal: string | undefined;
  /** Stands for one boot, and ends its timers. */
  power: { isOn: boolean } | undefined;
  startedMs = 0;
  board: ReportBoard | undefined;
  voter: ReportVoter | undefined;
  isConnecting = false;

  get isReachable(): boolean {
    return this.board !== undefined && this.mishaps.length === 0;
  }
}

export class ReportFleet implements Disposable {
  readonly truth = new Truth();
  readonly machines: ReadonlyMap<string, Machine> = new Map(boardNames.map((name) => [name, new Machine()]));
  /** The bodies of the requests to the receiver of alerts. */
  readonly delivered: string[] = [];
  readonly store: SingleVoterStore;
  readonly #timeline = new Timeline();
  readonly #story: Story;
  readonly #dice: Dice;
  readonly #environment: Environment;
  readonly #api: ApiTransport;
  #offsetMs = beginningMs;
  #leader: ReportVoter | undefined;
  #isElecting = false;

  constructor(seed: number, story: Story, store: SingleVoterStore, logWith: (clock: Clock) => Logger) {
    const clock = this.#openClock({ isOn: true });
    const random = seededRandom(seed);
    crypto.randomUUID = () => newUid(random);
    syncBuiltinESMExports();
    this.store = store;
    this.#story = story;
    this.#dice = new Dice(seed + 1_000_000);
    this.#environment = { clock, random, log: logWith(clock) };
    const options = {
      ...this.#environment,
      kinds: builtInKinds,
      plugins: apiPlugins,
      store,
      newUid: () => newUid(random),
    };
    this.#api = thriftyApi()(createApiServer(options).asTransport(administrator));
    this.stepClock(0);
    this.#adjust();
  }

  [Symbol.dispose](): void {
    for (const { voter } of this.machines.values()) voter?.stop();
  }

  get nowMs(): number {
    return this.#timeline.nowMs;
  }

  /** The voter that can write now. */
  get leader(): ReportVoter | undefined {
    return this.#leader;
  }

  pass(durationMs: number): Promise<void> {
    return this.#timeline.pass(durationMs);
  }

  leap(durationMs: number): void {
    this.#timeline.leap(durationMs);
  }

  /** Resolves with the body of the answer. */
  async request(request: ApiRequest): Promise<unknown> {
    const { status, body } = await this.#timeline.finish(this.#api.request(request), 60_000);
    assert(status < 300, `the API accepts ${request.method} ${request.path}: ${JSON.stringify(body)}`);
    return body;
  }

  suffer(boards: readonly string[], mishap: Mishap, forMs: number): void {
    const lists = boards.flatMap((name) => this.machines.get(name) ?? []).map(({ mishaps }) => mishaps);
    this.#beat();
    for (const list of lists) list.push(mishap);
    this.#adjust();
    this.#timeline.after(forMs, () => {
      for (const list of lists) list.splice(list.indexOf(mishap), 1);
      this.#adjust();
    });
  }

  /** All voters follow one time server, and pass its date on. */
  stepClock(byMs: number): void {
    const { clocks } = this.truth;
    this.#offsetMs += byMs;
    for (const clock of clocks.slice(-1)) clock.toMs = this.nowMs;
    clocks.push({ fromMs: this.nowMs, toMs: Number.POSITIVE_INFINITY, offsetMs: this.#offsetMs });
    for (const { board } of this.machines.values()) board?.takeDate();
  }

  handOver(): void {
    const others = this.#listReachable().filter((voter) => voter !== this.#leader && voter.leader !== undefined);
    if (this.#leader === undefined || others.length === 0) return;
    this.#beat();
    this.#endTerm();
    this.#beginTerm(this.#dice.pick(others));
  }

  #openClock(power: { readonly isOn: boolean }): Clock {
    return {
      now: () => fleetDate(this.#offsetMs + this.nowMs),
      monotonicMs: () => this.nowMs,
      after: (delayMs, action) => this.#timeline.after(delayMs, () => power.isOn && action()),
    };
  }

  #after(leastMs: number, mostMs: number, action: () => void): void {
    this.#timeline.after(this.#dice.between(leastMs, mostMs), action);
  }

  #listReachable(): ReportVoter[] {
    return Array.from(this.machines.values()).flatMap(({ voter, isReachable }) => (isReachable && voter) || []);
  }

  #canCommit(voter: ReportVoter): boolean {
    return this.#leader !== undefined && voter.leader === this.#leader.member && this.#listReachable().includes(voter);
  }

  /** Of Raft's heartbeats, only the last one before a change matters. */
  #beat(): void {
    const leader = this.#leader;
    for (const voter of this.#listReachable()) {
      if (leader === undefined || voter === leader) continue;
      voter.receive(leader.member.id, "raft", new Uint8Array());
      leader.receive(voter.member.id, "raft", new Uint8Array());
    }
  }

  #adjust(): void {
    for (const [name, machine] of this.machines) this.#adjustPower(name, machine);
    this.#adjustLeader();
    for (const [name, machine] of this.machines) this.#adjustLink(name, machine);
  }

  #adjustPower(name: string, machine: Machine): void {
    const isCut = machine.mishaps.includes("power cut");
    if (isCut && machine.power !== undefined) {
      machine.power.isOn = false;
      machine.voter?.stop();
      machine.board?.disconnect();
      Object.assign(machine, { power: undefined, board: undefined, voter: undefined });
      this.truth.powerCuts.set(name, true, this.nowMs);
      this.truth.leaderless.set(name, true, this.nowMs);
    }
    if (isCut || machine.power !== undefined) return;
    const power = { isOn: true };
    const bootMs = this.#dice.between(1_000, 12_000);
    machine.power = power;
    const clock = this.#openClock(power);
    clock.after(bootMs, () => {
      this.#start(name, machine, { ...this.#environment, clock, log: this.#environment.log.with({ name }) }, bootMs);
      this.#adjust();
    });
  }

  #start(name: string, machine: Machine, environment: Environment, uptimeMs: number): void {
    const journal = {
      read: async () => machine.journal,
      async write(text: string) {
        machine.journal = text;
      },
    };
    machine.board = new ReportBoard(name, journal, environment, uptimeMs);
    machine.startedMs = this.nowMs;
    this.truth.powerCuts.set(name, false, this.nowMs - uptimeMs);
    const member = members.find(({ node }) => node === name);
    if (member === undefined) return;
    const find = (id: string) => {
      const reachable = this.#listReachable();
      return reachable.includes(voter) ? reachable.find((other) => other.member.id === id) : undefined;
    };
    const carrier: Carrier = {
      request: async (_, { body = "" }) => ({ status: this.delivered.push(body) && 200 }),
      connect: () => Promise.reject(new Error("there is no broker")),
    };
    const voter: ReportVoter = new ReportVoter(member, {
      ...environment,
      members,
      carrier,
      store: this.store,
      api: this.#api,
      hasProbes: this.#story.hasProbes,
      canCommit: () => machine.voter !== undefined && this.#canCommit(voter),
      reaches: (id) => find(id) !== undefined,
      send: (to, channel, payload) => queueMicrotask(() => find(to)?.receive(member.id, channel, payload)),
    });
    machine.voter = voter;
  }

  #adjustLeader(): void {
    const reachable = this.#listReachable();
    if (this.#leader !== undefined && (reachable.length < 2 || !reachable.includes(this.#leader))) this.#endTerm();
    this.#after(1_000, 1_400, () => {
      this.#tellLeader();
      if (this.#leader !== undefined || this.#isElecting) return;
      this.#isElecting = true;
      // Votes may split, and a leader that only hangs is given time.
      this.#after(10, this.#dice.pick([100, 100, 6_000]), () => {
        const candidates = this.#listReachable();
        this.#isElecting = false;
        if (candidates.length >= 2) this.#beginTerm(this.#dice.pick(candidates));
      });
    });
  }

  #beginTerm(leader: ReportVoter): void {
    const { node } = leader.member;
    const leaderStartedMs = this.machines.get(node)?.startedMs ?? 0;
    this.#leader = leader;
    this.truth.terms.push({ leader: node, leaderStartedMs, fromMs: this.nowMs, toMs: Number.POSITIVE_INFINITY });
    this.#tellLeader();
  }

  #endTerm(): void {
    this.#leader = undefined;
    for (const term of this.truth.terms.slice(-1)) term.toMs = this.nowMs;
  }

  #tellLeader(): void {
    for (const [name, { voter, isReachable }] of this.machines) {
      if (voter === undefined) continue;
      voter.setLeader(isReachable ? this.#leader?.member : undefined, this.truth.terms.length);
      this.truth.leaderless.set(name, voter.leader === undefined, this.nowMs);
    }
  }

  /** A voter is its own home. Another board looks for one when it has missed its voter's answer. */
  #adjustLink(name: string, machine: Machine): void {
    const { board, voter, isReachable } = machine;
    const isHomeReachable = () => this.machines.get(nodeOfVoter(board?.home?.member.id ?? ""))?.isReachable === true;
    if (board !== undefined && voter !== undefined && board.home === undefined) board.connect(voter);
    if (voter === undefined && board?.home !== undefined && !(isReachable && isHomeReachable())) board.disconnect();
    this.truth.outages.set(name, !isReachable || board?.home === undefined, this.nowMs);
    if (!isReachable || board?.home !== undefined || machine.isConnecting || this.#listReachable().length === 0) return;
    machine.isConnecting = true;
    this.#after(500, 6_000, () => {
      const voters = this.#listReachable();
      machine.isConnecting = false;
      if (machine.isReachable && voters.length > 0) machine.board?.connect(this.#dice.pick(voters));
      this.#adjustLink(name, machine);
    });
  }
}
