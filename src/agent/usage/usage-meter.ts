/**
 * Measures the resource usage of this board and its containers on request, so that an idle board does no work for it.
 * Results are reused for a short time.
 */
import { type Clock, delay, kernelLeadMs } from "#lib/clock.ts";
import { epochMs, kernelMs } from "#lib/dates.ts";
import { type BoardCounters, type BoardUsage, boardUsageSchema } from "#protocol/board-usage.ts";
import { label, type ObservedPod, observePods } from "../pod/observed-pod.ts";
import type { BoardMeter, UsageReading } from "../ports/machine.ts";
import type { Runtime } from "../ports/runtime.ts";

const windowMs = 1_000;
const keptMs = 10_000;
/** The maximum age of a reading used as the baseline. Autoscalers ask every 15 s, so they get a steady average at once. */
const earlierMsMax = 30_000;

export interface UsageMeterOptions {
  readonly runtime: Pick<Runtime, "list" | "usage">;
  readonly meter: BoardMeter;
  readonly clock: Clock;
}

interface Readings {
  readonly atMs: number;
  readonly board: UsageReading;
  readonly containers: ReadonlyMap<string, UsageReading>;
}

/** The processor time of a pod, and the last reading of each of its containers, by id. */
interface PodTime {
  readonly cpuNs: number;
  readonly counted: ReadonlyMap<string, number>;
}

export class UsageMeter {
  readonly #options: UsageMeterOptions;
  #readings: Readings | undefined;
  /** By pod uid. */
  #podTimes: ReadonlyMap<string, PodTime> = new Map();
  #latest: { readonly atMs: number; readonly usage: Promise<BoardCounters> } | undefined;

  constructor(options: UsageMeterOptions) {
    this.#options = options;
  }

  /** The answer to a voter, which has the counters only on request. */
  async answer(withCounters: boolean): Promise<BoardUsage> {
    const counters = await this.measure();
    return withCounters ? counters : boardUsageSchema.parse(counters);
  }

  /** Measures the usage. This takes a second, unless there is a recent result. */
  measure(): Promise<BoardCounters> {
    const atMs = this.#options.clock.monotonicMs();
    if (this.#latest === undefined || atMs - this.#latest.atMs > keptMs) {
      const usage = this.#measure();
      this.#latest = { atMs, usage };
      usage.catch(() => {
        this.#latest = undefined;
      });
    }
    return this.#latest.usage;
  }

  async #measure(): Promise<BoardCounters> {
    const { runtime, clock } = this.#options;
    const pods = Array.from(observePods(await runtime.list(label.uid)).values());
    const ids = pods.flatMap(({ containers }) =>
      containers.filter(({ state }) => state === "running").map(({ id }) => id),
    );
    const before = this.#findRecentReadings(ids) ?? (await this.#readCounters(ids));
    if (before !== this.#readings) await delay(clock, windowMs);
    const after = await this.#readCounters(ids);
    this.#readings = after;
    const elapsedMs = after.atMs - before.atMs;
    const podTimes = new Map(pods.map((pod) => [pod.uid, addPodTime(this.#podTimes.get(pod.uid), pod, after)]));
    this.#podTimes = podTimes;
    const leadMs = kernelLeadMs(clock);
    const idle = { cpuNanoCores: 0, ...after.board };
    return {
      measuredMs: epochMs(clock.now()),
      windowMs: elapsedMs,
      board: usageBetween(before.board, after.board, elapsedMs) ?? idle,
      pods: pods
        .map(({ namespace, name, uid, containers }) => ({
          namespace,
          name,
          uid,
          cpuNs: podTimes.get(uid)?.cpuNs ?? 0,
          containers: containers.flatMap(({ id, name, image, startedAtMs }) => {
            const usage = usageBetween(before.containers.get(id), after.containers.get(id), elapsedMs);
            const startedMs = startedAtMs === undefined ? undefined : kernelMs(startedAtMs) - leadMs;
            return usage === undefined ? [] : [{ name, id, image, startedMs, ...usage }];
          }),
        }))
        .filter(({ containers }) => containers.length > 0),
    };
  }

  /** Returns the last readings if they are recent and include all these containers. */
  #findRecentReadings(ids: readonly string[]): Readings | undefined {
    const readings = this.#readings;
    if (readings === undefined || this.#options.clock.monotonicMs() - readings.atMs > earlierMsMax) return undefined;
    return ids.every((id) => readings.containers.has(id)) ? readings : undefined;
  }

  async #readCounters(ids: readonly string[]): Promise<Readings> {
    const { runtime, meter, clock } = this.#options;
    const readings = await Promise.all(ids.map(async (id) => [id, await runtime.usage(id)] as const));
    const known = readings.flatMap(([id, reading]) => (reading === undefined ? [] : [[id, reading] as const]));
    return { atMs: clock.monotonicMs(), board: await meter.read(), containers: new Map(known) };
  }
}

/** Adds what the containers have used since `earlier`. Their plain sum would fall when one restarts, which reads as a peak. */
function addPodTime(earlier: PodTime | undefined, { containers }: ObservedPod, readings: Readings): PodTime {
  let cpuNs = earlier?.cpuNs ?? 0;
  const counted = new Map<string, number>();
  for (const { id } of containers) {
    const beforeNs = earlier?.counted.get(id) ?? 0;
    const nowNs = readings.containers.get(id)?.cpuNs ?? beforeNs;
    cpuNs += Math.max(0, nowNs - beforeNs);
    counted.set(id, nowNs);
  }
  return { cpuNs, counted };
}

/** Computes the usage between two readings. Undefined if one is missing, or the counter was reset. */
function usageBetween(
  before: UsageReading | undefined,
  after: UsageReading | undefined,
  elapsedMs: number,
): BoardCounters["board"] | undefined {
  if (before === undefined || after === undefined || after.cpuNs < before.cpuNs) return undefined;
  const cpuNanoCores = Math.round(((after.cpuNs - before.cpuNs) * 1000) / elapsedMs);
  return { cpuNanoCores, cpuNs: after.cpuNs, memoryBytes: after.memoryBytes };
}
