/** Boards that return with a release which is too old for the fleet. */
import { expect, it } from "vitest";
import { SimulatedBoard } from "./simulated-board.ts";
import { SimulatedFleet } from "./simulated-fleet.ts";

const old = { installed: { running: "0.9.0" } };

async function upgradedFleet(prepare: (fleet: SimulatedFleet) => void, spec: object = {}): Promise<SimulatedFleet> {
  const fleet = new SimulatedFleet(3, 2);
  prepare(fleet);
  await fleet.run(10);
  fleet.upgrade(spec);
  await fleet.untilPhase("Complete");
  return fleet;
}

it("one that was away follows when it returns", async () => {
  const fleet = await upgradedFleet((each) => Object.assign(each.board("p2"), old, { hasLink: false }));
  expect(fleet.versions).toBe("1.1.0 1.1.0 1.1.0 1.1.0 0.9.0");
  fleet.board("p2").hasLink = true;
  await fleet.until(() => fleet.status.message === "5 of 5 boards run 1.1.0");
});

it("one that the upgrade did not know follows too", async () => {
  const fleet = await upgradedFleet(() => {});
  fleet.boards = [...fleet.boards, Object.assign(new SimulatedBoard("p3", fleet), old)];
  await fleet.until(() => fleet.status.message === "6 of 6 boards run 1.1.0");
});

it("one whose card was replaced by an old one follows again", async () => {
  const fleet = await upgradedFleet(() => {});
  Object.assign(fleet.board("p1"), old);
  await fleet.until(() => fleet.status.phase === "Running");
  await fleet.untilPhase("Complete");
  expect(fleet.versions).toBe("1.1.0 1.1.0 1.1.0 1.1.0 1.1.0");
});

it("one that is skipped stays as it is", async () => {
  const fleet = await upgradedFleet((each) => Object.assign(each.board("p2"), old), { skip: ["p2"] });
  await fleet.run(600);
  expect(fleet.versions).toBe("1.1.0 1.1.0 1.1.0 1.1.0 0.9.0");
});
