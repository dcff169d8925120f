/** Upgrades and reboots under random faults. `SimulatedFleet.onRestart` checks who may restart beside whom. */
import { expect, it } from "vitest";
import { repetitions } from "#test/support/repetitions.ts";
import { flaws } from "./simulated-board.ts";
import { SimulatedFleet } from "./simulated-fleet.ts";

const seeds = Array.from(
  { length: repetitions({ usual: 12, long: 2_000, variable: "BRAMBLE_UPGRADE_SEEDS" }) },
  (_, seed) => seed,
);

it.each(seeds)(
  "seed %i: no order endangers the voters or spreads a broken release, and all boards end alike",
  async (seed) => {
    const fleet = new SimulatedFleet([1, 3, 3, 5][seed % 4] ?? 1, (seed * 7) % 13, seed);
    const { random, boards } = fleet;
    const flaw = random.below(3) === 0 ? flaws[random.below(flaws.length)] : undefined;
    const goesBack = flaw !== undefined || random.below(3) === 0;
    if (flaw !== undefined) fleet.flaws.set("1.1.0", flaw);
    if (random.below(2) === 0)
      fleet.setPolicy({
        stages: [
          { name: "first", count: 2, waitSeconds: 20 },
          { name: "rest", waitSeconds: 0 },
        ],
      });
    fleet.upgrade({});
    await fleet.untilPhase("Running");

    for (let round = random.below(40); round > 0; round -= 1) {
      const board = fleet.board(boards[random.below(boards.length)]?.name ?? "");
      const events = [
        () => Object.assign(board, { hasLink: false }),
        () => boards.map((each) => Object.assign(each, { hasLink: true })),
        () => fleet.elect(board.name),
        () => fleet.steer("pause"),
        () => flaw === undefined && fleet.steer("resume"),
        () => fleet.reboot({ nodeNames: [board.name] }),
      ];
      events[random.below(events.length)]?.();
      await fleet.run(1 + random.below(30));
    }
    for (const board of boards) board.hasLink = true;
    if (flaw !== undefined) {
      await fleet.run(200);
      expect(boards.flatMap(({ started }) => started).length).toBeLessThanOrEqual(1);
    }

    if (goesBack) fleet.steer("back");
    await fleet.until(() => {
      // A trial without a link fails, also that of a good release.
      if (fleet.nowMs % 20_000 === 0) fleet.steer("resume");
      const isRebooted = fleet.reboots.every(({ status }) => status.phase === "Complete");
      return isRebooted && fleet.status.boards?.every(({ state }) => state === "Done") === true;
    });
    expect(new Set(fleet.versions.split(" "))).toEqual(new Set([goesBack ? "1.0.0" : "1.1.0"]));
    expect(boards.filter(({ isRestarting }) => isRestarting)).toEqual([]);
  },
);
