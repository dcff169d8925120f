import { expect, it } from "vitest";
import type { Board } from "#platform/board/board.ts";
import type { NamedVoter, Rival } from "#protocol/recovery-exchange.ts";
import type { ReplicatedVoter } from "#replication/replicated-voter.ts";
import { Rivalry } from "./rivalry.ts";

const voter = (id: string): NamedVoter => ({ id, node: id.slice(0, 2), address: "" });
const fleetOf = (revision: number, ...ids: string[]): Rival => ({ fleet: "home", revision, voters: ids.map(voter) });

/** The voter b2, which counts b1 among its members. */
function openRivalry(): Rivalry {
  const { revision, voters: members } = fleetOf(70, "b1.00000001", "b2.00000001");
  const replicated = { self: "b2.00000001", members, reader: { revision, get: async () => undefined } };
  const board = { identity: { fleet: "home" } };
  return new Rivalry(board as unknown as Board, replicated as unknown as ReplicatedVoter, () => {});
}

it("a voter yields to a fleet that was recovered without it", async () => {
  expect(await openRivalry().answer(fleetOf(1_000_000_070, "b1.00000002"))).toMatchObject({ yields: true });
});

it("a voter that has missed its own removal is no rival of its leader", async () => {
  await expect(openRivalry().answer(fleetOf(70, "b1.00000001"))).rejects.toThrow("belongs to the same fleet");
});
