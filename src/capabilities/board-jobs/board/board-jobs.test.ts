/** BoardJobs on a real agent with a simulated engine. */

import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { formatTime } from "#api/meta/time.ts";
import type { RunHolds } from "#capabilities/volumes/contract/run-holds.ts";
import type { PathHold } from "#capabilities/volumes/contract/volume-access.ts";
import { seededRandom } from "#lib/random.ts";
import { podLinkName } from "#network/render/pod-link.ts";
import { agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { handedReportsSchema } from "../contract/handed-reports.ts";
import { jobReportSchema } from "../contract/run.ts";
import { type BoardJobsExtension, boardJobsExtension } from "./agent-extension.ts";
import { toSavedObject } from "./saved-job.ts";

const hourly = { schedule: "@every 1h" };

async function startBoard(order: object = {}, container: object = {}, pod: object = {}) {
  const bench = await agentBench();
  const { board, clock, engine } = bench;
  onTestFinished(() => board.remove());
  const time = { isSure: () => true, zoneName: vi.fn(() => "Asia/Tokyo") };
  let jobs: BoardJobsExtension | undefined;
  let boots = 0;
  const start = async () => {
    boots += 1;
    const open = (holds: RunHolds) => (host: Parameters<typeof boardJobsExtension>[0]) => {
      jobs = boardJobsExtension(host, { time, holds, onMark: () => {} });
      return jobs;
    };
    board.options = { random: seededRandom(boots), extensionsOfClaims: ({ runHolds }) => [open(runHolds)] };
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
    /** Each plan of a job with a schedule asks for the zone once. */
    countPlans: () => time.zoneName.mock.calls.length,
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

const claimName = { namespace: "default", name: "data.b1" };
const claimKey = "PersistentVolumeClaim default/data.b1";
const mount = { volumeMounts: [{ name: "data", mountPath: "/data" }] };
const byName = { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data.b1" } }] };
const heldForRestore = { annotations: { "bramble.io/copying": "a restore" } };

function claimObject(metadata: object = {}) {
  const own = { ...claimName, uid: "c", labels: { "bramble.io/own-board": "b1" }, ...metadata };
  return { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: own, spec: { volumeName: "pvc-1" } };
}

function volumeObject(metadata: object = {}) {
  const own = { name: "pvc-1", uid: "v", annotations: { "bramble.io/created": "true" }, ...metadata };
  const spec = { claimRef: claimName, local: { path: "pvc-1" }, persistentVolumeReclaimPolicy: "Delete" };
  return { apiVersion: "v1", kind: "PersistentVolume", metadata: own, spec };
}

async function startWithClaim(claim: object = claimObject(), pod: object = byName) {
  const started = await startBoard({}, mount, pod);
  const directory = join(started.board.agent.claims.directories.volumesDirectory, "pvc-1");
  mkdirSync(directory, { recursive: true });
  started.board.voter.put(claim, volumeObject());
  return { ...started, directory };
}

function makeFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "bramble-job-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

it("starts no run, and creates no folder, until the board has the volume and its service has begun it", async () => {
  const { board, advanceUntil, report, containers } = await startBoard({}, mount, byName);
  await advanceUntil("it lacks the claim", () => /has no volume data:/.test(report()?.obstacle ?? ""));
  board.voter.put(claimObject(), volumeObject({ annotations: {} }));
  await advanceUntil("it lacks the data", () => /data has no data yet/.test(report()?.obstacle ?? ""));
  const directory = join(board.agent.claims.directories.volumesDirectory, "pvc-1");
  expect([report()?.runs, containers(), existsSync(directory)]).toEqual([[], [], false]);
});

it("does not write to an empty volume before its service has put the image's files there", async () => {
  const { board, advanceUntil, report, findRun } = await startWithClaim();
  board.voter.put(podObject("db", { ...byName, containers: [{ name: "db", image: "absent:1", ...mount }] }));
  await advanceUntil("the run waits", () => /pod db must start first/.test(report()?.obstacle ?? ""));
  expect(findRun()).toBeUndefined();
});

it("makes up a run that was due while its claim was held", async () => {
  const { board, advanceUntil, report, whenRunning, containers } = await startWithClaim(claimObject(heldForRestore));
  await advanceUntil("it waits", () => report()?.obstacle === "the claim data.b1 is held (a restore)");
  expect([report()?.runs, containers()]).toEqual([[], []]);
  board.voter.put(claimObject());
  await whenRunning();
});

it("stops a run whose claim is held, which is no success although it exits with 0", async () => {
  const started = await startBoard({}, { ...mount, name: "polite" }, byName);
  const { claims } = started.board.agent;
  mkdirSync(join(claims.directories.volumesDirectory, "pvc-1"), { recursive: true });
  started.board.voter.put(claimObject(), volumeObject());
  await started.whenRunning();
  expect(claims.isUsed("pvc-1")).toBe(true);
  started.board.voter.put(claimObject(heldForRestore));
  await started.advanceUntil("the volume is free", () => !claims.isUsed("pvc-1"));
  expect([started.findRun(), started.report()?.runs.map(({ outcome }) => outcome)]).toEqual([
    undefined,
    ["Interrupted"],
  ]);
});

it("ends a run before its deleted claim goes to the trash", async () => {
  const { board, advanceUntil, whenRunning, findRun, directory, until } = await startWithClaim();
  await whenRunning();
  let wasRunning: boolean | undefined;
  board.agent.claims.directories.changes.subscribe(({ type }) => {
    if (type === "trashed") wasRunning = findRun() !== undefined;
  });
  board.voter.remove(claimKey);
  board.voter.put(volumeObject({ deletionTimestamp: formatTime(0) }));
  await until("Interrupted");
  await advanceUntil("it is in the trash", () => wasRunning !== undefined);
  expect([wasRunning, existsSync(directory)]).toEqual([false, false]);
});

it("stops a run for the restore of a folder below its own, and starts the next one only afterwards", async () => {
  const folder = makeFolder();
  const started = await startBoard(hourly, mount, { volumes: [{ name: "data", hostPath: { path: folder } }] });
  await started.skipToNextRun();
  await started.whenRunning();
  let hold: PathHold | undefined;
  void started.board.agent.claims.holdPaths([join(folder, "meter")], new AbortController().signal).then((held) => {
    hold = held;
  });
  await started.advanceUntil("the folder is held", () => hold !== undefined);
  expect([started.findRun(), hold?.isAwaited]).toEqual([undefined, true]);
  await started.skipToNextRun();
  await started.skipToNextRun();
  await started.until("Interrupted Missed");
  expect([started.findRun(), started.report()?.runs.at(-1)?.message]).toEqual([
    undefined,
    `${folder}/meter is being restored`,
  ]);
  hold?.[Symbol.dispose]();
  await started.until("Interrupted Missed Running");
});

it("pauses a run while its claim is saved, and starts none during that pause", async () => {
  const { board, report, advanceUntil, whenRunning, findRun } = await startWithClaim(claimObject(heldForRestore));
  await advanceUntil("it waits", () => report()?.obstacle !== undefined);
  await board.agent.claims.runWhilePaused([claimName], async () => {
    board.voter.put(claimObject());
    await advanceUntil("the claim is free", () => report()?.obstacle === undefined);
    expect(report()?.runs).toEqual([]);
  });
  await whenRunning();
  expect(await board.agent.claims.runWhilePaused([claimName], async () => findRun()?.isPaused)).toBe(true);
});

it("plans no other job for a new one, and still starts each on time", async () => {
  const bench = await startBoard(hourly);
  const { voter } = bench.board;
  const [order, model] = [voter.object("BoardJob default/water"), voter.object("Pod default/water:run")];
  let count = 1;
  async function countPlansForMore(more: number): Promise<number> {
    const before = bench.countPlans();
    for (const last = count + more; count < last; count += 1) {
      const metadata = { name: `j${count}`, namespace: "default" };
      const spec = { ...Object(order["spec"]), schedule: "0 3 1 7 *" };
      voter.put(
        { ...order, metadata: { ...metadata, uid: metadata.name }, spec },
        { ...model, metadata: { ...metadata, name: `j${count}:run` } },
      );
    }
    await bench.advanceUntil("all are planned", () => bench.handIn().jobs.length === count);
    return bench.countPlans() - before;
  }
  await bench.advanceUntil("the first is planned", () => bench.report() !== undefined);
  await countPlansForMore(40);
  await countPlansForMore(1);
  expect(await countPlansForMore(1)).toBeLessThan(5);
  const nextMs = bench.summarize()?.find(({ name }) => name === "water")?.nextMs ?? 0;
  bench.clock.advance(nextMs - bench.clock.nowMs());
  await bench.whenRunning();
  expect(bench.clock.nowMs() - nextMs).toBeLessThan(120_000);
});
