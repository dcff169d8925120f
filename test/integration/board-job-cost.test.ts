/** What one more BoardJob costs a voter and a board, beside few and beside many. */
import { expect, it, onTestFinished } from "vitest";
import { formatTime } from "#api/meta/time.ts";
import { boardJobsExtension } from "#capabilities/board-jobs/board/agent-extension.ts";
import { handedReportsSchema } from "#capabilities/board-jobs/contract/handed-reports.ts";
import { agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject } from "#test/support/agent/test-board.ts";
import { startTwoNamespaces } from "#test/support/two-namespaces.ts";

const podSpec = { restartPolicy: "Never", containers: [{ name: "main", image: "busybox:test" }] };
const schedule = "0 3 1 7 *";

/** Returns the median processor time for one more job, beside 10 and beside 500. */
async function measure(add: (numbers: readonly number[]) => Promise<void>) {
  let count = 0;
  const costsMs: number[] = [];
  for (const others of [10, 500]) {
    await add(Array.from({ length: others - count }, () => ++count));
    const samplesMs: number[] = [];
    while (samplesMs.length < 11) {
      const before = process.threadCpuUsage();
      await add([++count]);
      const { user, system } = process.threadCpuUsage(before);
      samplesMs.push((user + system) / 1_000);
    }
    costsMs.push(samplesMs.sort((one, other) => one - other)[5] ?? 0);
  }
  const [fewMs = 0, manyMs = 0] = costsMs;
  console.log(expect.getState().currentTestName, { fewMs, manyMs });
  return { fewMs, manyMs };
}

it("costs a board little more", { timeout: 300_000, tags: "long" }, async () => {
  const { board, clock } = await agentBench();
  onTestFinished(() => board.remove());
  const time = { isSure: () => true, zoneName: () => "Asia/Tokyo" };
  let jobs: ReturnType<typeof boardJobsExtension> | undefined;
  let onMark = () => {};
  board.options = {
    extensionsOfClaims: ({ runHolds: holds }) => [
      (host) => (jobs = boardJobsExtension(host, { time, holds, onMark: () => onMark() })),
    ],
  };
  await board.startAgent();
  board.voter.connect();
  board.voter.put(nodeObject);
  const limits = { startingDeadlineSeconds: 3_600, activeDeadlineSeconds: 3_000 };
  const spec = { revision: 1, version: "v", since: formatTime(clock.now()), schedule, ...limits };
  const { fewMs, manyMs } = await measure(async (numbers) => {
    const marked = new Promise<void>((resolve) => (onMark = resolve));
    board.voter.put(
      ...numbers.flatMap((number) => [
        {
          apiVersion: "bramble.io/v1",
          kind: "BoardJob",
          metadata: { name: `j${number}`, namespace: "default", uid: `u${number}` },
          spec,
        },
        { apiVersion: "v1", kind: "Pod", metadata: { name: `j${number}:run`, namespace: "default" }, spec: podSpec },
      ]),
    );
    await marked;
    await new Promise((resolve) => setTimeout(resolve, 100 + numbers.length * 10));
  });
  expect(handedReportsSchema.parse(JSON.parse(jobs?.handIn(undefined) ?? "")).jobs).toHaveLength(511);
  expect(manyMs).toBeLessThan(fewMs * 5);
});

it("costs a voter with three boards little more", { timeout: 300_000, tags: "long" }, async () => {
  const { fleet, shop } = await startTwoNamespaces();
  onTestFinished(() => fleet.stop());
  for (const name of ["b2", "b3"]) fleet.addBoard(name);
  await fleet.until("the boards have joined", async () => (await shop.list("Node")).length === 3);
  const { fewMs, manyMs } = await measure(async (numbers) => {
    const namespaceOf = (number: number) => ["shop", "team", "default"][number % 3] ?? "";
    for (const number of numbers)
      await shop
        .in(namespaceOf(number))
        .create("BoardJob", `j${number}`, { spec: { schedule, template: { spec: podSpec } } });
    const keys = numbers.map((number) => `BoardJob ${namespaceOf(number)}/j${number}`);
    await fleet.until("the boards have it", () =>
      fleet.boards.values().every(({ slice }) => keys.every((key) => slice.has(key))),
    );
  });
  expect(manyMs).toBeLessThan(fewMs * 5);
});
