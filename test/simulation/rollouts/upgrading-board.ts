/**
 * A board in the simulation of upgrades. It performs one step of its order in each tick. It is much cheaper than the board
 * of `test/integration/upgrade`, which runs the real part.
 */
import type { UpgradeAnswer } from "#capabilities/upgrades/contract/board-report.ts";
import type { UpgradeOrder } from "#capabilities/upgrades/contract/orders.ts";

/** `crashes` and `killsBoard` strike after `lifeTicks` in a row with a link, which is less than the first stage's wait. */
export const releaseFlaws = ["failsTrial", "crashes", "killsBoard"] as const;
export type ReleaseFlaw = (typeof releaseFlaws)[number];
const lifeTicks = 3;

export class UpgradingBoard {
  readonly name: string;
  /** For how many more ticks it has no link. */
  awayTicks = 0;
  hasStarted = false;
  hasRelease = false;
  hasGoneBack = false;
  /** For how many ticks the release has run, with a link and without a restart. */
  steadyTicks = 0;
  readonly #flaw: ReleaseFlaw | undefined;
  /** The starter of an earlier package does not go back after the trial. */
  readonly #countsRestarts: boolean;
  #restarts = 0;
  #failedRound: string | undefined;

  constructor(name: string, flaw: ReleaseFlaw | undefined, countsRestarts: boolean) {
    this.name = name;
    this.#flaw = flaw;
    this.#countsRestarts = countsRestarts;
  }

  /** One tick with a link. */
  act(order: UpgradeOrder | undefined): UpgradeAnswer | undefined {
    if (this.hasRelease) this.#runRelease(order);
    return order && { order: order.id, file: "program", ...this.#followOrder(order) };
  }

  #runRelease(order: UpgradeOrder | undefined): void {
    this.steadyTicks += 1;
    if (this.#flaw === undefined || (this.#flaw !== "failsTrial" && this.steadyTicks <= lifeTicks)) return;
    this.steadyTicks = 0;
    this.#restarts += 1;
    if (this.#flaw === "killsBoard") this.awayTicks = Number.POSITIVE_INFINITY;
    else if (this.#flaw === "failsTrial" || (this.#countsRestarts && order?.isWatched && this.#restarts >= 3)) {
      this.hasRelease = false;
      this.hasGoneBack ||= this.#flaw === "crashes";
      this.#failedRound = order?.round;
    }
  }

  #followOrder({ step, round, isWatched }: UpgradeOrder): Omit<UpgradeAnswer, "order"> {
    if (this.hasRelease) return { state: "done", ...(isWatched && { run: `${this.#restarts}` }) };
    if (this.#failedRound === round) return { state: "returned", message: "it has gone back" };
    if (step !== "start") return { state: ({ check: "checked", fetch: "fetched", stage: "staged" } as const)[step] };
    this.hasStarted = true;
    this.hasRelease = true;
    return { state: "trying" };
  }
}
