import { expect, it } from "vitest";
import { seededRandom } from "#lib/random.ts";
import type { Entry, Peer } from "#raft/message.ts";
import { createRaft, defaultRaftTuning } from "#raft/raft.ts";
import { becomeCandidate, becomeLeader } from "#raft/role.ts";
import { memberProgress } from "./membership.ts";

it("a new leader has heard only members that have answered it", () => {
  const peers: Peer[] = ["a", "b", "c"].map((id) => ({ id, role: "voter", context: "" }));
  const founding: Entry = { index: 1, term: 1, type: "configuration", peers };
  const raft = createRaft("a", seededRandom(1), defaultRaftTuning, {
    hardState: { term: 1, vote: undefined },
    base: { index: 0, term: 0 },
    entries: [founding],
    appliedIndex: 0,
    peers: [],
  });
  becomeCandidate(raft);
  becomeLeader(raft);
  expect(memberProgress(raft)?.recentlyHeard).toEqual(new Set(["a"]));
  const progress = raft.progress.get("b");
  if (progress !== undefined) progress.matchIndex = 1;
  expect(memberProgress(raft)?.recentlyHeard).toEqual(new Set(["a", "b"]));
});
