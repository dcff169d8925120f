/** A board in the simulation of rollouts: the real agent, with an engine, a cable and a power supply that can fail. */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Environment } from "#client/controller.ts";
import { epochMs } from "#lib/dates.ts";
import { startTestAgent } from "#test/support/agent/start-test-agent.ts";
import { TestMounts, TestSliceStore, testFacts } from "#test/support/agent/test-board.ts";
import { SimulatedDevices } from "#test/support/capabilities/devices/board/simulated-devices.ts";
import { Boot, type Machine } from "../../rehearsal/fleet/boot.ts";
import { Cable, type Socket } from "../../rehearsal/fleet/cable.ts";
import type { Timeline } from "../../rehearsal/fleet/timeline.ts";
import { labelsOf } from "../manifests.ts";
import type { BoardPlan, Mishap, Story, TurnEvent } from "../story.ts";
import { type EngineEvents, ReleaseEngine } from "./release-engine.ts";

const resetMs = 30_000;
/** Longer than a board waits for a link before it acts alone, also after a boot. */
const aloneMs = 120_000;

export interface BoardEvents extends EngineEvents {
  linkChanged(hasLink: boolean): void;
  /** The board has had power and no link for two minutes. */
  isLongAlone(): void;
}

export interface FleetContext extends Environment {
  readonly story: Story;
  readonly directory: string;
  readonly timeline: Timeline;
  readonly socket: Socket;
}

export class RolloutBoard implements Machine {
  readonly name: string;
  readonly plan: BoardPlan;
  readonly engine: ReleaseEngine;
  readonly isNearlyFull = false;
  readonly #world: FleetContext;
  readonly #events: BoardEvents;
  readonly #card: string;
  /** Mishaps may overlap, so each is listed until its own end. */
  readonly #mishaps: Mishap[] = [];
  readonly #slice = new TestSliceStore();
  #boot: Boot | undefined;
  #boots = 0;
  #cable: Cable | undefined;
  #plugged: Cable | undefined;
  #cancelAlone: (() => void) | undefined;
  #ambush: { readonly after: TurnEvent; readonly strike: () => void; hasBegun: boolean } | undefined;

  constructor(plan: BoardPlan, world: FleetContext, events: BoardEvents) {
    this.name = plan.name;
    this.plan = plan;
    this.#world = world;
    this.#events = events;
    this.#card = join(world.directory, plan.name);
    this.engine = this.#newEngine();
    this.#adjust();
  }

  get hasLink(): boolean {
    return this.#plugged !== undefined;
  }

  /** Returns the function that ends the mishap. */
  suffer(mishap: Mishap): () => void {
    this.#mishaps.push(mishap);
    this.#adjust();
    return () => {
      this.#mishaps.splice(this.#mishaps.indexOf(mishap), 1);
      this.#adjust();
    };
  }

  /** Calls `strike` once, in the board's next turn. */
  ambush(after: TurnEvent, strike: () => void): void {
    this.#ambush = { after, strike, hasBegun: false };
  }

  /** Ends the board for good, and frees its name. */
  retire(): void {
    this.suffer("power cut");
    rmSync(this.#card, { recursive: true, force: true });
  }

  locate(path: string): string {
    return path;
  }

  beforeChange(): void {}

  dial(): undefined {}

  #adjust(): void {
    Boot.outside(() => {
      const hasPower = !this.#mishaps.includes("power cut");
      if (hasPower && this.#boot === undefined) this.#powerOn();
      if (!hasPower && this.#boot !== undefined) this.#cutPower();
      const isCut = this.#mishaps.includes("pulled cable") || this.engine.cutsLink;
      const wanted = isCut ? undefined : this.#cable;
      if (hasPower && wanted === undefined) {
        this.#cancelAlone ??= this.#world.clock.after(aloneMs, () => this.#events.isLongAlone());
      } else {
        this.#cancelAlone?.();
        this.#cancelAlone = undefined;
      }
      if (wanted === this.#plugged) return;
      const before = this.#plugged;
      this.#plugged = wanted;
      before?.unplug();
      wanted?.plugInto(this.#world.socket);
      this.#events.linkChanged(this.hasLink);
    });
  }

  #powerOn(): void {
    const { timeline, clock } = this.#world;
    mkdirSync(this.#card, { recursive: true });
    const boot = new Boot(this, timeline, epochMs(clock.now()) - timeline.nowMs);
    this.#boot = boot;
    this.#boots += 1;
    this.engine.comeBack();
    void boot.run(() => this.#start(boot));
  }

  #cutPower(): void {
    this.#boot?.cutPower();
    this.#boot = undefined;
    this.#cable = undefined;
    this.engine.losePower();
  }

  async #start(boot: Boot): Promise<void> {
    const { random, log, story } = this.#world;
    const { name, plan } = this;
    const cable = new Cable(boot);
    const devices = new SimulatedDevices();
    if (plan.lacks !== "device") devices.plug("1-1", 0);
    const agent = await startTestAgent({
      node: name,
      facts: {
        ...testFacts,
        hostname: name,
        addresses: [`10.99.0.${story.boards.indexOf(plan) + 10}`],
        bootId: `${this.#boots}`,
        memoryBytes: (plan.lacks === "memory" ? 512 : 2_048) * 1024 ** 2,
      },
      firstLabels: labelsOf(plan),
      link: cable,
      sliceStore: this.#slice,
      dataDir: this.#card,
      runtime: this.engine,
      mounts: new TestMounts(),
      deviceFiles: async () => devices,
      clock: boot.clock,
      localTime: {
        trustedMs: () => (this.#mishaps.includes("uncertain clock") ? undefined : epochMs(boot.clock.now())),
        zoneName: () => plan.zone,
      },
      random,
      log: log.with({ board: name }),
    });
    agent.context.desired.releaseStoredFleetPart();
    if (!boot.hasPower) return;
    this.#cable = cable;
    this.#adjust();
  }

  #noteTurnEvent(event: TurnEvent): void {
    const ambush = this.#ambush;
    if (ambush === undefined) return;
    ambush.hasBegun ||= event === "stop";
    if (!ambush.hasBegun || event !== ambush.after) return;
    this.#ambush = undefined;
    Boot.outside(ambush.strike);
  }

  #newEngine(): ReleaseEngine {
    const { story, clock } = this.#world;
    return new ReleaseEngine({
      story,
      clock,
      board: this.plan,
      events: this.#events,
      hasLink: () => this.hasLink,
      hasCustomer: () => this.#mishaps.includes("sale"),
      onLinkChange: () => this.#adjust(),
      onTurnEvent: (event) => this.#noteTurnEvent(event),
      resetBoard: () => void clock.after(resetMs, this.suffer("power cut")),
    });
  }
}
