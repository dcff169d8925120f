/** A bridge's real forwarder in virtual time, on disks that tear their writes at a power cut and can be full. */
import { basename } from "node:path";
import type { BridgeMessage, Forwarder, ForwarderSettings } from "#capabilities/bridges/board/forwarder.ts";
import { openForwarder } from "#capabilities/bridges/linux/open-forwarder.ts";
import { silentLogger } from "#lib/logger.ts";
import { type Random, seededRandom } from "#lib/random.ts";
import { type BridgeFigures, bridgeFiguresSchema } from "#protocol/telemetry/bridge-figures.ts";
import { DiskFullError } from "#replication/ports.ts";
import { FaultDisk, type Platter } from "../fault-disk.ts";
import { ProcessClock } from "../process-clock.ts";
import { settled, VirtualTime } from "../virtual-time.ts";
import { SimulatedDestination } from "./simulated-destination.ts";

const startMs = Date.parse("2027-01-01T00:00:00Z");

class FillingDisk extends FaultDisk {
  readFreeBytes = () => Number.POSITIVE_INFINITY;

  override async freeBytes(): Promise<number> {
    return this.readFreeBytes();
  }

  override async create(name: string, byteCount: number): Promise<void> {
    if (byteCount > this.readFreeBytes()) throw new DiskFullError();
    return super.create(name, byteCount);
  }
}

export class SimulatedBridge {
  readonly time = new VirtualTime();
  readonly destination = new SimulatedDestination(this.time);
  readonly random: Random;
  /** The texts of the acknowledged messages, in order. */
  readonly acknowledged: string[] = [];
  /** The files of each queue, by the name of its directory. */
  readonly platters = new Map<string, Platter>();
  knowsDate = true;
  freeBytes = Number.POSITIVE_INFINITY;
  /** The small files beside the queues, by their paths. */
  readonly #texts = new Map<string, string>();
  #settings: ForwarderSettings;
  #forwarder!: Forwarder;
  #clock!: ProcessClock;
  #disks: FillingDisk[] = [];

  constructor(seed: number, more: Partial<ForwarderSettings> = {}) {
    this.random = seededRandom(seed);
    this.#settings = {
      destination: { url: "mqtt://broker.example", clientId: "pump", username: "pump", password: "secret" },
      send: [{ topic: "#", prefix: "" }],
      receive: [],
      keep: { bytes: 8 * 2 ** 20, ageMs: 7 * 86_400_000, inMemory: false },
      ...more,
    };
  }

  get figures(): BridgeFigures {
    return bridgeFiguresSchema.parse(this.#forwarder.readFigures());
  }

  async boot(): Promise<void> {
    const { time, random, destination } = this;
    const clock = new ProcessClock(time, random);
    this.#clock = clock;
    this.#forwarder = await openForwarder({
      directory: "/bridge",
      board: "pump",
      bridge: "farm/readings",
      settings: this.#settings,
      isMetered: false,
      clock,
      certainMs: () => (this.knowsDate ? startMs + time.nowMs : undefined),
      log: silentLogger,
      resolve: async (host, port) => ({ host, port }),
      deliver: () => true,
      ports: {
        openDisk: async (path) => this.#openDisk(basename(path), clock),
        measureDiskBytes: async () => 0,
        readText: async (path) => this.#texts.get(path) ?? "",
        writeText: async (path, text) => void this.#texts.set(path, text),
        openStream: async () => destination.connect(clock),
        random,
      },
    });
    await settled();
  }

  /** Cuts the power, and boots again. */
  async cutPower(): Promise<void> {
    this.#clock.die();
    for (const disk of this.#disks.splice(0)) disk.losePower();
    await this.boot();
  }

  /** Cuts the power in the middle of the next write, or after this time without one. */
  async cutPowerAtWrite(waitMsMax: number): Promise<void> {
    let isDue = false;
    const cutAfter = (delayMs: number) =>
      void this.time.after(delayMs, () => {
        isDue = true;
      });
    cutAfter(waitMsMax);
    const disk = this.#disks[this.random.below(2)];
    if (disk !== undefined) disk.onNextWrite = (durationMs) => cutAfter(2 * durationMs * this.random.next());
    while (!isDue) await this.time.step();
    await this.cutPower();
  }

  change(more: Partial<ForwarderSettings>): void {
    this.#settings = { ...this.#settings, ...more };
    this.#forwarder.configure(this.#settings);
  }

  /** The payload is the text, padded to `bytes`. */
  publish(topic: string, text: string, bytes = 0, more: Partial<BridgeMessage> = {}): void {
    this.#forwarder.append({ topic, payload: Buffer.from(text.padEnd(bytes)), qos: 1, retain: false, ...more }).then(
      () => this.acknowledged.push(text),
      () => {},
    );
  }

  async pass(durationMs: number): Promise<void> {
    let isOver = false;
    this.time.after(durationMs, () => {
      isOver = true;
    });
    await settled();
    while (!isOver) await this.time.step();
  }

  /** Throws if the condition does not hold within the limit. */
  async passUntil(what: string, limitMs: number, isReached: (figures: BridgeFigures) => boolean): Promise<void> {
    const fromMs = this.time.nowMs;
    while (!isReached(this.figures)) {
      const passedMs = this.time.nowMs - fromMs;
      if (passedMs >= limitMs) throw new Error(`not within ${limitMs} ms: ${what}: ${JSON.stringify(this.figures)}`);
      await this.pass(Math.max(100, passedMs / 20));
    }
  }

  #openDisk(name: string, clock: ProcessClock): FillingDisk {
    const platter = this.platters.get(name) ?? new Map();
    this.platters.set(name, platter);
    const disk = new FillingDisk(platter, this.time, this.random, (action) => clock.whenRunning(action));
    disk.readFreeBytes = () => this.freeBytes;
    this.#disks.push(disk);
    return disk;
  }
}
