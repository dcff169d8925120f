/** A forwarder in a temporary directory, for tests of its connection to a destination. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type {
  BridgeMessage,
  Destination,
  Forwarder,
  ForwarderSettings,
} from "#capabilities/bridges/board/forwarder.ts";
import { openForwarder } from "#capabilities/bridges/linux/open-forwarder.ts";
import type { Clock } from "#lib/clock.ts";
import { silentLogger } from "#lib/logger.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { type BridgeFigures, bridgeFiguresSchema } from "#protocol/telemetry/bridge-figures.ts";
import { eventually } from "#test/support/lib/eventually.ts";

/** A message at which the connection ends takes several connections until it is parked. */
const waitMsMax = 60_000;

/** Makes a clock that runs faster than the real one, so that tests wait less for timeouts and repeated connections. */
export function makeFastClock(speed: number): Clock {
  return {
    now: systemClock.now,
    monotonicMs: () => systemClock.monotonicMs() * speed,
    after: (delayMs, action) => systemClock.after(delayMs / speed, action),
  };
}

export class TestForwarder {
  /** The commands that the pods have got. */
  readonly commands: BridgeMessage[] = [];
  readonly #directory: string;
  /** Whether a pod subscribes to a topic. */
  isSubscribed = (_topic: string) => true;
  /** How much faster than real time the clock runs, from the next `open` on. */
  clockSpeed = 5;
  forwarder!: Forwarder;
  #settings: ForwarderSettings;

  static async start(url: string, more: Partial<ForwarderSettings> = {}, account: Partial<Destination> = {}) {
    const bridge = new TestForwarder(await mkdtemp(join(tmpdir(), "bramble-forwarder-")), {
      destination: { url, clientId: "pump", ...account },
      send: [{ topic: "sensors/#", prefix: "farm/pump/" }],
      receive: [],
      keep: { bytes: 8 * 2 ** 20, ageMs: 3_600_000, inMemory: false },
      ...more,
    });
    await bridge.open();
    onTestFinished(async () => {
      await bridge.forwarder.close();
      await rm(bridge.#directory, { recursive: true });
    });
    return bridge;
  }

  private constructor(directory: string, settings: ForwarderSettings) {
    this.#directory = directory;
    this.#settings = settings;
  }

  get commandTexts(): string[] {
    return this.commands.map(({ topic, payload, retain }) => `${topic} ${payload}${retain ? " retained" : ""}`);
  }

  async open(more: Partial<ForwarderSettings> = {}): Promise<void> {
    this.#settings = { ...this.#settings, ...more };
    this.forwarder = await openForwarder({
      directory: this.#directory,
      board: "pump",
      bridge: "farm/readings",
      settings: this.#settings,
      isMetered: false,
      clock: makeFastClock(this.clockSpeed),
      certainMs: Date.now,
      log: silentLogger,
      resolve: async (_, port) => ({ host: "127.0.0.1", port }),
      deliver: (message) => {
        if (this.isSubscribed(message.topic)) this.commands.push(message);
        return this.isSubscribed(message.topic);
      },
    });
  }

  /** Opens the forwarder again with a faster clock. */
  async speedUp(clockSpeed: number): Promise<void> {
    await this.forwarder.close();
    this.clockSpeed = clockSpeed;
    await this.open();
  }

  change(more: Partial<ForwarderSettings>): void {
    this.#settings = { ...this.#settings, ...more };
    this.forwarder.configure(this.#settings);
  }

  publish(topic: string, text: string, more: Partial<BridgeMessage> = {}): Promise<void> {
    return this.forwarder.append({ topic, payload: Buffer.from(text), qos: 1, retain: false, ...more });
  }

  waitForFigures(what: string, isReached: (figures: BridgeFigures) => boolean): Promise<BridgeFigures> {
    return eventually(
      what,
      () => {
        const figures = bridgeFiguresSchema.parse(this.forwarder.readFigures());
        if (!isReached(figures)) throw new Error(JSON.stringify(figures));
        return figures;
      },
      waitMsMax,
    );
  }

  waitUntilSent(): Promise<BridgeFigures> {
    return this.waitForFigures("the backlog is sent", (figures) => figures.backlogMessages === 0);
  }

  /** Waits until this many messages are parked, and all others are sent. */
  waitUntilParked(count: number): Promise<BridgeFigures> {
    const isReached = ({ backlogMessages, parked }: BridgeFigures) =>
      backlogMessages === count && parked?.messages === count;
    return this.waitForFigures(`${count} messages are parked`, isReached);
  }

  async waitForError(): Promise<string | undefined> {
    return (await this.waitForFigures("an error", ({ lastError }) => lastError?.isCurrent === true)).lastError?.message;
  }
}
