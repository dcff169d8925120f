/** A site with one pod, second by second. Slices and reports are late at random. Each start of the pod is checked. */
import { silenceMs } from "#capabilities/sites/board/decision/timing.ts";
import type { Random } from "#lib/random.ts";
import { sameJson } from "#lib/same-json.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { Sightings } from "../sometimes.ts";
import { type BoardWorld, SiteBoard } from "./site-board.ts";
import { SiteClaim } from "./site-claim.ts";
import { SiteLeader } from "./site-leader.ts";
import { SiteWires } from "./site-wires.ts";

export interface SiteShape {
  readonly size: number;
  readonly hasClaim?: boolean;
  /** The board that is the fleet's only voter. Without one, the leader is beyond the uplink. */
  readonly voter?: string | undefined;
}

export class SimulatedSite implements BoardWorld {
  readonly clock = new VirtualClock();
  readonly sightings = new Sightings();
  readonly random: Random;
  readonly wires: SiteWires;
  readonly leader: SiteLeader;
  readonly boards: readonly SiteBoard[];
  readonly hasClaim: boolean;
  readonly claim: SiteClaim | undefined;
  readonly #voter: SiteBoard | undefined;
  /** The boards that do not reach the leader, whatever the site's own network does. */
  readonly withoutUplink = new Set<string>();
  /** The starts and stops of pods, such as `start a`. */
  readonly history: string[] = [];

  constructor(random: Random, { size, hasClaim = false, voter }: SiteShape) {
    const names = [..."abcdefghij"].slice(0, size);
    this.random = random;
    this.hasClaim = hasClaim;
    this.wires = new SiteWires(this.clock, random, (name) => this.board(name));
    this.leader = new SiteLeader(this.clock, this.sightings, names);
    this.boards = names.map((name) => new SiteBoard(name, this));
    this.claim = hasClaim ? new SiteClaim(this, this.boards, this.leader) : undefined;
    this.#voter = voter === undefined ? undefined : this.board(voter);
    for (const board of this.boards) this.clock.after(random.below(1_000), () => board.revive());
  }

  /** The names of the boards on which a pod runs. */
  get runners(): readonly string[] {
    return this.boards.filter(({ running }) => running !== undefined).map(({ name }) => name);
  }

  /** Whether only the fleet's pod runs, its standby is ready, and all boards have the fleet's state. */
  get isAtRest(): boolean {
    const { leader } = this;
    const isInStep = ({ name, slice, running, decision }: SiteBoard) =>
      sameJson(slice, leader.createSlice(name)) &&
      running === (name === leader.pod.board ? leader.pod.uid : undefined) &&
      decision?.endpoint?.address === leader.pod.board;
    return leader.order?.status.ready === true && this.boards.every(isInStep) && this.claim?.isAtRest !== false;
  }

  get writes(): number {
    return this.boards.reduce((sum, { diskWrites }) => sum + diskWrites, this.leader.storeWrites);
  }

  board(name: string): SiteBoard {
    const board = this.boards.find((one) => one.name === name);
    if (board === undefined) throw new Error(`the site has no board ${name}`);
    return board;
  }

  cutUplink(): void {
    for (const { name } of this.boards) this.withoutUplink.add(name);
  }

  /** Ends all faults. */
  heal(): void {
    this.wires.mend();
    this.withoutUplink.clear();
    this.leader.isWanted = true;
    this.leader.unfit = undefined;
    const ca = Math.max(...this.boards.map((board) => board.ca));
    for (const board of this.boards) board.ca = ca;
    for (const board of this.boards) board.repair();
  }

  async pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second += 1) await this.#passSecond();
  }

  /** Returns the seconds until the condition held. Throws if that takes more than `secondsMax`. */
  async passUntil(what: string, secondsMax: number, holds: () => boolean): Promise<number> {
    for (let seconds = 0; seconds <= secondsMax; seconds += 1) {
      if (holds()) return seconds;
      await this.#passSecond();
    }
    throw new Error(`${what} took more than ${secondsMax} s; the order is ${JSON.stringify(this.leader.order)}`);
  }

  onStart(board: SiteBoard): void {
    this.history.push(`start ${board.name}`);
    if (board.slice.order?.standby === board.name) this.sightings.sometimes(`a takeover among ${this.boards.length}`);
    const other = this.boards.find((one) => one !== board && one.running === board.running);
    if (other === undefined) return;
    if (this.boards.length === 2) this.sightings.sometimes("a pod runs twice among 2");
    else if (this.#couldNotStop(other)) this.sightings.sometimes("a pod runs twice after a crash or hang in a cut");
    else throw new Error(`the pod starts on ${board.name} while it runs on ${other.name}`);
  }

  onStop(board: SiteBoard): void {
    this.history.push(`stop ${board.name}`);
  }

  /** The limit in docs/design/sites.md: the board was cut off while its process had crashed or hung. */
  #couldNotStop({ hasFailed, recoveredAtMs }: SiteBoard): boolean {
    const sinceMs = this.clock.monotonicMs() - silenceMs;
    return (hasFailed || recoveredAtMs > sinceMs) && (this.wires.wholeSinceMs ?? Number.POSITIVE_INFINITY) > sinceMs;
  }

  async #passSecond(): Promise<void> {
    const { leader, claim, random } = this;
    const hasLeader = this.#voter?.isActive !== false;
    for (const board of this.boards) {
      if (hasLeader && this.#isConnected(board)) this.#exchange(board);
      else claim?.disconnect(board.name);
    }
    if (!hasLeader) leader.restart();
    else if (random.below(4) > 0) {
      leader.lead();
      // A pod with a claim leaves its board only when a copy has been promoted.
      if (claim === undefined) leader.evict();
      else claim.lead();
    }
    this.clock.advance(1_000);
    await claim?.passSecond();
  }

  #isConnected({ name, isActive }: SiteBoard): boolean {
    if (!isActive || name === this.#voter?.name) return isActive;
    if (this.withoutUplink.has(name) || this.wires.unplugged.has(name)) return false;
    return this.#voter === undefined || this.wires.connects(name, this.#voter.name);
  }

  #exchange(board: SiteBoard): void {
    const { leader, random } = this;
    leader.see(board.name);
    if (random.below(2) === 0) {
      leader.receive(board.name, board.report);
      this.claim?.volumes.takeReport(board.name);
    }
    if (random.below(2) === 0 || board.isDiskFull) return;
    this.claim?.sendSlice(board.name);
    const slice = leader.createSlice(board.name);
    if (sameJson(slice, board.slice)) return;
    board.slice = slice;
    board.reconcile();
  }
}
