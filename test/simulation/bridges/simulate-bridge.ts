/**
 * One seed: sensors publish while faults come and go. Then the faults end, except that odd messages stay refused, and all
 * others must arrive. At last the destination takes those too.
 */
import assert from "node:assert/strict";
import { vi } from "vitest";
import { BacklogLane } from "#capabilities/bridges/linux/destination/backlog-lane.ts";
import type { Random } from "#lib/random.ts";
import { Sightings } from "../sometimes.ts";
import { SimulatedBridge } from "./simulated-bridge.ts";
import type { Answer } from "./simulated-destination.ts";

const faultCount = 8;
const minuteMs = 60_000;
const dayMs = 86_400_000;
const topics = ["soil", "air", "picture", "state"];
const receive = [{ topic: "commands/#", prefix: "" }];
const refusals: readonly Answer[] = ["close", { puback: 0x87 }, { puback: 0x80 }, { disconnect: 0x81 }];
const limits: readonly Answer[] = ["close", { puback: 0x97 }, { disconnect: 0x83 }, { disconnect: 0x96 }];

function choose<T>(random: Random, choices: readonly T[]): T {
  return choices[random.below(choices.length)] as T;
}

const isOdd = (text: string) => text.includes("odd");

export async function simulateBridge(seed: number): Promise<Sightings> {
  const run = new BridgeRun(seed);
  try {
    await run.play();
  } catch (error) {
    throw new Error(`seed ${seed}: ${error instanceof Error ? error.message : error}`, { cause: error });
  } finally {
    run.parking.stop();
  }
  return run.sightings;
}

/** Watches the decisions to park. Later messages pass from then on, also if a full disk or a power cut prevents the write. */
class ParkingWatch {
  readonly #failures = vi.spyOn(BacklogLane.prototype, "noteFailed");
  readonly #skips = vi.spyOn(BacklogLane.prototype, "findSkip");

  get texts(): string[] {
    const { calls, results } = this.#skips.mock;
    const skipped = calls.filter((_, index) => results[index]?.value !== undefined);
    return [...this.#failures.mock.calls, ...skipped].map(([{ payload }]) => String(payload).trimEnd());
  }

  stop(): void {
    this.#failures.mockRestore();
    this.#skips.mockRestore();
  }
}

class BridgeRun {
  readonly sightings = new Sightings();
  readonly parking = new ParkingWatch();
  readonly #bridge: SimulatedBridge;
  /** Otherwise no limit may drop anything. */
  readonly #hasTightLimits: boolean;
  readonly #oddAnswer: Answer;
  readonly #oddShare: number;
  #count = 0;
  #hadFullDisk = false;

  constructor(seed: number) {
    this.#hasTightLimits = seed % 4 === 0;
    const keep = {
      bytes: seed % 8 === 0 ? 40_000 : 2 ** 19,
      ageMs: seed % 8 === 4 ? 3 * minuteMs : 30 * dayMs,
      inMemory: false,
    };
    this.#bridge = new SimulatedBridge(seed, { keep, receive });
    const { random, destination } = this.#bridge;
    destination.version = choose(random, [5, 5, 4]);
    destination.latencyMs = choose(random, [1, 20, 300]);
    this.#oddAnswer = choose(random, refusals);
    this.#oddShare = choose(random, [0, 0.02, 0.1]);
  }

  async play(): Promise<void> {
    const bridge = this.#bridge;
    const { random, destination } = bridge;
    this.#heal();
    await bridge.boot();
    for (let fault = 0; fault < faultCount; fault += 1) {
      if (random.below(3) > 0) this.#heal();
      this.#beginFault();
      const durationMs = choose(random, [300, 5_000, minuteMs, 3 * minuteMs]);
      this.#schedulePublishing(durationMs);
      if (random.below(3) === 0) await bridge.cutPowerAtWrite(durationMs);
      await bridge.pass(durationMs);
      this.#checkAccounts();
    }
    this.#heal();
    const countBlocked = () => this.#listMissing().filter((text) => !isOdd(text)).length - this.#countDrops();
    await bridge.passUntil("odd messages block no other", dayMs, () => countBlocked() <= 0);
    destination.decide = () => "accept";
    bridge.change({});
    await bridge.passUntil("all is sent", 60 * minuteMs, ({ backlogMessages }) => backlogMessages === 0);
    await bridge.passUntil("the bridge has subscribed", 60 * minuteMs, () => destination.subscriptions.size > 0);
    this.#checkAccounts();
    this.#checkArrivals();
  }

  #heal(): void {
    const { destination } = this.#bridge;
    this.#bridge.freeBytes = Number.POSITIVE_INFINITY;
    destination.state = "up";
    destination.connectionMsMax = Number.POSITIVE_INFINITY;
    destination.bytesPerSecond = Number.POSITIVE_INFINITY;
    destination.decide = ({ payload }) => (isOdd(String(payload)) ? this.#oddAnswer : "accept");
  }

  #beginFault(): void {
    const bridge = this.#bridge;
    const { random, destination } = bridge;
    const { decide } = destination;
    const faults: Record<string, () => void> = {
      outage() {
        destination.state = choose(random, ["down", "refusesLogin"]);
        destination.disconnect();
      },
      stall() {
        destination.state = "stalled";
      },
      "lost session": () => destination.forgetSession(),
      "bad link"() {
        destination.connectionMsMax = choose(random, [700, 2_000, 8_000]);
        destination.bytesPerSecond = 1_000;
        destination.disconnect();
      },
      "access list"() {
        const allowed = choose(random, [...topics, "none"]);
        const answer = choose(random, refusals);
        destination.decide = (packet) => (packet.topic === allowed ? decide(packet) : answer);
      },
      "rate limit"() {
        const answer = choose(random, limits);
        const limit = destination.makeLimit(choose(random, [1, 5]), choose(random, [200, 10_000]), answer);
        destination.decide = (packet) => (limit() === "accept" ? decide(packet) : answer);
      },
      "full disk": () => {
        this.#hadFullDisk = true;
        bridge.freeBytes = choose(random, [0, 12 * 2 ** 20]);
      },
    };
    const name = choose(random, Object.keys(faults));
    this.sightings.sometimes(name);
    faults[name]?.();
  }

  #schedulePublishing(durationMs: number): void {
    const bridge = this.#bridge;
    const { random } = bridge;
    const publish = () => {
      this.#count += 1;
      const topic = choose(random, topics);
      const text = `${this.#count} ${topic}${random.next() < this.#oddShare ? " odd" : ""}`;
      bridge.publish(topic, text, topic === "picture" ? 2_500 : 20, { retain: topic === "state" });
    };
    for (let burst = 0; burst < 4; burst += 1) {
      const count = choose(random, [1, 1, 3, 12]);
      bridge.time.after(durationMs * random.next(), () => Array.from({ length: count }, publish));
    }
  }

  #listMissing(): string[] {
    const arrived = new Set(this.#bridge.destination.texts);
    return this.#bridge.acknowledged.filter((text) => !arrived.has(text));
  }

  #countDrops(): number {
    const { size, age, damaged } = this.#bridge.figures.dropped;
    return size + age + (this.#hasTightLimits ? damaged : 0);
  }

  /** Every acknowledged message is delivered, waiting, parked, or counted under a limit. */
  #checkAccounts(): void {
    const { backlogMessages, parked, dropped } = this.#bridge.figures;
    const missing = this.#listMissing();
    assert(missing.length <= backlogMessages + this.#countDrops(), `messages are lost: some of ${missing.join(", ")}`);
    assert(this.#hasTightLimits || this.#countDrops() === 0, "messages are dropped within the limits");
    assert.equal(dropped.refused, 0, "messages are dropped without a limit");
    // A full disk reuses a file before the cursor is saved. After a power cut, messages that had left it count as damaged.
    assert(this.#hadFullDisk || dropped.damaged === 0, "messages are damaged");
    this.sightings.sometimes("parked", parked?.messages ?? 0);
    for (const [reason, count] of Object.entries(dropped)) this.sightings.sometimes(reason, count);
  }

  #checkArrivals(): void {
    const { destination, acknowledged } = this.#bridge;
    const textsByNumber = Map.groupBy(destination.arrived, ({ number, text }) => number ?? text);
    assert.equal(textsByNumber.size, destination.texts.length, "each message has one number");
    for (const same of textsByNumber.values())
      assert(
        same.every(({ text }) => text === same[0]?.text),
        "each number has one message",
      );
    // The messages on their way overtake one that is refused.
    const passed = new Set([...this.parking.texts, ...destination.refused]);
    const order = destination.texts.filter((text) => !passed.has(text)).map((text) => Number.parseInt(text, 10));
    assert.deepEqual(
      order,
      order.toSorted((one, other) => one - other),
      "messages that are neither parked nor refused keep their order",
    );
    if (passed.size === 0) this.sightings.sometimes("nothing parked");
    const states = destination.arrived.filter(({ topic }) => topic === "state");
    const newest = Number.parseInt(acknowledged.findLast((text) => text.includes("state")) ?? "0", 10);
    const retained = Number.parseInt(states.findLast(({ retain }) => retain)?.text ?? "0", 10);
    assert(this.#countDrops() > 0 || retained >= newest, `message ${retained} is retained instead of ${newest}`);
    this.sightings.sometimes("late message not retained", states.filter(({ retain }) => !retain).length);
  }
}
