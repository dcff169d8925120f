/** Three boards and a voter in one process and in virtual time, as the stage of one story. */
import crypto from "node:crypto";
import { mkdirSync, rmSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import type { ApiReply, ApiRequest } from "#api/exchange.ts";
import type { Environment } from "#client/controller.ts";
import { assert } from "#lib/assert.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs, fleetDate } from "#lib/dates.ts";
import type { Logger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { podWithClaims } from "../manifests.ts";
import type { Ambush, Answer, Kill, Observation, Stage, Times, Upheavals } from "../stage.ts";
import { Boot } from "./boot.ts";
import { imageOf } from "./registry.ts";
import { runCommand, timeoutMs } from "./run-command.ts";
import { SimulatedBoard, type World } from "./simulated-board.ts";
import { newUid, SimulatedVoter } from "./simulated-voter.ts";
import { readArchive } from "./slow-archiver.ts";
import { Timeline } from "./timeline.ts";

const beginningMs = Date.UTC(2026, 2, 14, 9);

export class SimulatedStage implements Stage, Disposable {
  readonly boards = ["b1", "b2", "b3"];
  readonly hasBackups = false;
  readonly times: Times = {
    reactMs: 15_000,
    startMs: 40_000,
    copyIntervalMs: 90_000,
    promoteAfterMs: 60_000,
    trashMs: 600_000,
    slackMs: 1_000,
  };
  readonly ssdPath: string;
  readonly workingDirectory: string;
  readonly upheavals: Upheavals = {
    cloneCard: (board) => this.#board(board).cloneCard(),
    resetKeepingData: (board) => this.#board(board).eraseCard(["volumes", "copies"]),
    fillDisks: (board) => {
      this.#board(board).isNearlyFull = true;
    },
    saveFleet: () => this.#voter.save(),
    stopVoter: () => {
      this.#voter.stop();
      for (const board of this.#boards.values()) board.leaveVoter();
    },
    restoreFleet: async (saved, keepsBoards) => {
      await this.#world.timeline.finish(this.#voter.restore(saved, keepsBoards), timeoutMs);
      for (const board of this.#boards.values()) board.reconnect();
    },
    startLeaderPart: (part) => this.#voter.startLeaderPart(part),
    setUplink: (board, hasUplink) => this.#board(board).setUplink(hasUplink),
    readArchive,
    publish: (isBroken) => this.#voter.registry.publish(isBroken),
  };
  readonly #world: World;
  readonly #voter: SimulatedVoter;
  readonly #boards = new Map<string, SimulatedBoard>();
  #ambush: { readonly asked: Ambush; left: number } | undefined;

  private constructor(directory: string, timeline: Timeline, environment: Environment, voter: SimulatedVoter) {
    this.ssdPath = join(directory, "ssd", "volumes");
    this.workingDirectory = join(directory, "laptop");
    mkdirSync(this.workingDirectory, { recursive: true });
    process.chdir(this.workingDirectory);
    this.#voter = voter;
    this.#world = {
      ...environment,
      directory,
      timeline,
      voter,
      registry: voter.registry,
      boards: this.#boards,
      observations: [],
      beforeChange: (board) => this.#beforeChange(board),
    };
    for (const name of this.boards) this.#boards.set(name, new SimulatedBoard(name, this.#world));
  }

  /** `directory` is removed at the end. */
  static async open(seed: number, directory: string, logWith: (clock: Clock) => Logger): Promise<SimulatedStage> {
    const timeline = new Timeline();
    const clock: Clock = {
      now: () => fleetDate(beginningMs + timeline.nowMs),
      monotonicMs: () => timeline.nowMs,
      after: (delayMs, action) => timeline.after(delayMs, action),
    };
    const environment = { clock, random: seededRandom(seed), log: logWith(clock) };
    // Commands and boards make names of these, and names decide the order of things.
    crypto.randomUUID = () => newUid(environment.random);
    syncBuiltinESMExports();
    const stage = new SimulatedStage(directory, timeline, environment, await SimulatedVoter.start(environment));
    await stage.create("/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name: "default" } });
    for (const board of stage.#boards.values()) board.powerOn();
    await stage.pass(5_000);
    return stage;
  }

  [Symbol.dispose](): void {
    for (const board of this.#boards.values()) board.cutPower();
    rmSync(this.#world.directory, { recursive: true, force: true });
  }

  nowMs(): number {
    return epochMs(this.#world.clock.now());
  }

  pass(durationMs: number, isDone?: () => boolean): Promise<void> {
    return this.#world.timeline.pass(durationMs, isDone);
  }

  bramble(line: string, kill?: Kill): Promise<Answer> {
    return runCommand(this.#world, this.#voter, line, kill);
  }

  /** `bramble` has these verbs of kubectl, too. */
  kubectl(line: string): Promise<Answer> {
    return this.bramble(line);
  }

  async get(path: string): Promise<unknown> {
    const { status, body } = await this.#request({ method: "GET", path });
    return status === 404 ? undefined : body;
  }

  async create(path: string, object: object): Promise<boolean> {
    const { status, body } = await this.#request({ method: "POST", path, body: JSON.parse(JSON.stringify(object)) });
    assert(status !== 400 && status !== 422, `the rehearsal's objects are valid: ${JSON.stringify(body)}`);
    return status === 201;
  }

  async patch(path: string, body: object): Promise<void> {
    await this.#request({ method: "PATCH", path, contentType: "application/merge-patch+json", body });
  }

  podSpec(namespace: string, claims: readonly string[], isReader: boolean, endsSlowly = false): object {
    const role = { name: isReader ? "READER" : "APPLICATION", value: namespace };
    const env = [role, ...(endsSlowly ? [{ name: "ENDS_SLOWLY", value: "yes" }] : [])];
    const spec = podWithClaims(claims, { image: imageOf(0), env });
    return endsSlowly ? { ...spec, terminationGracePeriodSeconds: 10 } : spec;
  }

  async write(namespace: string): Promise<void> {
    for (const { engine } of this.#boards.values()) engine.write(namespace);
  }

  observations(): readonly Observation[] {
    return this.#world.observations;
  }

  maySpare(): boolean {
    return true;
  }

  hasPower(board: string): boolean {
    return this.#board(board).boot !== undefined;
  }

  async cutPower(board: string): Promise<void> {
    this.#board(board).cutPower();
  }

  async powerOn(board: string, hasSsd: boolean): Promise<void> {
    this.#board(board).hasSsd = hasSsd;
    this.#board(board).powerOn();
  }

  async mountSsd(board: string): Promise<void> {
    this.#board(board).hasSsd = true;
  }

  async setCable(board: string, isPlugged: boolean): Promise<void> {
    this.#board(board).setCable(isPlugged);
  }

  async eraseCard(board: string): Promise<void> {
    this.#board(board).eraseCard();
  }

  async joinAnew(board: string): Promise<void> {
    // Of the removal of a board, only this concerns its volumes.
    await this.#request({ method: "DELETE", path: `/api/v1/nodes/${board}` });
    await this.pass(this.times.reactMs);
    await this.setCable(board, true);
    await this.powerOn(board, true);
  }

  volumesOn(board: string, disk: "card" | "ssd"): string {
    return join(this.#board(board)[disk], "volumes");
  }

  async changeLeader(): Promise<void> {
    this.#voter.changeLeader();
  }

  setClock(board: string, nowMs: number): boolean {
    const { boot } = this.#board(board);
    if (boot !== undefined) boot.wallMs = nowMs - this.#world.timeline.nowMs;
    return boot !== undefined;
  }

  ambush(asked: Ambush | undefined): void {
    this.#ambush = asked && { asked, left: asked.changes };
  }

  #beforeChange(name: string): void {
    const ambush = this.#ambush;
    if (ambush?.asked.board !== name || ambush.left-- > 0) return;
    this.#ambush = undefined;
    const { by, onStrike } = ambush.asked;
    Boot.outside(() => {
      onStrike();
      if (by === "leader") this.#voter.changeLeader();
      else if (by === "cable") this.#board(name).setCable(false);
      else this.#board(name).cutPower();
    });
  }

  #request(request: ApiRequest): Promise<ApiReply> {
    return this.#world.timeline.finish(this.#voter.api.request(request), timeoutMs);
  }

  #board(name: string): SimulatedBoard {
    const board = this.#boards.get(name);
    assert(board !== undefined, `there is a board ${name}`);
    return board;
  }
}
