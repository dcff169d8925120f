import { expect, it } from "vitest";
import { findRebootProblem } from "#capabilities/upgrades/leader/upgrades-telemetry.ts";
import { SimulatedFleet } from "./simulated-fleet.ts";

const order = ({ restarts }: SimulatedFleet) => restarts.map(({ board }) => board).join(" ");
const statusOf = ({ reboots: [reboot] }: SimulatedFleet) => reboot?.status ?? {};

it("reboots each board once, and the leader last, after it has handed over", async () => {
  const fleet = new SimulatedFleet(3, 2);
  fleet.reboot({ nodeSelector: {} });
  await fleet.until(() => statusOf(fleet).phase === "Complete");
  await fleet.run(100);
  expect([order(fleet), statusOf(fleet).message]).toEqual(["p1 p2 v2 v3 v1", "5 of 5 boards have rebooted"]);
  expect(fleet.restarts.filter(({ wasLeader }) => wasLeader)).toEqual([]);
});

it("passes over a board that is away or cannot reboot, and waits with voters while one of them is down", async () => {
  const fleet = new SimulatedFleet(3, 2);
  fleet.board("p1").hasLink = false;
  fleet.board("p2").rebootObstacle = "no systemd";
  fleet.board("v3").hasLink = false;
  await fleet.run(10);
  fleet.reboot({ nodeNames: ["p1", "p2", "v2"] });
  await fleet.run(300);
  expect(statusOf(fleet)).toMatchObject({
    message: "v2: the other voters must be Ready and caught up first: v3",
    boards: [{ state: "Skipped" }, { state: "Failed", message: "no systemd" }, { state: "Waiting" }],
  });
  for (const name of ["p1", "v3"]) fleet.board(name).hasLink = true;
  await fleet.until(() => statusOf(fleet).phase === "Complete");
  expect(order(fleet)).toBe("v2");
});

it("goes on after a board that was not Ready before either", async () => {
  const fleet = new SimulatedFleet(1, 2);
  fleet.board("p1").isReady = false;
  await fleet.run(10);
  fleet.reboot({ nodeNames: ["p1", "p2"] });
  await fleet.until(() => statusOf(fleet).phase === "Complete");
  expect(order(fleet)).toBe("p1 p2");
});

it("stops at a board that does not come back, until it does", async () => {
  const fleet = new SimulatedFleet(1, 2);
  fleet.reboot({ nodeNames: ["p1", "p2"] });
  await fleet.until(() => order(fleet) === "p1");
  fleet.board("p1").hasLink = false;
  await fleet.run(1_000);
  expect([order(fleet), ...fleet.reboots.map(findRebootProblem)]).toMatchObject([
    "p1",
    { title: "Reboots have stopped at p1" },
  ]);
  fleet.board("p1").hasLink = true;
  await fleet.until(() => statusOf(fleet).phase === "Complete");
});

it("reboots a board whenever it requires that, within the hours", async () => {
  const fleet = new SimulatedFleet(1, 2);
  fleet.setPolicy({ hours: { switch: ["00:05-02:00"] } });
  fleet.reboot({ nodeSelector: {}, whenRequired: true, policy: "careful" });
  fleet.board("p2").isRebootRequired = true;
  await fleet.run(290);
  expect([order(fleet), statusOf(fleet).message]).toEqual(["", "p2: outside the hours for switching (00:05-02:00)"]);
  await fleet.run(300);
  fleet.board("p2").isRebootRequired = true;
  await fleet.run(400);
  expect([order(fleet), statusOf(fleet).phase]).toEqual(["p2 p2", "Watching"]);
});
