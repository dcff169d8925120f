/** Measures what each pod of the board uses. It reads the kernel's counters, and has no timer of its own. */

import type { Pod } from "#api/kinds/pod.ts";
import type { Clock } from "#lib/clock.ts";
import type { PodUsage } from "#protocol/telemetry/carriers.ts";
import type { AgentExtension } from "../extension.ts";
import type { ObservedPod } from "../pod/observed-pod.ts";
import type { RunningContainer, UsageGauge } from "./ports.ts";

interface Counted extends RunningContainer {
  /** The CPU time that the container had used at a monotonic time. */
  cpu: { readonly usedMs: number; readonly atMs: number };
}

export class PodUsageWatch implements AgentExtension {
  readonly #gauge: UsageGauge;
  readonly #clock: Clock;
  /** The running containers, by pod uid. */
  readonly #pods = new Map<string, readonly Counted[]>();

  constructor(gauge: UsageGauge, clock: Clock) {
    this.#gauge = gauge;
    this.#clock = clock;
  }

  /** Returns each pod's memory now, and its mean CPU use since the last call or its start. */
  async read(): Promise<PodUsage[]> {
    const all: PodUsage[] = [];
    for (const [uid, containers] of this.#pods) {
      let cores = 0;
      let bytes: number | undefined;
      for (const container of containers) {
        const usage = await this.#gauge(container);
        if (usage === undefined) continue;
        const before = container.cpu;
        container.cpu = { usedMs: usage.cpuNs / 1e6, atMs: this.#clock.monotonicMs() };
        cores += Math.max(0, container.cpu.usedMs - before.usedMs) / Math.max(1_000, container.cpu.atMs - before.atMs);
        bytes = (bytes ?? 0) + usage.memoryBytes;
      }
      if (bytes !== undefined) all.push([uid, Math.round(cores * 1_000), Math.round(bytes / 1_024)]);
    }
    return all;
  }

  async podObserved(_: Pod, { uid, containers }: ObservedPod): Promise<void> {
    const known = this.#pods.get(uid) ?? [];
    const nowMs = this.#clock.monotonicMs();
    const running = containers
      .filter(({ state, pid }) => state === "running" && pid > 0)
      .map(({ id, pid, startedAgoMs = 0 }) => {
        const started = { id, pid, cpu: { usedMs: 0, atMs: nowMs - startedAgoMs } };
        return known.find((each) => each.id === id && each.pid === pid) ?? started;
      });
    this.#pods.set(uid, running);
  }

  podGone(uid: string): void {
    this.#pods.delete(uid);
  }
}
