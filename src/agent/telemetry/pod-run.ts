/** One run of a pod's containers: the ports that it has opened, and for how long it has shown no sign of starting. */

import type { Clock } from "#lib/clock.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  isEphemeral,
  isReportedPort,
  type OpenPort,
  openPortsMax,
  type PodPorts,
  quietSecondsUntil,
} from "#protocol/telemetry/open-ports.ts";
import type { ContainerGauge, RunningContainer } from "./ports.ts";

/** A run may be starting for this long. */
const youngMs = quietSecondsUntil.noPort * 1_000;
/** A young run that uses this share of one CPU is still starting, like a Java program with only its debugger's port. */
const busyShare = 0.1;

export class PodRun {
  readonly containers: readonly RunningContainer[];
  readonly #gauge: ContainerGauge;
  readonly #clock: Clock;
  readonly #startedMs: number;
  #open: readonly OpenPort[] | undefined;
  #quietSinceMs: number;
  #checkedMs = Number.NEGATIVE_INFINITY;
  #cpu: { readonly usedMs: number; readonly atMs: number };

  /** `ageMs` is the time since the last of the containers started. */
  constructor(containers: readonly RunningContainer[], ageMs: number, gauge: ContainerGauge, clock: Clock) {
    this.containers = containers;
    this.#gauge = gauge;
    this.#clock = clock;
    this.#startedMs = clock.monotonicMs() - ageMs;
    this.#quietSinceMs = this.#startedMs;
    this.#cpu = { usedMs: 0, atMs: this.#startedMs };
  }

  get ageMs(): number {
    return this.#clock.monotonicMs() - this.#startedMs;
  }

  get isYoung(): boolean {
    return this.ageMs <= youngMs;
  }

  get checkedAgoMs(): number {
    return this.#clock.monotonicMs() - this.#checkedMs;
  }

  /** The result of the last check; undefined if the ports are unknown. */
  get ports(): Omit<PodPorts, "uid"> | undefined {
    return this.#open && { open: [...this.#open], quietSeconds: this.#quietSeconds };
  }

  /** Reads the ports. Resolves to true if there is news that should not wait for the next measurement. */
  async check(): Promise<boolean> {
    const before = this.#open;
    const wasSettled = this.#isSettled;
    const open = await this.#readPorts();
    const isBusy = this.isYoung && !wasSettled && (await this.#isBusy());
    const hasChanged = !sameJson(lastingPorts(before), lastingPorts(open));
    this.#open = open;
    this.#checkedMs = this.#clock.monotonicMs();
    // The first check shows no change: a restart of the agent must not end an alarm.
    if (isBusy || (hasChanged && before !== undefined)) this.#quietSinceMs = this.#checkedMs;
    return hasChanged || this.#isSettled !== wasSettled;
  }

  get #quietSeconds(): number {
    const seconds = Math.floor((this.#checkedMs - this.#quietSinceMs) / 1_000);
    return Math.min(seconds, quietSecondsUntil.noPort);
  }

  get #isSettled(): boolean {
    return this.#quietSeconds >= quietSecondsUntil.wrongPort;
  }

  async #readPorts(): Promise<readonly OpenPort[] | undefined> {
    const [first] = this.containers;
    const open = first && (await this.#gauge.readOpenPorts(first))?.filter(isReportedPort);
    return open === undefined || open.length > openPortsMax ? undefined : open;
  }

  async #isBusy(): Promise<boolean> {
    const before = this.#cpu;
    let usedMs = 0;
    for (const container of this.containers) usedMs += (await this.#gauge.readCpuMs(container)) ?? 0;
    this.#cpu = { usedMs, atMs: this.#clock.monotonicMs() };
    return usedMs - before.usedMs > (this.#cpu.atMs - before.atMs) * busyShare;
  }
}

function lastingPorts(open: readonly OpenPort[] | undefined): readonly OpenPort[] | undefined {
  return open?.filter((each) => !isEphemeral(each));
}
