/**
 * A site of the boards a, b and c, and a board at home, second by second. The site decides as carelessly as two boards
 * may: the standby takes over whenever it misses the holder, which goes on until it learns of that.
 */
import { setImmediate } from "node:timers/promises";
import type { CopySettings } from "#capabilities/volumes/contract/copy-settings.ts";
import type { Random } from "#lib/random.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { type LeaderView, SiteVolumes } from "./site-volume.ts";
import { SiteWrites } from "./site-writes.ts";

const siteBoards = ["a", "b", "c"];
const takeoverAfterMs = 15_000;

/** The pod with its roles. Each change is a new object. */
interface Order {
  readonly uid: string;
  readonly holder: string;
  readonly standby: string | undefined;
}

export class CarelessSite {
  readonly clock = new VirtualClock();
  readonly volumes: SiteVolumes;
  readonly writes: SiteWrites;
  order: Order | undefined = { uid: "pod-0", holder: "a", standby: "b" };
  runners: readonly string[] = [];
  readonly #random: Random;
  /** Boards reach those with the same number. The voters have 0. */
  readonly #networks = new Map<string, number>();
  readonly #awaySinceMs = new Map<string, number>();
  readonly #inStep = new Set<string>();
  readonly #orders = new Map<string, Order | undefined>();
  /** For each order, the boards that have stored its takeover. */
  readonly #takeovers = new Map<Order | undefined, Set<string>>();
  readonly #holderSeenMs = new Map<string, number>();
  #pods = 0;

  constructor(random: Random, settings: CopySettings, claims: readonly string[]) {
    const { clock } = this;
    const canReach = (from: string, to: string) => this.#canReach(from, to);
    this.#random = random;
    this.volumes = new SiteVolumes({ clock, random, boards: [...siteBoards, "home"], claims, settings, canReach });
    this.writes = new SiteWrites(this.volumes, clock);
  }

  get leaderView(): LeaderView {
    const { order } = this;
    const awayMs = (board: string) => {
      const sinceMs = this.#awaySinceMs.get(board);
      return sinceMs === undefined ? undefined : this.clock.monotonicMs() - sinceMs;
    };
    return { pod: order && { uid: order.uid, board: order.holder }, roles: order, awayMs };
  }

  /** Puts the boards into a network of their own, or with 0 back to the voters. */
  connect(network: number, ...boards: readonly string[]): void {
    for (const board of boards) {
      this.#networks.set(board, network);
      this.volumes.board(board).dropLinks();
    }
  }

  async heal(): Promise<void> {
    for (const board of this.volumes.boards) {
      board.isDoomed = false;
      this.connect(0, board.name);
      if (board.copies === undefined) await this.volumes.start(board.name);
    }
  }

  async second(): Promise<void> {
    for (const { name } of this.volumes.boards) {
      this.#exchange(name);
      this.#decide(name);
    }
    this.runners = this.volumes.boards.map(({ name }) => name).filter((name) => this.#runsPod(name));
    const { standby = "" } = this.order ?? {};
    this.writes.observe(this.runners, this.#takeovers.get(this.order)?.has(standby) ? standby : undefined);
    this.#leadPod();
    if (this.volumes.lead(this.leaderView)) this.order = undefined;
    this.clock.advance(1_000);
    await setImmediate();
  }

  #canReach(from: string, to: string): boolean {
    const isOn = (name: string) => this.volumes.board(name).copies !== undefined;
    return isOn(from) && isOn(to) && (this.#networks.get(from) ?? 0) === (this.#networks.get(to) ?? 0);
  }

  #exchange(name: string): void {
    if (this.volumes.board(name).copies === undefined || (this.#networks.get(name) ?? 0) !== 0) {
      this.#inStep.delete(name);
      if (!this.#awaySinceMs.has(name)) this.#awaySinceMs.set(name, this.clock.monotonicMs());
      return;
    }
    this.#awaySinceMs.delete(name);
    if (this.#random.below(2) === 0) this.volumes.takeReport(name);
    if (this.#random.below(2) === 0) return;
    this.volumes.sendSlice(name);
    this.#orders.set(name, this.order);
    this.#inStep.add(name);
  }

  #decide(name: string): void {
    const order = this.#orders.get(name);
    const isInStep = this.#inStep.has(name);
    if (order?.standby === undefined) {
      this.volumes.reconcileBoard(name, isInStep, []);
      return;
    }
    const { uid, holder, standby } = order;
    const nowMs = this.clock.monotonicMs();
    const informed = this.#takeovers.get(order) ?? new Set();
    this.#takeovers.set(order, informed);
    const isHolderSeen = this.#canReach(name, holder);
    const isOn = this.volumes.board(name).copies !== undefined;
    if (isHolderSeen || !isOn) this.#holderSeenMs.set(name, nowMs);
    const isDue = name === standby && nowMs - (this.#holderSeenMs.get(name) ?? nowMs) >= takeoverAfterMs;
    if (isDue && this.volumes.findProblem(name, uid) === undefined) informed.add(name);
    if ([...informed].some((other) => this.#canReach(name, other))) informed.add(name);
    const takeover = informed.has(name) ? { from: holder, to: standby } : undefined;
    this.volumes.reconcileBoard(name, isInStep, [{ podUid: uid, isHolderSeen, takeover }]);
  }

  /** The former holder is kept from its old data only by the code of the volumes. */
  #runsPod(name: string): boolean {
    const order = this.#orders.get(name);
    const hasTakenOver = order?.standby === name && this.#takeovers.get(order)?.has(name) === true;
    const mayStart = order?.holder === name && !this.volumes.waitsForStandby(name, order.uid);
    return (mayStart || hasTakenOver) && this.volumes.areClaimsOn(name);
  }

  /** Adopts a takeover, replaces a deleted pod, and names a standby. */
  #leadPod(): void {
    if (this.#random.below(3) > 0) return;
    const { order } = this;
    const isReady = (board: string) => !this.#awaySinceMs.has(board);
    const [source = ""] = this.volumes.sources;
    const isHeld = this.volumes.claims.some(({ asked }) => asked.hold !== undefined);
    if (order === undefined) {
      if (!isHeld && isReady(source) && this.volumes.sources.every((other) => other === source))
        this.order = { uid: `pod-${++this.#pods}`, holder: source, standby: undefined };
    } else if (order.standby === undefined) {
      const standby = siteBoards.find((board) => board !== order.holder && isReady(board));
      const hasVolumes = this.volumes.sources.every((board) => board === order.holder);
      if (standby !== undefined && isReady(order.holder) && hasVolumes) this.order = { ...order, standby };
    } else if (isReady(order.standby) && this.#takeovers.get(order)?.has(order.standby))
      this.order = { uid: order.uid, holder: order.standby, standby: undefined };
  }
}
