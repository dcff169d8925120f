/** A board of a rehearsal: the real agent and the real parts for volumes, copies and standbys, with a card and an SSD in real directories. */

import { cpSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { podsService } from "#agent/agent-services.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { SimulatedRuntimeOptions } from "#capabilities/demo/board/simulated-runtime.ts";
import { sitesExtension } from "#capabilities/sites/board/agent-extension.ts";
import { archiveServers } from "#capabilities/volumes/board/archives/serve-archive.ts";
import { claimsService } from "#capabilities/volumes/board/board-claims.ts";
import type { CopyLink } from "#capabilities/volumes/board/transfer/ports.ts";
import { copiesPart } from "#capabilities/volumes/linux/copies-part.ts";
import { volumesPart } from "#capabilities/volumes/linux/volumes-part.ts";
import type { Environment } from "#client/controller.ts";
import { epochMs } from "#lib/dates.ts";
import { BoardServices } from "#lib/parts/part-service.ts";
import type { SharedContext } from "#platform/board/board-part.ts";
import { startParts } from "#platform/board/start-parts.ts";
import { startTestAgent, type TestAgentOptions } from "#test/support/agent/start-test-agent.ts";
import { TestMounts, TestSliceStore, testFacts } from "#test/support/agent/test-board.ts";
import { linkPair } from "../../copies/simulated-board.ts";
import type { Observation } from "../stage.ts";
import { ApplicationEngine } from "./application-engine.ts";
import { Boot, type Machine } from "./boot.ts";
import { Cable, type Socket } from "./cable.ts";
import type { Registry } from "./registry.ts";
import { openSiteDecisions } from "./site-decisions.ts";
import { slowArchiver } from "./slow-archiver.ts";
import type { Timeline } from "./timeline.ts";

export interface World extends Environment {
  readonly directory: string;
  readonly timeline: Timeline;
  readonly voter: { readonly socket: Socket };
  readonly registry: Registry;
  readonly boards: ReadonlyMap<string, SimulatedBoard>;
  readonly observations: Observation[];
  beforeChange(board: string): void;
  /** Gives the program of a board that boots its date. Without this, it has the machine's. */
  keepTime?(boot: Boot): Pick<TestAgentOptions, "clock" | "onTime">;
  /** How the containers of a board behave that are not the application, and the clock of its engine. */
  engineOf?(board: string): Partial<SimulatedRuntimeOptions>;
}

export class SimulatedBoard implements Machine {
  readonly name: string;
  readonly card: string;
  readonly ssd: string;
  engine: ApplicationEngine;
  boot: Boot | undefined;
  isCutOff = false;
  /** Without it, the board reaches the other boards, but no voter. */
  hasUplink = true;
  hasSsd = true;
  isNearlyFull = false;
  readonly #world: World;
  readonly #mountPoint: string;
  readonly #links: CopyLink[] = [];
  #slice = new TestSliceStore();
  #cable: Cable | undefined;
  #boots = 0;

  constructor(name: string, world: World) {
    this.name = name;
    this.#world = world;
    this.#mountPoint = join(world.directory, "ssd");
    this.card = join(world.directory, name, "card");
    this.ssd = join(world.directory, name, "ssd");
    mkdirSync(join(this.ssd, "volumes"), { recursive: true });
    this.engine = this.#newEngine();
  }

  /** All boards mount their SSD at the same path. */
  locate(path: string): string {
    if (!path.startsWith(this.#mountPoint)) return path;
    return (this.hasSsd ? this.ssd : join(this.card, "mount-point")) + path.slice(this.#mountPoint.length);
  }

  beforeChange(): void {
    this.#world.beforeChange(this.name);
  }

  dial(name: string): CopyLink | undefined {
    const other = this.#world.boards.get(name);
    const accept = other?.boot?.accept;
    if (other === undefined || accept === undefined || this.isCutOff || other.isCutOff) return undefined;
    const [own, theirs] = linkPair();
    this.#links.push(own);
    other.#links.push(theirs);
    other.boot?.run(() => accept(this.name, theirs));
    return own;
  }

  /** Lists the running boards that this one reaches, itself first. */
  listReachable(): readonly SimulatedBoard[] {
    const others = [...this.#world.boards.values()].filter((other) => other !== this && other.boot !== undefined);
    return [this, ...others.filter((other) => !this.isCutOff && !other.isCutOff)];
  }

  powerOn(): void {
    const { timeline, clock } = this.#world;
    mkdirSync(join(this.card, "mount-point"), { recursive: true });
    const boot = new Boot(this, timeline, epochMs(clock.now()) - timeline.nowMs);
    this.boot = boot;
    this.#boots += 1;
    this.engine.comeBack();
    void boot.run(() => this.#start(boot));
  }

  cutPower(): void {
    this.boot?.cutPower();
    this.boot = undefined;
    this.#disconnect();
    this.#cable = undefined;
    this.engine.losePower();
  }

  setCable(isPlugged: boolean): void {
    if (isPlugged !== this.isCutOff) return;
    this.isCutOff = !isPlugged;
    if (isPlugged) this.#connect();
    else this.#disconnect();
  }

  setUplink(hasUplink: boolean): void {
    if (hasUplink === this.hasUplink) return;
    this.hasUplink = hasUplink;
    if (hasUplink) this.#connect();
    else this.leaveVoter();
  }

  /** Connects to a voter that has started anew. */
  reconnect(): void {
    this.#connect();
  }

  leaveVoter(): void {
    Boot.outside(() => this.#cable?.unplug());
  }

  /** Returns a function that puts the clone back. The engine is not part of it: its containers have ended with the power. */
  cloneCard(): () => void {
    const clone = `${this.card}-clone`;
    const slice = this.#slice.clone();
    copyAnew(this.card, clone);
    return () => {
      copyAnew(clone, this.card);
      this.#slice = slice.clone();
      this.engine = this.#newEngine();
    };
  }

  /** Keeps the entries of the data directory that `kept` names. */
  eraseCard(kept: readonly string[] = []): void {
    for (const name of readdirSync(this.card))
      if (!kept.includes(name)) rmSync(join(this.card, name), { recursive: true });
    this.#slice = new TestSliceStore();
    this.engine = this.#newEngine();
  }

  async #start(boot: Boot): Promise<void> {
    const { random, log } = this.#world;
    const cable = new Cable(boot);
    const address = `10.99.0.${this.name.slice(1)}`;
    const archiver = slowArchiver(boot.clock);
    const unused = () => Promise.reject(new Error("the rehearsal opens no such stream"));
    const agent = await startTestAgent({
      node: this.name,
      facts: { ...testFacts, hostname: this.name, addresses: [address], bootId: `${this.#boots}` },
      link: cable,
      sliceStore: this.#slice,
      dataDir: this.card,
      runtime: this.engine,
      mounts: new TestMounts(),
      clock: boot.clock,
      ...this.#world.keepTime?.(boot),
      random,
      log: log.with({ board: this.name }),
      streamsOfClaims: (claims, { desired }) => ({
        carrier: cable,
        meter: { read: unused },
        dialler: { dial: unused },
        servers: archiveServers({
          directories: claims.directories,
          archiver,
          isUsed: (volume) => claims.isUsed(volume),
          isHere: (volume) =>
            desired.slice.value.view.persistentVolume(volume)?.metadata.labels?.[boardLabel] === this.name,
        }),
      }),
      extensionsOfClaims: (claims) => [
        (host) =>
          sitesExtension(host, {
            claims: claims.standbys,
            lacksLeader: () => false,
            openDecisions: (options) => openSiteDecisions(this, boot, this.#world, options),
          }),
      ],
    });
    const services = new BoardServices(agent.context.onError);
    podsService.give(services, agent);
    claimsService.give(services, agent.claims);
    const credentials = { current: {}, onChange: () => () => {} };
    const board = { directory: { path: this.card }, credentials, telemetry: { metered: false } };
    // These parts need no more of a board than this.
    const context = { ...agent.context, board } as unknown as SharedContext;
    await startParts([volumesPart, copiesPart], context, services, new AsyncDisposableStack());
    agent.context.desired.releaseStoredFleetPart();
    if (!boot.hasPower) return;
    this.#cable = cable;
    this.#connect();
  }

  #connect(): void {
    if (!this.isCutOff && this.hasUplink) Boot.outside(() => this.#cable?.plugInto(this.#world.voter.socket));
  }

  #disconnect(): void {
    this.leaveVoter();
    for (const link of this.#links.splice(0)) link.close();
  }

  #newEngine(): ApplicationEngine {
    const { clock, observations, registry } = this.#world;
    const locate = (path: string) => this.locate(path);
    return new ApplicationEngine({
      board: this.name,
      clock,
      observations,
      registry,
      locate,
      isCutOff: () => this.isCutOff || !this.hasUplink,
      listReachable: () => this.listReachable().map(({ engine }) => engine),
      runtime: this.#world.engineOf?.(this.name),
    });
  }
}

function copyAnew(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true });
}
