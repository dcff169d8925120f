import { describe, expect, it } from "vitest";
import { Fleet } from "./fleet.ts";
import type { SimulatedVoter } from "./simulated-voter.ts";

/** Long enough for some elections. */
const timeoutMs = 30_000;

async function until(fleet: Fleet, condition: () => boolean): Promise<void> {
  expect(await fleet.runUntil(condition, timeoutMs)).toBe(true);
}

/** Every voter runs, and has every voter where it is. */
function isWhole(fleet: Fleet): boolean {
  const addresses = fleet.voters.map(({ member }) => member.address).sort();
  const known = fleet.voters.map(({ store }) => store?.members.map(({ address }) => address).sort());
  return fleet.leader() !== undefined && known.every((each) => each?.join() === addresses.join());
}

function move(voter: SimulatedVoter, address: string): void {
  voter.crash();
  voter.moveTo(address);
  voter.start();
}

describe("voters whose addresses change", () => {
  it("one after the other, the leader among them", async () => {
    const fleet = new Fleet(1, 3);
    await until(fleet, () => isWhole(fleet));
    for (const voter of [...fleet.voters]) {
      move(voter, `${voter.member.node}-moved:8883`);
      await until(fleet, () => isWhole(fleet));
    }
  });

  it.each([1, 2, 3, 4, 5, 6, 7, 8])("two of three at once, found through the third (seed %i)", async (seed) => {
    const fleet = new Fleet(seed, 3);
    await until(fleet, () => isWhole(fleet));
    for (const voter of fleet.voters.slice(1)) move(voter, `${voter.member.node}-moved:8883`);
    await until(fleet, () => isWhole(fleet));
  });

  it("a fleet of one", async () => {
    const fleet = new Fleet(1, 1);
    await until(fleet, () => isWhole(fleet));
    for (const voter of fleet.voters) move(voter, "elsewhere:8883");
    await until(fleet, () => isWhole(fleet));
  });

  it.each([1, 2, 3, 4, 5, 6, 7, 8])("one that is to become the second voter (seed %i)", async (seed) => {
    const fleet = new Fleet(seed, 1);
    await until(fleet, () => isWhole(fleet));
    const newcomer = fleet.enlistNewcomer();
    await until(fleet, () => newcomer.store !== undefined);
    fleet.run(fleet.leader()?.store?.addMember(newcomer.member) ?? Promise.reject(new Error("nobody leads")));
    // Its own log makes it a learner, whatever the leader's says by now.
    await until(fleet, () => newcomer.store?.members.find(({ id }) => id === newcomer.id)?.role === "learner");
    for (const voter of fleet.voters) move(voter, voter === newcomer ? "elsewhere:8883" : voter.member.address);
    await until(fleet, () => isWhole(fleet));
  });

  it("back and forth, before everybody has noticed", async () => {
    const fleet = new Fleet(3, 3);
    await until(fleet, () => isWhole(fleet));
    const [voter] = fleet.voters;
    for (const address of ["x:1", "y:1", "x:1", "y:1", "b1:8883", "x:1"]) {
      if (voter !== undefined) move(voter, address);
      await fleet.runFor(700);
    }
    await until(fleet, () => isWhole(fleet));
  });
});
