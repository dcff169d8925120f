/** The simulated fleet fails by itself if more boards restart together than may. */
import { expect, it } from "vitest";
import { SimulatedFleet } from "./simulated-fleet.ts";

const order = ({ restarts }: SimulatedFleet) => restarts.map(({ board }) => board).join(" ");
const rebootStatus = ({ reboots: [reboot] }: SimulatedFleet) => reboot?.status ?? {};

it("a reboot goes past a busy board, names it, and takes it when it is free", async () => {
  const fleet = new SimulatedFleet(1, 2);
  fleet.board("p1").isBusy = true;
  fleet.reboot({ nodeSelector: {} });
  await fleet.run(1_000);
  expect([order(fleet), rebootStatus(fleet).message]).toEqual([
    "p2 v1",
    "p1: busy: a sale: wait, or run bramble reboot --even-if-busy p1",
  ]);
  fleet.board("p1").isBusy = false;
  await fleet.until(() => rebootStatus(fleet).phase === "Complete");
  expect([order(fleet), fleet.board("p2").questions]).toEqual(["p2 v1 p1", 1]);
});

it("an override counts for one reboot, also of a board that a recurring Reboot waits for", async () => {
  const fleet = new SimulatedFleet(1, 1);
  const board = Object.assign(fleet.board("p1"), { isBusy: true, isRebootRequired: true });
  fleet.reboot({ nodeSelector: {}, whenRequired: true });
  await fleet.run(200);
  expect(order(fleet)).toBe("");
  fleet.reboot({ nodeNames: ["p1"], evenIfBusy: ["boot-1"] });
  await fleet.run(200);
  board.isRebootRequired = true;
  await fleet.run(400);
  expect([order(fleet), rebootStatus(fleet).boards]).toMatchObject(["p1", [{ busy: true }]]);
});

it.each(["program", "system"] as const)(
  "an upgrade of the %s goes past busy boards, until an override",
  async (target) => {
    const fleet = new SimulatedFleet(3, 3);
    for (const board of fleet.boards) Object.assign(board, { target, isBusy: ["p1", "v2"].includes(board.name) });
    fleet.upgrade({ target });
    await fleet.run(3_000);
    expect(fleet.versions).toBe("1.1.0 1.0.0 1.1.0 1.0.0 1.1.0 1.1.0");
    expect(fleet.status.message).toBe(
      'a container says "not now" on p1, v2: wait, or run bramble upgrade resume --even-if-busy',
    );
    expect(fleet.status.boards?.[0]).toMatchObject({ name: "p1", state: "Waiting", message: "busy: a sale" });
    fleet.board("v2").isBusy = false;
    fleet.steer("resume", [], ["p1"]);
    await fleet.untilPhase("Complete");
    expect(fleet.versions).not.toContain("1.0.0");
  },
);

it("another board tests the release for a busy one, and going back asks nobody", async () => {
  const fleet = new SimulatedFleet(1, 3);
  fleet.setPolicy({ stages: [{ name: "first", count: 1 }, { name: "rest" }] });
  fleet.board("p1").isBusy = true;
  fleet.upgrade({});
  await fleet.until(() => order(fleet) === "p2 p3 v1");
  await fleet.run(200);
  for (const board of fleet.boards) board.isBusy = true;
  fleet.steer("back");
  await fleet.untilPhase("Undone");
  expect(fleet.versions).not.toContain("1.1.0");
});

it.each([1, 2, 3, 4, 5])("boards that keep changing their minds never restart together (seed %i)", async (seed) => {
  const fleet = new SimulatedFleet(3, 3, seed);
  fleet.upgrade({});
  fleet.reboot({ nodeSelector: {} });
  await fleet.until(() => {
    for (const board of fleet.boards) board.isBusy = fleet.random.below(3) > 0;
    return rebootStatus(fleet).phase === "Complete" && fleet.status.phase === "Complete";
  });
  expect(fleet.versions).not.toContain("1.0.0");
});
