/**
 * Replaces a server of which apt has upgraded the program or a library. The packages restart only the system's own
 * services, so Bramble's servers would keep their old code until the next boot.
 */
import { messageOf } from "#lib/errors.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { PartContext } from "#lib/parts/part-loop.ts";
import { readKernelFile } from "./measurements/kernel-text.ts";

const checkEveryMs = 60_000;
/** A line of `/proc/PID/maps` with code from a file that is gone. Code that is compiled at run time has no real file. */
const replacedCode = /^\S+ r-xp \S+ \S+ \d+ +\/(?!memfd:|dev\/).* \(deleted\)$/m;

export class ServerRenewal {
  readonly #program: string;
  readonly #context: PartContext;
  #checkAtMs = 0;
  #isDue = false;
  #faults: readonly Fault[] = [];

  constructor(program: string, context: PartContext) {
    this.#program = program;
    this.#context = context;
  }

  /** Looks at the server's process, once a minute at most. Returns true if the part should reconcile. */
  check(pid: number): boolean {
    const nowMs = this.#context.clock.monotonicMs();
    if (nowMs < this.#checkAtMs) return false;
    this.#checkAtMs = nowMs + checkEveryMs;
    this.#isDue = replacedCode.test(readKernelFile(`/proc/${pid}/maps`));
    const hadFailed = this.#faults.length > 0;
    if (!this.#isDue) this.#faults = [];
    return this.#isDue || hadFailed;
  }

  /** Calls `renew` if that is due, and returns the faults. `renew` must leave the old server running if it rejects. */
  async renewIfDue(renew: () => Promise<void>): Promise<readonly Fault[]> {
    if (!this.#isDue) return this.#faults;
    this.#isDue = false;
    const program = this.#program;
    try {
      await renew();
      this.#context.log.info("replaced a server whose program was upgraded", { program });
      this.#faults = [];
    } catch (error) {
      this.#faults = [
        {
          reason: "OldProgramRuns",
          message: `${program} was upgraded, but its old version goes on serving: ${messageOf(error)}`,
          remedy: `mend that before the board's next boot, or install the earlier ${program} again`,
          condition: "Degraded",
        },
      ];
    }
    return this.#faults;
  }
}
