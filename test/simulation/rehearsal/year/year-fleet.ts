/** The rehearsal's three boards and voter, with Jobs and CronJobs, and with a date of its own on each machine. */
import crypto from "node:crypto";
import { rmSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import type { RuntimeContainerSpec } from "#agent/ports/runtime.ts";
import type { ApiRequest } from "#api/exchange.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { SimulatedRuntimeOptions } from "#capabilities/demo/board/simulated-runtime.ts";
import { cronJobController } from "#controllers/cron-job/reconcile.ts";
import { jobController } from "#controllers/job/reconcile.ts";
import { jobOrphansController } from "#controllers/job/release-pods.ts";
import { ttlAfterFinishedController } from "#controllers/ttl-after-finished/reconcile.ts";
import { assert } from "#lib/assert.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs, fleetDate } from "#lib/dates.ts";
import type { FleetClock } from "#lib/fleet-clock.ts";
import type { Logger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { SimulatedBoard, type World } from "../fleet/simulated-board.ts";
import { newUid, SimulatedVoter } from "../fleet/simulated-voter.ts";
import { Timeline } from "../fleet/timeline.ts";
import { claimsPath } from "../manifests.ts";
import { boardNames, type Machine } from "./invent-year.ts";
import { MachineTime } from "./machine-time.ts";
import { serverStartMs } from "./year-manifests.ts";

const beginningMs = Date.UTC(2027, 2, 14, 9);
const requestMsMax = 60_000;

/** One start of a container. */
export interface Start {
  readonly command: string;
  /** The true time. */
  readonly atMs: number;
  /** How often its board had booted by then. */
  readonly boot: number;
}

export class YearFleet implements Disposable {
  readonly starts: Start[] = [];
  readonly #directory: string;
  readonly #timeline = new Timeline();
  readonly #trueClock: Clock = {
    now: () => fleetDate(beginningMs + this.#timeline.nowMs),
    monotonicMs: () => this.#timeline.nowMs,
    after: (delayMs, action) => this.#timeline.after(delayMs, action),
  };
  readonly #times = new Map<string, MachineTime>();
  readonly #boots = new Map<string, number>();
  readonly #boards = new Map<string, SimulatedBoard>();
  #voterClock = this.#timeOf("voter").boot(this.#trueClock);
  #startedVoter: SimulatedVoter | undefined;

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /** `directory` is removed at the end. */
  static async open(seed: number, directory: string, logWith: (clock: Clock) => Logger): Promise<YearFleet> {
    const fleet = new YearFleet(directory);
    await fleet.#start(seed, logWith(fleet.#trueClock));
    await fleet.create("/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name: "default" } });
    for (const name of boardNames) fleet.powerOn(name);
    return fleet;
  }

  async #start(seed: number, log: Logger): Promise<void> {
    const random = seededRandom(seed);
    crypto.randomUUID = () => newUid(random);
    syncBuiltinESMExports();
    // The API server outlasts the voter's boots, so it asks for the clock each time.
    const clock: Clock = { ...this.#trueClock, now: () => this.#voterClock.now() };
    const voter = await SimulatedVoter.start(
      { clock, random, log },
      {
        controllers: (context) => [
          cronJobController(context, () => this.#voterClock.scheduleMs),
          jobController(context),
          jobOrphansController(context),
          ttlAfterFinishedController(context),
        ],
        // The usual history swings between 250 and 500 revisions, which a census would take for growth.
        eventLimits: { historyRevisions: 3 },
        boards: {
          trustedNowMs: () => this.#voterClock.trustedNowMs,
          onTimeChange: (listener) => this.#voterClock.onChange(listener),
        },
      },
    );
    this.#startedVoter = voter;
    const world: World = {
      clock: this.#trueClock,
      random,
      log,
      directory: this.#directory,
      timeline: this.#timeline,
      voter,
      registry: voter.registry,
      boards: this.#boards,
      observations: [],
      beforeChange() {},
      keepTime: (boot) => {
        const own: FleetClock = this.#timeOf(boot.machine.name).boot(boot.clock);
        return { clock: own, onTime: (timeMs) => own.acceptVoterTime(timeMs) };
      },
      engineOf: (board) => this.#engineOf(board),
    };
    for (const name of boardNames) this.#boards.set(name, new SimulatedBoard(name, world));
  }

  /** The command `run` ends at once. `serve` runs on, and answers its probe once it has had the time to start. */
  #engineOf(board: string): Partial<SimulatedRuntimeOptions> {
    const commandOf = (spec: RuntimeContainerSpec) => (spec.command ?? []).join(" ");
    return {
      clock: this.#timeOf(board).kernel,
      endsAtOnce: (spec) => {
        this.starts.push({ command: commandOf(spec), atMs: this.nowMs, boot: this.bootsOf(board) });
        return commandOf(spec).startsWith("run ") ? 0 : undefined;
      },
      exec: (spec) => {
        const startMs = this.starts.findLast(({ command }) => command === commandOf(spec))?.atMs ?? 0;
        return { exitCode: this.nowMs - startMs < serverStartMs ? 1 : 0, output: "" };
      },
    };
  }

  [Symbol.dispose](): void {
    for (const board of this.#boards.values()) board.cutPower();
    this.#voter.stop();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** The true time. */
  get nowMs(): number {
    return epochMs(this.#trueClock.now());
  }

  pass(durationMs: number): Promise<void> {
    return this.#timeline.pass(durationMs);
  }

  leap(durationMs: number): void {
    // Only tests of the link read this record.
    this.#voter.socket.sent.length = 0;
    this.#timeline.leap(durationMs);
  }

  bootsOf(board: string): number {
    return this.#boots.get(board) ?? 0;
  }

  cardOf(board: string): string {
    return this.#board(board).card;
  }

  powerOn(machine: Machine): void {
    this.#boots.set(machine, this.bootsOf(machine) + 1);
    if (machine === "voter") this.#bootVoter();
    else this.#board(machine).powerOn();
  }

  #bootVoter(): void {
    this.#voterClock = this.#timeOf("voter").boot(this.#trueClock);
    this.#voter.startAgain();
    for (const board of this.#boards.values()) board.reconnect();
  }

  cutPower(machine: Machine): void {
    this.#timeOf(machine).cutPower();
    if (machine === "voter") this.#stopVoter();
    else this.#board(machine).cutPower();
  }

  #stopVoter(): void {
    this.#voter.stop();
    for (const board of this.#boards.values()) board.leaveVoter();
  }

  async reboot(machine: Machine): Promise<void> {
    this.cutPower(machine);
    await this.pass(1_000);
    this.powerOn(machine);
  }

  setCable(board: Machine, isPlugged: boolean): void {
    this.#board(board).setCable(isPlugged);
  }

  setClock(machine: Machine, dateMs: number): void {
    this.#timeOf(machine).setWrong(dateMs);
  }

  restoreTimeServer(machine: Machine): void {
    this.#timeOf(machine).restoreTimeServer();
  }

  /** Returns all that the command prints. */
  async bramble(line: string): Promise<string> {
    const actions = { connect: async () => connectionTo(this.#voter.api) };
    const { out, err } = await this.#timeline.finish(
      brambleCommand(line, { actions, nowMs: this.nowMs }),
      requestMsMax,
    );
    return out + err;
  }

  get(path: string): Promise<unknown> {
    return this.#request({ method: "GET", path });
  }

  async create(path: string, object: object): Promise<void> {
    await this.#request({ method: "POST", path, body: JSON.parse(JSON.stringify(object)) });
  }

  async remove(path: string): Promise<void> {
    await this.#request({ method: "DELETE", path });
  }

  async volumeOf(claim: string): Promise<string | undefined> {
    const object = await this.get(`${claimsPath("default")}/${claim}`);
    return persistentVolumeClaimResource.schema.parse(object).spec.volumeName;
  }

  /** Compacts the store first, so that it holds nothing else. */
  async listKeys(): Promise<string[]> {
    this.#voter.compact();
    return [...(await this.#voter.save()).keys()];
  }

  async #request(request: ApiRequest): Promise<unknown> {
    const { status, body } = await this.#timeline.finish(this.#voter.api.request(request), requestMsMax);
    assert(status < 300, `the API accepts ${request.method} ${request.path}: ${JSON.stringify(body)}`);
    return body;
  }

  get #voter(): SimulatedVoter {
    assert(this.#startedVoter !== undefined, "the fleet is open");
    return this.#startedVoter;
  }

  #timeOf(machine: string): MachineTime {
    const time = this.#times.get(machine) ?? new MachineTime(this.#trueClock);
    this.#times.set(machine, time);
    return time;
  }

  #board(name: string): SimulatedBoard {
    const board = this.#boards.get(name);
    assert(board !== undefined, `there is a board ${name}`);
    return board;
  }
}
