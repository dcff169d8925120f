/**
 * Measures the board at intervals and sends the result to its home voter. Lost messages are not repeated, because the
 * next one replaces them.
 */

import type { Environment } from "#client/controller.ts";
import { kernelNow } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { BridgeTelemetry } from "#protocol/telemetry/bridge-telemetry.ts";
import type { BoardTelemetry, HomeTelemetryCarrier, PodUsage, VolumeUse } from "#protocol/telemetry/carriers.ts";
import type { DiskWrites, UplinkUse } from "#protocol/telemetry/node-telemetry.ts";
import type { PodPorts } from "#protocol/telemetry/open-ports.ts";
import {
  meshMetrics,
  nodeMetrics,
  pickNews,
  type SteadyMeasurements,
  steadyConnection,
  steadyVolumes,
} from "./plan.ts";
import type { BoardGauge, BoardReading, ConnectionGauge, MeshGauge } from "./ports.ts";

export interface MeasurementSenderOptions extends Environment {
  readonly carrier: HomeTelemetryCarrier;
  readonly gauge: BoardGauge;
  readonly mesh: MeshGauge;
  readonly connection?: ConnectionGauge | undefined;
  readonly volumes?: (() => Promise<readonly VolumeUse[]>) | undefined;
  readonly uplink?: (() => UplinkUse) | undefined;
  readonly diskWrites?: (() => DiskWrites | undefined) | undefined;
  readonly bridges?: (() => BridgeTelemetry[]) | undefined;
  readonly ports?: (() => Promise<PodPorts[]>) | undefined;
  readonly usage?: (() => Promise<PodUsage[]>) | undefined;
  readonly jobsMark?: (() => string | undefined) | undefined;
  /** Number of pods that run on the board. */
  readonly podCount: () => number;
  readonly intervalMs: number;
}

/** The mesh is measured at the start and then every 4th round, because that runs a command and it changes slowly. */
const meshEvery = 4;
/** The uplink's counters are sent every 20th round, because sending them also costs metered bytes. */
const uplinkEvery = 20;

export class MeasurementSender {
  readonly #options: MeasurementSenderOptions;
  readonly #signal: AbortSignal;
  #before: BoardReading | undefined;
  /** The measurements that seldom change, as they were last sent. */
  #steady: SteadyMeasurements = { connection: undefined, ports: [], volumes: [] };
  #round = 0;
  #cancel = () => {};
  #isUnderWay = false;
  /** The monotonic time of the next measurement. */
  #dueMs = 0;
  #hasNews = false;

  /**
   * Sends measurements until the signal aborts. The first one comes after a random part of the interval, so that boards
   * do not send at the same time.
   */
  constructor(options: MeasurementSenderOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    signal.addEventListener("abort", () => this.#cancel(), { once: true });
    if (!signal.aborted) this.#scheduleMeasurement(options.random.next() * Math.min(options.intervalMs, firstMsMax));
  }

  /** Schedules a measurement after the board connects to a voter. The short delay lets the mesh find its peers. */
  onHomeFound(): void {
    this.#round = 0;
    if (!this.#signal.aborted) this.#scheduleMeasurement(homeMsMin + this.#options.random.next() * homeMsSpread);
  }

  /** Brings the next measurement forward. The short delay gathers the news of pods that start together. */
  onNews(): void {
    this.#hasNews = true;
    const isDueSoon = this.#dueMs <= this.#options.clock.monotonicMs() + newsMs;
    if (!isDueSoon && !this.#signal.aborted) this.#scheduleMeasurement(newsMs);
  }

  #scheduleMeasurement(delayMs: number): void {
    this.#cancel();
    this.#dueMs = this.#options.clock.monotonicMs() + delayMs;
    this.#cancel = this.#options.clock.after(delayMs, () => void this.#measureAndSend());
  }

  async #measureAndSend(): Promise<void> {
    if (this.#signal.aborted || this.#isUnderWay) return;
    this.#isUnderWay = true;
    this.#hasNews = false;
    const { carrier, intervalMs, log } = this.#options;
    try {
      carrier.sendTelemetry(new TextEncoder().encode(JSON.stringify(await this.#readTelemetry())));
    } catch (error) {
      log.debug("cannot measure the board", { reason: messageOf(error) });
    } finally {
      this.#isUnderWay = false;
    }
    if (!this.#signal.aborted) this.#scheduleMeasurement(this.#hasNews ? Math.min(newsMs, intervalMs) : intervalMs);
  }

  async #readTelemetry(): Promise<BoardTelemetry> {
    const { gauge, mesh, podCount, clock } = this.#options;
    const withMesh = this.#round < meshEvery || this.#round % meshEvery === 0;
    const uplink = this.#round % uplinkEvery === 0 ? this.#options.uplink?.() : undefined;
    // A message may be lost, and another voter may have restarted.
    const isRepeatDue = this.#round % uplinkEvery === 0;
    const isNewHome = this.#round < meshEvery;
    this.#round += 1;
    const connection = await this.#options.connection?.();
    // This may take a moment, which must not count as a difference between the clocks.
    const ports = (await this.#options.ports?.()) ?? [];
    const usage = (await this.#options.usage?.()) ?? [];
    const [reading, peers] = await Promise.all([gauge.read(), withMesh ? mesh.peers() : undefined]);
    const dates = { now: clock.now(), kernelNow: kernelNow(clock) };
    const metrics = nodeMetrics(reading, this.#before, { pods: podCount(), ...dates });
    this.#before = reading;
    const volumes = (await this.#options.volumes?.()) ?? [];
    const before = this.#steady;
    this.#steady = {
      connection: connection && steadyConnection(connection, before.connection),
      ports,
      volumes: steadyVolumes(volumes, before.volumes ?? []),
    };
    const bridges = this.#options.bridges?.() ?? [];
    const diskWrites = this.#options.diskWrites?.();
    const jobsMark = this.#options.jobsMark?.();
    return {
      metrics: { ...metrics, ...(diskWrites !== undefined && { diskWrites }) },
      ...(bridges.length > 0 && { bridges: { measured: metrics.measured, bridges } }),
      ...(peers !== undefined && { mesh: meshMetrics(peers, dates) }),
      ...(uplink !== undefined && { uplink }),
      ...pickNews(this.#steady, isNewHome ? {} : before, isRepeatDue),
      // An alarm rests on these, so a voter that has restarted gets them sooner.
      ...(withMesh && ports.length > 0 && { ports }),
      ...(usage.length > 0 && { usage }),
      ...(jobsMark !== undefined && { jobsMark }),
    };
  }
}

const firstMsMax = 10_000;
const newsMs = 2_000;
/** The delay after connecting to a new voter. It is spread, because a hundred boards may reconnect at once. */
const homeMsMin = 2_000;
const homeMsSpread = 2_000;
