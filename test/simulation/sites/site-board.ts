/** A board with the real code of the site's decision. Its agent is the worst one allowed: quick to start, slow to stop. */
import type { Entry, Question, Reply } from "#capabilities/sites/board/decision/messages.ts";
import type { Decision, RecordFile } from "#capabilities/sites/board/decision/ports.ts";
import { SiteDecisions } from "#capabilities/sites/board/decision/site-decisions.ts";
import { stopWithinMs } from "#capabilities/sites/board/decision/timing.ts";
import type { StandbySpec } from "#capabilities/sites/contract/standby.ts";
import type { StandbyReportEntry } from "#capabilities/sites/contract/standby-report.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs, fleetDate } from "#lib/dates.ts";
import type { Random } from "#lib/random.ts";
import type { SiteWires } from "./site-wires.ts";

const quickWriteMs = 50;

export interface FleetPod {
  readonly uid: string;
  readonly board: string;
}

export interface SiteSlice {
  readonly pod: FleetPod | undefined;
  readonly order: StandbySpec | undefined;
}

export interface BoardWorld {
  readonly clock: Clock;
  readonly random: Random;
  readonly wires: SiteWires;
  readonly hasClaim: boolean;
  onStart(board: SiteBoard): void;
  onStop(board: SiteBoard): void;
}

/** One run of `bramble`. A process that hangs catches up later, and one that has ended does nothing more. */
export class BoardProcess {
  readonly decisions: SiteDecisions;
  readonly clock: Clock;
  readonly #board: SiteBoard;
  #backlog: (() => void)[] | undefined;

  constructor(board: SiteBoard, { clock, random, wires }: BoardWorld, file: (process: BoardProcess) => RecordFile) {
    const offsetMs = random.below(1e9);
    this.#board = board;
    this.clock = {
      now: () => fleetDate(epochMs(clock.now()) - offsetMs),
      monotonicMs: () => clock.monotonicMs() - offsetMs,
      after: (delayMs, action) => {
        let isCancelled = false;
        clock.after(delayMs, () => this.run(() => isCancelled || action()));
        return () => (isCancelled = true);
      },
    };
    this.decisions = new SiteDecisions({
      node: board.name,
      clock: this.clock,
      random,
      network: wires.attach(board.name, this),
      file: file(this),
      onChange: () => this.clock.after(0, () => board.reconcile()),
    });
  }

  get isHung(): boolean {
    return this.#backlog !== undefined;
  }

  run(action: () => unknown): void {
    if (this.#board.process !== this) return;
    if (this.#backlog === undefined) action();
    else this.#backlog.push(action);
  }

  /** Undefined if the process does not listen, or has another CA. */
  reply(from: SiteBoard, question: Question): Reply | undefined {
    if (this.#board.slice.order === undefined) return undefined;
    if (from.ca !== this.#board.ca) {
      this.decisions.noteConnection((name) => name === from.name);
      return undefined;
    }
    return { entries: this.#board.falsify(this.decisions.reply(from.name, question).entries) };
  }

  hang(): void {
    this.#backlog ??= [];
  }

  resume(): void {
    const backlog = this.#backlog ?? [];
    this.#backlog = undefined;
    for (const action of backlog) this.run(action);
  }
}

export class SiteBoard {
  readonly name: string;
  readonly #world: BoardWorld;
  #isStopping = false;
  /** The process is about to end, and starts no pod. */
  #isLeaving = false;
  #hasCrashed = false;
  slice: SiteSlice = { pod: undefined, order: undefined };
  process: BoardProcess | undefined;
  /** The kernel answers in the mesh from the first start of `bramble` in a boot. */
  isInMesh = false;
  /** The uid of the pod whose containers run. */
  running: string | undefined;
  /** When the last crash or hang was over. */
  recoveredAtMs = 0;
  /** Boards with different CAs cannot talk to each other. */
  ca = 0;
  recordText: string | undefined;
  diskWrites = 0;
  writeMsMax = quickWriteMs;
  isDiskFull = false;
  /** The power fails during the next write of a decision. */
  isDoomed = false;
  hasImage = true;
  /** The state of the pod's claims on this board; undefined until the process has read it. */
  claims: { readonly canComeAlong: boolean; readonly areHere: boolean } | undefined;
  /** A lying board replaces this. */
  falsify = (entries: Entry[]): Entry[] => entries;

  constructor(name: string, world: BoardWorld) {
    this.name = name;
    this.#world = world;
  }

  get isActive(): boolean {
    return this.process?.isHung === false;
  }

  /** Whether the process has crashed or hangs. */
  get hasFailed(): boolean {
    return this.#hasCrashed || this.process?.isHung === true;
  }

  /** The report as the board's part completes it. */
  get report(): StandbyReportEntry | undefined {
    const { report } = this.decision ?? {};
    const lacksCopy = this.#world.hasClaim && this.claims?.canComeAlong !== true;
    const isWaiting = this.slice.order?.standby === this.name && report?.holder !== this.name;
    if (report === undefined || !isWaiting || (this.hasImage && !lacksCopy)) return report;
    return { ...report, problem: { reason: "Preparing", message: "the image or a copy is missing" } };
  }

  get decision(): Decision | undefined {
    return this.process?.decisions.decisions.get(this.slice.order?.podUid ?? "");
  }

  /** Switches the board on, starts `bramble`, or ends its hang. */
  revive(): void {
    if (this.isActive) return;
    if (this.hasFailed) this.recoveredAtMs = this.#world.clock.monotonicMs();
    this.#hasCrashed = false;
    this.isInMesh = true;
    this.process ??= new BoardProcess(this, this.#world, (process) => this.#openFile(process));
    this.process.resume();
    this.reconcile();
  }

  repair(): void {
    this.writeMsMax = quickWriteMs;
    this.isDiskFull = false;
    this.isDoomed = false;
    this.hasImage = true;
    this.revive();
    this.reconcile();
  }

  killProcess(): void {
    this.#endProcess();
    this.#hasCrashed = true;
  }

  /** Ends the process in order, as the board's part does, and starts the next one `downMs` later. */
  restartProcess(downMs: number): void {
    const { process } = this;
    if (process?.isHung !== false || this.#isLeaving) return;
    this.#isLeaving = true;
    const exit = () => {
      this.#endProcess();
      this.#world.clock.after(downMs, () => this.revive());
    };
    const applyVerdict = () => {
      this.reconcile();
      process.clock.after(this.#isStopping ? stopWithinMs : 0, exit);
    };
    process.decisions.announceStop([], () => process.clock.after(0, applyVerdict));
  }

  #endProcess(): void {
    this.process = undefined;
    this.claims = undefined;
    this.#isStopping = false;
    this.#isLeaving = false;
  }

  losePower(): void {
    this.killProcess();
    this.isInMesh = false;
    this.isDoomed = false;
    this.#endPod();
  }

  /** Ends the pod and the process in order. The kernel answers until the power is off. */
  shutDown(): void {
    const { process } = this;
    this.#endPod();
    if (process?.isHung === false) {
      const network = this.#world.wires.attach(this.name, process);
      process.decisions.announceStop([this.slice.order?.podUid ?? ""], () => {});
      for (const [to, question] of process.decisions.stop()) network.ask(to, question, () => {});
    }
    this.killProcess();
  }

  /** Passes the slice to the decision, and starts or stops the pod. */
  reconcile(): void {
    const { process, name } = this;
    if (process?.isHung !== false) return;
    this.#updateDecisions(process);
    const { pod, order } = this.slice;
    const verdict = order !== undefined && order.podUid === pod?.uid ? (this.decision?.verdict ?? "wait") : "run";
    const isPlaced = pod?.board === name || (order?.standby === name && order.podUid === pod?.uid);
    const allowed = isPlaced && verdict !== "stop" ? pod?.uid : undefined;
    if (this.running !== undefined && this.running !== allowed) this.#beginStop(process);
    if (this.running !== undefined || allowed === undefined || verdict !== "run" || this.#isLeaving) return;
    if (this.#world.hasClaim && this.claims?.areHere !== true) return;
    this.running = allowed;
    this.#world.onStart(this);
    this.#updateDecisions(process);
  }

  #updateDecisions({ decisions }: BoardProcess): void {
    const { order: spec } = this.slice;
    const endpoint = this.running === spec?.podUid ? { address: this.name, isReady: true } : undefined;
    const { hasClaim: hasClaims } = this.#world;
    const hasData = !hasClaims || this.claims?.canComeAlong === true;
    const canTakeOver = this.hasImage && hasData && this.running === undefined;
    decisions.update(spec === undefined ? [] : [{ spec, canTakeOver, hasClaims, endpoint }]);
  }

  #beginStop(process: BoardProcess): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    process.clock.after(stopWithinMs, () => {
      this.#isStopping = false;
      this.#endPod();
      this.reconcile();
    });
  }

  #endPod(): void {
    if (this.running !== undefined) this.#world.onStop(this);
    this.running = undefined;
  }

  #openFile(process: BoardProcess): RecordFile {
    const { random } = this.#world;
    const write: RecordFile["write"] = (text, done) =>
      process.clock.after(random.below(this.writeMsMax), () => {
        if (this.isDiskFull) return done("the disk is full");
        if (!this.isDoomed || random.below(2) === 0) this.recordText = text;
        this.diskWrites += 1;
        if (this.isDoomed) this.losePower();
        else done();
      });
    return { text: this.recordText, write };
  }
}
