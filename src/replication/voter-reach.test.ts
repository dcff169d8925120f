import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { VoterTrio } from "#test/support/replication/voter-trio.ts";
import { type Member, NoMajorityError, type VoterId } from "./ports.ts";
import { VoterReach } from "./voter-reach.ts";

it.each(["leader", "follower"])("a %s that is left alone names the missing voters until one returns", async (role) => {
  const trio = new VoterTrio({});
  await trio.startAll();
  await trio.pass(5_000);
  const alone = trio.voters.find(({ store }) => store?.leadership.role === role);
  const others = trio.voters.filter((voter) => voter !== alone).map(({ member }) => member);
  expect(alone?.store?.findMajorityError()).toBeUndefined();
  for (const { id } of others) trio.cutOff.add(id);
  const read = alone?.store?.readBarrier().catch((error: unknown) => error);
  const write = alone?.store?.transact({ compares: [], mutations: [] }).catch((error: unknown) => error);
  await trio.pass(11_000);
  const words = `1 of 3 voters (${alone?.member.node}) and needs 2; missing: ${others.map(({ node }) => node).join(", ")}.`;
  expect(await read).toMatchObject({ message: expect.stringContaining(words) });
  // It was sent, so it must not be reported as an error after which nothing has happened.
  expect(await write).toMatchObject({ name: "OutcomeUnknownError", cause: expect.any(NoMajorityError) });
  for (const { id } of others.slice(1)) trio.cutOff.delete(id);
  await trio.pass(3_000);
  expect(alone?.store?.findMajorityError()).toBeUndefined();
});

it("counts the voters that are heard, and no learners", () => {
  const idOf = (node: string) => `${node}.00000001` as VoterId;
  const members = ["a", "b", "c", "d", "e"].map(
    (node): Member => ({ id: idOf(node), node, address: "", role: node === "e" ? "learner" : "voter" }),
  );
  const clock = new VirtualClock();
  const reach = new VoterReach(clock, 4_000);
  reach.noteLeader(false);
  expect(reach.findMajorityError(idOf("a"), members)).toBeUndefined();
  clock.advance(5_000);
  for (const node of ["b", "e"]) reach.noteHeard(idOf(node));
  expect(reach.findMajorityError(idOf("a"), members)?.message).toContain(
    "2 of 4 voters (a, b) and needs 3; missing: c, d.",
  );
  reach.noteHeard(idOf("c"));
  expect(reach.findMajorityError(idOf("a"), members)).toBeUndefined();
});
