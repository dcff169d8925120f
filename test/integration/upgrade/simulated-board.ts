/** A board with the real part `upgrade`. Its slots, starter, link and downloads are a model, in steps of one second. */

import { FollowedOrders } from "#capabilities/upgrades/board/followed-orders.ts";
import type { FoundSlots, Installed, Slots } from "#capabilities/upgrades/board/ports.ts";
import type { UpgradeReport } from "#capabilities/upgrades/contract/board-report.ts";
import type { KeyList } from "#capabilities/upgrades/contract/key-list.ts";
import type { UpgradeTarget } from "#capabilities/upgrades/contract/orders.ts";
import { silentLogger } from "#lib/logger.ts";
import type { Fault, HealthRow } from "#lib/parts/fault.ts";
import type { SliceObject } from "#protocol/board-link.ts";

export const flaws = ["exits", "hangs", "crashesLate", "hasFault", "isDeaf", "findsNoSlots", "doesNotRun"] as const;
/** Only a system can lose a pod or its engine. */
export type Flaw = (typeof flaws)[number] | "losesPod" | "hasNoEngine" | LateFlaw;
/** These begin 20 s after the trial's limit: the program crashes at once or after each 20 s, or the board dies for good. */
const lateFlaws = ["crashLoop", "crashesOften", "killsBoard"] as const;
type LateFlaw = (typeof lateFlaws)[number];

export interface BoardContext {
  readonly nowMs: number;
  flawOf(version: string): Flaw | undefined;
  onRestart(board: SimulatedBoard, why: "upgrade" | "reboot"): void;
}

const limitMs = { program: 80_000, system: 270_000 };
const restartMs = { program: 3_000, system: 40_000 };
const newFault: HealthRow = {
  part: "names",
  reason: "NamesDown",
  message: "no name is resolved",
  remedy: "",
  condition: "Degraded",
  since: "1970-01-01T00:00:00Z",
};

export class SimulatedBoard {
  readonly name: string;
  architecture = "arm64";
  /** What its slots hold. */
  target: UpgradeTarget = "program";
  installed: Installed = { running: "1.0.0" };
  keys: KeyList | undefined;
  freeBytes = 2 ** 30;
  hasLink = true;
  isReady = true;
  /** The limit of a trial, if its owner has set `BRAMBLE_TRIAL_SECONDS`. */
  trialMs: number | undefined;
  isRebootRequired = false;
  /** Whether a container says "not now". */
  isBusy = false;
  questions = 0;
  rebootObstacle: string | undefined;
  /** A hostPath that lies in the overlay of its system. */
  unsharedPath: string | undefined;
  boots = 1;
  readonly started: string[] = [];
  readonly blobs = new Set<string>();
  slice: readonly SliceObject[] = [];
  isInStep = false;
  report: UpgradeReport = {};
  faults: readonly Fault[] = [];
  readonly #fleet: BoardContext;
  #orders: FollowedOrders | undefined;
  #upAtMs = 0;
  #dueMs = 0;
  #cause: string | undefined;
  #switchedMs = 0;
  #watch: { readonly note: string; starts: number } | undefined;

  constructor(name: string, fleet: BoardContext) {
    this.name = name;
    this.#fleet = fleet;
  }

  get isConnected(): boolean {
    return this.hasLink && this.#isUp && this.#flaw !== "isDeaf" && this.#flaw !== "hangs";
  }

  /** It is down, or may go down again, because of an order. */
  get isRestarting(): boolean {
    return !this.#isUp || this.installed.trial !== undefined;
  }

  async tick(): Promise<void> {
    const { nowMs } = this.#fleet;
    if (!this.isConnected) this.isInStep = false;
    if (!this.#isUp) return;
    const cause = this.installed.trial && (this.#cause ?? this.#crash(nowMs - this.#upAtMs));
    if (cause !== undefined) return this.#return(cause);
    if (this.#flaw === "hangs") return;
    if (this.#failsLate(nowMs)) return this.#flaw === "killsBoard" ? this.#die() : this.restart();
    const orders = this.#orders ?? this.#startProcess();
    if (nowMs < this.#dueMs && !orders.haveOrdersChanged()) return;
    const { againMs = Number.POSITIVE_INFINITY, faults = [] } = await orders.reconcile(new AbortController().signal);
    this.#dueMs = nowMs + againMs;
    this.faults = faults;
  }

  /** Starts the program again, as the service manager does after a crash. */
  restart(): void {
    if (this.#watch !== undefined && ++this.#watch.starts >= 3) this.#return("after its trial, it restarted 3 times");
    else this.#goDown("program");
  }

  get #isUp(): boolean {
    return this.#fleet.nowMs >= this.#upAtMs;
  }

  get #limitMs(): number {
    return this.trialMs ?? limitMs[this.target];
  }

  get #flaw(): Flaw | undefined {
    return this.#fleet.flawOf(this.installed.running);
  }

  #crash(uptimeMs: number): string | undefined {
    if (this.#flaw === "exits" || (this.#flaw === "crashesLate" && uptimeMs >= 60_000)) return "the program ended";
    return uptimeMs >= this.#limitMs ? "the program hung" : undefined;
  }

  #failsLate(nowMs: number): boolean {
    if (!lateFlaws.some((flaw) => flaw === this.#flaw) || nowMs - this.#switchedMs < this.#limitMs + 20_000)
      return false;
    return this.#flaw !== "crashesOften" || nowMs - this.#upAtMs >= 20_000;
  }

  #die(): void {
    this.#upAtMs = Number.POSITIVE_INFINITY;
  }

  #return(cause: string): void {
    const { running: from, previous = "", trial = this.#watch } = this.installed;
    this.#watch = undefined;
    this.installed = { running: previous, returned: { from, cause, note: trial?.note ?? "" } };
    this.#goDown(this.target);
  }

  #goDown(what: UpgradeTarget): void {
    this.#upAtMs = this.#fleet.nowMs + restartMs[what];
    this.boots += Number(what === "system");
    this.isRebootRequired &&= what === "program";
    this.isInStep = false;
    this.#orders = undefined;
    this.#cause = undefined;
  }

  #startProcess(): FollowedOrders {
    const none: FoundSlots = { unavailable: "it has no such slots" };
    const own = this.#flaw === "findsNoSlots" ? none : { slots: this.#slots(), compatible: "pi-4" };
    this.#dueMs = 0;
    this.#orders = new FollowedOrders({
      architecture: this.architecture,
      bootId: `boot-${this.boots}`,
      runId: `run-${this.#upAtMs}`,
      log: silentLogger,
      slots: { program: none, system: none, [this.target]: own },
      slice: () => this.slice,
      dataPaths: () =>
        this.unsharedPath === undefined ? [] : [{ path: this.unsharedPath, user: "a pod", isReadOnly: false }],
      condition: () => ({
        reachesFleet: this.isInStep,
        uptimeMs: this.#fleet.nowMs - this.#upAtMs,
        hasEngine: this.#flaw !== "hasNoEngine",
        faults: this.#flaw === "hasFault" ? [newFault] : [],
        pods: [{ uid: "1", name: "default/web", isReady: this.#flaw !== "losesPod" }],
      }),
      report: (report) => {
        this.report = report;
      },
      readKeys: async () => this.keys,
      writeKeys: async (list) => {
        this.keys = list;
      },
      freeBytes: async () => this.freeBytes,
      findBlob: async (digest) => (this.blobs.has(digest) ? digest : undefined),
      unpack: async (path) => ({ path, [Symbol.asyncDispose]: async () => {} }),
      isRebootRequired: () => this.isRebootRequired,
      openRestartQuestion: async () => ({
        ask: async () => {
          this.questions += 1;
          return this.isBusy ? "a sale" : undefined;
        },
        pause() {},
      }),
      reboot: async () => {
        if (this.rebootObstacle !== undefined) throw new Error(this.rebootObstacle);
        this.#fleet.onRestart(this, "reboot");
        this.#goDown("system");
      },
    });
    return this.#orders;
  }

  #slots(): Slots {
    const time = () => ({ elapsedMs: this.#fleet.nowMs - this.#upAtMs, limitMs: this.#limitMs });
    return {
      read: async () => {
        const { trial } = this.installed;
        return { ...this.installed, ...(trial && { trial: { ...trial, time: time() } }) };
      },
      measureSpace: async ({ size }) => ({ needed: size, free: this.freeBytes }),
      findObstacle: async ([data]) => data && `${data.path} would stay behind`,
      stage: async (version) => {
        const { previous: _, ...rest } = this.installed;
        if (this.#fleet.flawOf(version) === "doesNotRun") throw new Error("it does not run on this board");
        this.installed = { ...rest, staged: version };
      },
      start: async (version, note) => {
        const { running, staged, previous } = this.installed;
        if (version !== staged && version !== previous) throw new Error(`${version} is not on this board`);
        this.#fleet.onRestart(this, "upgrade");
        this.started.push(version);
        this.#switchedMs = this.#fleet.nowMs;
        this.installed = { running: version, previous: running, trial: { note } };
        this.#goDown(this.target);
      },
      confirmTrial: async () => {
        const { trial: _, ...confirmed } = this.installed;
        this.installed = confirmed;
      },
      abortTrial: async (cause) => {
        this.#cause = cause;
      },
      beginWatch: async (note) => {
        this.#watch ??= { note, starts: 0 };
      },
      endWatch: async () => {
        this.#watch = undefined;
      },
    };
  }
}
