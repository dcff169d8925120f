/** The engine of a demo's board. Every image exists, and its containers print lines that say they are simulated. */

import { label } from "#agent/pod/observed-pod.ts";
import type { UsageReading } from "#agent/ports/machine.ts";
import type { RuntimeContainerSpec } from "#agent/ports/runtime.ts";
import { StreamRefusal } from "#agent/streams/stream-refusal.ts";
import type { Clock } from "#lib/clock.ts";
import { explainLimit } from "../contract/explain-limit.ts";
import type { Peculiarity } from "../contract/plan-boards.ts";
import { simulateCommand, simulatedCommands } from "./simulate-command.ts";
import { endingCommand } from "./simulate-pod.ts";
import { cardBytes, systemBytes } from "./simulated-machine.ts";
import { SimulatedSession } from "./simulated-output.ts";
import { SimulatedRuntime } from "./simulated-runtime.ts";

const megabyte = 1024 ** 2;
const lineEveryMs = 10_000;
const busyShare = 0.02;
const complaints: Partial<Record<Peculiarity, string>> = {
  hot: "WARN the processor is throttled, so frames are dropped.",
  full: "ERROR cannot write the cache: the disk is nearly full.",
};

export class DemoRuntime extends SimulatedRuntime {
  readonly #clock: Clock;
  readonly #complaint: string | undefined;
  /** The monotonic start time of each running container. */
  readonly #startedMs = new Map<string, number>();

  constructor(clock: Clock, peculiarity: Peculiarity | undefined) {
    const disk = { sizeBytes: cardBytes, otherBytes: () => systemBytes, imageBytes: () => 40 * megabyte };
    super({ clock, disk, endsAtOnce: findExitCode, endsWith: () => 0 });
    this.#clock = clock;
    this.#complaint = peculiarity && complaints[peculiarity];
  }

  override async start(id: string): Promise<void> {
    const spec = this.specOf(id);
    if (spec.labels[label.role] === "sandbox" || this.#startedMs.has(id)) return super.start(id);
    this.print(id, `This container is simulated: nothing of ${spec.labels[label.image]} runs.`);
    if (isBroken(spec)) this.print(id, "Error: the image's tag is `broken`, so the container crashes.");
    await super.start(id);
    if (findExitCode(spec) !== undefined) return;
    this.#startedMs.set(id, this.#clock.monotonicMs());
    this.#printSoon(id, 1);
  }

  override exit(id: string, exitCode: number): void {
    this.#startedMs.delete(id);
    super.exit(id, exitCode);
  }

  override async remove(id: string): Promise<void> {
    this.#startedMs.delete(id);
    await super.remove(id);
  }

  override async usage(id: string): Promise<UsageReading | undefined> {
    const startedMs = this.#startedMs.get(id);
    if (startedMs === undefined) return undefined;
    return { cpuNs: Math.round((this.#clock.monotonicMs() - startedMs) * busyShare * 1e6), memoryBytes: 24 * megabyte };
  }

  override async openExec(id: string, command: readonly string[]): Promise<SimulatedSession> {
    const outcome = simulateCommand(command, this.specOf(id));
    if (outcome !== undefined) return new SimulatedSession(outcome.output, outcome.exitCode, false);
    throw new StreamRefusal(
      "BadRequest",
      explainLimit(`run a shell, or commands other than ${simulatedCommands.join(", ")}`),
    );
  }

  override async attach(): Promise<never> {
    throw new StreamRefusal("BadRequest", explainLimit("attach to a container"));
  }

  #printSoon(id: string, count: number): void {
    const startedMs = this.#startedMs.get(id);
    this.#clock.after(lineEveryMs, () => {
      // A later run of the container prints its own lines.
      if (this.#startedMs.get(id) !== startedMs) return;
      this.print(id, `Simulated line ${count}: ${this.#complaint ?? "all is well."}`);
      this.#printSoon(id, count + 1);
    });
  }
}

function isBroken({ labels }: RuntimeContainerSpec): boolean {
  return labels[label.role] !== "sandbox" && labels[label.image]?.endsWith(":broken") === true;
}

function findExitCode(spec: RuntimeContainerSpec): number | undefined {
  if (isBroken(spec)) return 1;
  return spec.command?.[0] === endingCommand ? 0 : undefined;
}
