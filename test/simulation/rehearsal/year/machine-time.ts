/** The date on a machine without a battery: its kernel's clock, its time server, and the product's `FleetClock` with its part. */
import { clockPart } from "#daemon/board/parts/clock.ts";
import type { HostRoot } from "#doctor/ports.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs, fleetDate } from "#lib/dates.ts";
import { clockFloorMs, FleetClock } from "#lib/fleet-clock.ts";
import { PartLoop } from "#lib/parts/part-loop.ts";
import { timesyncPath } from "#platform/host/doctor/clock-keeper.ts";
import { partContext } from "#test/support/lib/part-context.ts";

/** A time server answers this long after a boot. */
const synchronizeMs = 5_000;

export class MachineTime {
  /** The engine and the files have this date. */
  readonly kernel: Clock;
  readonly #world: Clock;
  #errorMs = 0;
  #hasTimeServer = true;
  #isSynchronized = false;
  #savedFloorMs: number | undefined;
  /** The kernel's date at the power cut, from which it goes on. */
  #cutMs: number | undefined;
  #stop = () => {};

  /** `world` has the true time. */
  constructor(world: Clock) {
    this.#world = world;
    this.kernel = { ...world, now: () => fleetDate(epochMs(world.now()) + this.#errorMs) };
  }

  /** Starts the program's clock. `timers` are those of this boot. */
  boot(timers: Pick<Clock, "monotonicMs" | "after">): FleetClock {
    if (this.#cutMs !== undefined) this.#show(this.#cutMs);
    this.#cutMs = undefined;
    this.#isSynchronized = false;
    const clock = new FleetClock({ ...timers, now: this.kernel.now }, this.#savedFloorMs ?? clockFloorMs);
    const exists = async (path: string) => path === timesyncPath && this.#isSynchronized;
    // The part asks for no more than this.
    const root = { exists, names: async () => [], text: async () => undefined } as unknown as HostRoot;
    const directory = {
      readClockFloor: async () => this.#savedFloorMs,
      writeClockFloor: async (floorMs: number) => {
        this.#savedFloorMs = floorMs;
      },
    };
    const loop = new PartLoop(clockPart({ clock, root, directory, ask: async () => undefined }), partContext(clock));
    loop.wake();
    const cancel = timers.after(synchronizeMs, () => this.#hasTimeServer && this.restoreTimeServer());
    this.#stop = () => {
      cancel();
      void loop.stop();
    };
    return clock;
  }

  cutPower(): void {
    this.#cutMs = epochMs(this.kernel.now());
    this.#stop();
  }

  /** No time server corrects this date, also after a boot. */
  setWrong(dateMs: number): void {
    this.#hasTimeServer = false;
    this.#show(dateMs);
  }

  restoreTimeServer(): void {
    this.#hasTimeServer = true;
    this.#isSynchronized = true;
    this.#errorMs = 0;
  }

  #show(dateMs: number): void {
    this.#errorMs = dateMs - epochMs(this.#world.now());
  }
}
