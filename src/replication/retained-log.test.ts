import { randomBytes } from "node:crypto";
import { expect, it } from "vitest";
import { totalBytes } from "#raft/message.ts";
import { VoterTrio } from "#test/support/replication/voter-trio.ts";

it("a start loads no more old entries than the voter had room for in memory", async () => {
  const windowBytesMax = 40_000;
  const trio = new VoterTrio({ log: { segmentBytes: 16_384 }, windowBytesMax, checkpointEntries: 20 });
  await trio.startAll();
  const [voter] = trio.voters;
  if (voter === undefined) throw new Error("there are three");
  // No compression makes them shorter.
  await trio.write(voter, 100, () => randomBytes(2_000).toString("base64"));
  await trio.stop(voter);
  await trio.start(voter);
  const loaded = totalBytes(voter.store?.raft.log.entries ?? []);
  expect(loaded).toBeGreaterThan(0);
  expect(loaded).toBeLessThan(2 * windowBytesMax);
});
