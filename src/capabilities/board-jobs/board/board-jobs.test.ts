/** BoardJobs on a real agent with a simulated engine. */
import { expect, it, onTestFinished } from "vitest";
import { agentBench } from "../../../../test/support/agent/agent-bench.ts";
import { nodeObject } from "../../../../test/support/agent/test-board.ts";
import { label } from "../../../agent/pod/observed-pod.ts";
import { formatTime } from "../../../api/meta/time.ts";
import { runtimeTimeZone } from "../../../api/rules/cron-job/time-zone.ts";
import { seededRandom } from "../../../lib/random.ts";
import { podLinkName } from "../../../network/render/pod-link.ts";
import { handedReportsSchema } from "../contract/handed-reports.ts";
import { jobReportSchema } from "../contract/run.ts";
import { type BoardJobsExtension, boardJobsExtension } from "./agent-extension.ts";
import { toSavedObject } from "./saved-job.ts";

const hourly = { schedule: "@every 1h" };

async function startBoard(order: object = {}, container: object = {}, pod: object = {}) {
  const bench = await agentBench();
  const { board, clock, engine } = bench;
  onTestFinished(() => board.remove());
  const time = { isSure: () => true, zoneName: () => "Asia/Tokyo", zones: runtimeTimeZone };
  let jobs: BoardJobsExtension | undefined;
  let boots = 0;
  const start = async () => {
    boots += 1;
    const open = (host: Parameters<typeof boardJobsExtension>[0]) => {
      jobs = boardJobsExtension(host, { time, onMark: () => {} });
      return jobs;
    };
    board.options = { random: seededRandom(boots), furtherExtensions: [open] };
    await board.startAgent();
  };
  await start();
  board.voter.connect();
  const limits = { startingDeadlineSeconds: 3_600, activeDeadlineSeconds: 3_000 };
  const spec = { revision: 1, version: "v", since: formatTime(clock.now()), ...limits, ...order };
  const containers = [{ name: "main", image: "busybox:test", command: ["sleep", "9"], ...container }];
  board.voter.put(
    nodeObject,
    {
      apiVersion: "bramble.io/v1",
      kind: "BoardJob",
      metadata: { name: "water", namespace: "default", uid: "j" },
      spec,
    },
    {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "water:run", namespace: "default" },
      spec: { restartPolicy: "Never", terminationGracePeriodSeconds: 1, containers, ...pod },
    },
  );
  const handIn = (known?: string) => handedReportsSchema.parse(JSON.parse(jobs?.handIn(known) ?? ""));
  const report = () => jobReportSchema.safeParse(handIn().jobs[0]?.report).data;
  const outcomes = () =>
    report()
      ?.runs.map(({ outcome }) => outcome)
      .join(" ");
  const findRun = () => bench.running().find(({ labels }) => labels[label.role] === "app");
  return {
    ...bench,
    handIn,
    report,
    findRun,
    summarize: () => jobs?.summarize(),
    until: (expected: string) => bench.advanceUntil(expected, () => outcomes() === expected),
    async skipToNextRun(): Promise<void> {
      await bench.advanceUntil("a run is ahead", () => (report()?.nextMs ?? 0) > clock.nowMs());
      clock.advance((report()?.nextMs ?? 0) - clock.nowMs());
    },
    async whenRunning(): Promise<string> {
      await bench.advanceUntil("the container runs", () => findRun() !== undefined);
      return findRun()?.id ?? "";
    },
    async restart(how: "process" | "power cut" | "shutdown"): Promise<void> {
      if (how === "shutdown") await board.shutDownPods();
      board.voter.disconnect();
      await board.stopAgent();
      if (how !== "process") {
        engine.losePower();
        engine.comeBack();
        board.facts = { ...board.facts, bootId: `boot ${boots}` };
      }
      await start();
    },
  };
}

it("keeps a run's result and the end of its log, removes its pod, and tells no voter of that pod", async () => {
  const board = await startBoard();
  const id = await board.whenRunning();
  for (let line = 1; line <= 500; line += 1) board.engine.print(id, `line ${line} of the valve's long output`);
  board.engine.exit(id, 3);
  await board.until("Failed");
  const [run] = board.report()?.runs ?? [];
  expect(run).toMatchObject({ exitCode: 3, message: "the container main ended with exit code 3" });
  expect([run?.log?.length, run?.log?.endsWith("line 500 of the valve's long output\n")]).toEqual([2_000, true]);
  await board.advanceUntil("the pod is gone", () => board.containers().length === 0);
  expect([board.statusOf("water-1"), board.board.recordedReasons.includes("Started")]).toEqual([undefined, false]);
  await board.restart("power cut");
  await board.until("Failed");
  expect(board.containers()).toEqual([]);
  expect(board.summarize()).toEqual([
    { namespace: "default", name: "water", lastMs: run?.startedMs, result: "Failed", notes: [run?.message] },
  ]);
});

it.each([
  ["power cut", "Never", "main"],
  ["power cut", "OnFailure", "main"],
  // This container exits with 0 when it is stopped.
  ["shutdown", "Never", "polite"],
] as const)("reports a run that a %s has ended, and does not repeat it with %s", async (how, restartPolicy, name) => {
  const board = await startBoard({}, { name }, { restartPolicy });
  board.engine.print(await board.whenRunning(), "valve open");
  await board.restart(how);
  await board.until("Interrupted");
  expect([board.report()?.runs[0]?.log, board.findRun()]).toEqual([expect.stringContaining("valve open\n"), undefined]);
});

it("goes on with a run when only its process restarts", async () => {
  const board = await startBoard();
  const id = await board.whenRunning();
  await board.restart("process");
  await board.until("Running");
  board.engine.exit(id, 0);
  await board.until("Succeeded");
});

it("starts no container before the run is on the disk, so that a power cut leaves it due", async () => {
  const board = await startBoard();
  let writes = 0;
  board.board.store.beforeKeeping = () => {
    writes += 1;
    if (writes > 1) throw new Error("the card is full");
  };
  await board.advanceUntil("the board says why", () => board.report()?.obstacle?.includes("the card is full") === true);
  expect(board.findRun()).toBeUndefined();
  board.board.store.beforeKeeping = () => {};
  await board.restart("power cut");
  board.engine.exit(await board.whenRunning(), 0);
  await board.until("Succeeded");
});

it("says at once that it cannot write, gives that as the cause of its misses, and recovers", async () => {
  const board = await startBoard(hourly);
  await board.skipToNextRun();
  const id = await board.whenRunning();
  board.board.store.beforeKeeping = () => {
    throw new Error("the card is read-only");
  };
  board.engine.exit(id, 0);
  const cause = "cannot note runs on the disk: the card is read-only";
  await board.advanceUntil("the board says why", () => board.report()?.obstacle === cause);
  board.clock.advance(2 * 3_600_000);
  await board.until("Succeeded Missed");
  expect(board.report()?.runs[1]?.message).toBe(cause);
  board.board.store.beforeKeeping = () => {};
  await board.until("Succeeded Missed Running");
  expect(board.report()?.obstacle).toBeUndefined();
});

it("names a time zone that it does not know", async () => {
  const board = await startBoard({ schedule: "0 6 * * *", timeZone: "Europe/Atlantis" });
  await board.advanceUntil("it says so", () => board.report()?.obstacle?.includes("Europe/Atlantis") === true);
});

it.each([{}, hourly])("with %j, repeats no run after its record was damaged, and says so", async (order) => {
  const board = await startBoard(order, { command: ["true"] });
  if (order === hourly) await board.skipToNextRun();
  await board.until("Succeeded");
  await board.advanceUntil("the pod is gone", () => board.containers().length === 0);
  await board.board.store.changeSaved([toSavedObject("j")], []);
  await board.restart("power cut");
  await board.until("Interrupted");
  expect(board.report()?.runs[0]?.message).toContain("record of the job was damaged");
  if (order !== hourly) return;
  await board.skipToNextRun();
  await board.until("Interrupted Succeeded");
});

it("stops a run at its time limit, and one whose job is deleted", async () => {
  const board = await startBoard(hourly);
  await board.skipToNextRun();
  const first = await board.whenRunning();
  await board.skipToNextRun();
  // The limit passes while the board plans.
  const overMs = board.clock.nowMs();
  await board.until("TimedOut Running");
  expect(board.clock.nowMs() - overMs).toBeLessThan(60_000);
  await board.advanceUntil("the next run has its place", () => ![undefined, first].includes(board.findRun()?.id));
  board.board.voter.remove("BoardJob default/water", "Pod default/water:run");
  await board.advanceUntil("the pod is gone", () => board.containers().length === 0);
  expect(board.handIn().jobs).toEqual([]);
});

it("gives runs that go on together a network interface each", async () => {
  const board = await startBoard();
  const since = formatTime(board.clock.now());
  const order = { revision: 1, version: "v", since, startingDeadlineSeconds: 3_600, activeDeadlineSeconds: 300 };
  const pod = { restartPolicy: "Never", containers: [{ name: "main", image: "busybox:test" }] };
  for (let index = 1; index < 17; index += 1) {
    const metadata = { name: `job-${index}`, namespace: "default" };
    board.board.voter.put(
      { apiVersion: "bramble.io/v1", kind: "BoardJob", metadata: { ...metadata, uid: metadata.name }, spec: order },
      { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, name: `${metadata.name}:run` }, spec: pod },
    );
  }
  const listUids = () => new Set(board.running().map(({ labels }) => labels[label.uid] ?? ""));
  await board.advanceUntil("all runs have begun", () => listUids().size === 17);
  expect(new Set(Array.from(listUids(), podLinkName)).size).toBe(17);
});

it("reads the schedule in its own zone, and names a missing image long before the run", async () => {
  const board = await startBoard({ schedule: "0 6 * * *" }, { image: "valve:1" });
  await board.advanceUntil("the fetch fails", () => board.report()?.obstacle !== undefined);
  const { obstacle, timeZone, nextMs = 0 } = board.report() ?? {};
  expect(obstacle).toContain("cannot get the image valve:1");
  expect([timeZone, new Date(nextMs).getUTCHours()]).toEqual(["Asia/Tokyo", 21]);
});

it("writes twice for a run, and hands in only what a voter lacks", async () => {
  const board = await startBoard(hourly, { command: ["true"] });
  await board.skipToNextRun();
  await board.until("Succeeded");
  const { mark } = board.handIn();
  const { writes } = board.board.store;
  expect(board.handIn(mark).jobs).toEqual([{ uid: "j" }]);
  await board.skipToNextRun();
  await board.until("Succeeded Succeeded");
  expect(board.board.store.writes - writes).toBe(2);
  expect(board.handIn(mark).jobs[0]?.report?.runs).toMatchObject([1, { number: 2 }]);
});
