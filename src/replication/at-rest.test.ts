import { expect, it } from "vitest";
import { VoterTrio } from "#test/support/replication/voter-trio.ts";

it("voters that were busy write down once what only their memory holds, and then nothing", async () => {
  const trio = new VoterTrio({ restAfterTicks: 20, restOverlaySize: 10 });
  await trio.startAll();
  const checkpoints = () => trio.voters.map(({ store }) => store?.metrics.checkpoints);
  const [voter] = trio.voters;
  if (voter === undefined) throw new Error("there are three");
  await trio.write(voter, 30);
  expect(checkpoints()).toEqual([0, 0, 0]);
  await trio.pass(5_000);
  expect(checkpoints()).toEqual([1, 1, 1]);
  await trio.pass(30_000);
  expect(checkpoints()).toEqual([1, 1, 1]);
});

it("voters make a checkpoint for what a start would load, however little of it the log has after compression", async () => {
  const trio = new VoterTrio({ checkpointBytes: 20_000 });
  await trio.startAll();
  const put = { type: "put", key: "/registry/large", value: "x".repeat(30_000) } as const;
  const writing = trio.voters[0]?.store?.transact({ compares: [], mutations: [put] });
  await trio.until(() => trio.voters.every(({ store }) => store?.metrics.checkpoints === 1));
  await writing;
});

it("voters at rest wake up for heartbeats, and hardly ever in between", async () => {
  const trio = new VoterTrio({});
  await trio.startAll();
  await trio.pass(10_000);
  const { clock } = trio;
  const { after } = clock;
  let wakes = 0;
  clock.after = (delayMs, action) =>
    after.call(clock, delayMs, () => {
      wakes += 1;
      action();
    });
  await trio.pass(10_000);
  // 33 heartbeats, and half as often each follower, in case its leader has fallen silent.
  expect(wakes).toBeLessThan(75);
});
