import { expect, it } from "vitest";
import type { Member, VoterId } from "#replication/ports.ts";
import { chooseSuccessor } from "./hand-over.ts";

it("leadership goes to the voter with the longest log that answers, and never to a learner", () => {
  const member = (node: string, role: Member["role"] = "voter") => ({ id: node as VoterId, node, address: "", role });
  const boards = [member("behind"), member("silent"), member("new", "learner"), member("close")];
  const matchIndex = new Map(boards.map(({ id }, at) => [id, [5, 9, 9, 8][at] ?? 0]));
  const recentlyHeard = new Set(boards.map(({ id }) => id).filter((id) => id !== "silent"));
  expect(chooseSuccessor(boards, { lastIndex: 9, matchIndex, recentlyHeard })?.node).toBe("close");
  expect(chooseSuccessor(boards, { lastIndex: 9, matchIndex, recentlyHeard: new Set() })).toBeUndefined();
});
