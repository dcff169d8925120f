/** The topic and the problems of BoardJobs, from an API server in this process. */
import { expect, it, onTestFinished } from "vitest";
import { formatTime } from "#api/meta/time.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { boardJobTelemetrySchema } from "#protocol/telemetry/board-job-telemetry.ts";
import { Findings } from "#telemetry/attention/trouble.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { jobsPath, makeJob, makeReport, makeRun } from "#test/support/capabilities/board-jobs/sample-results.ts";
import { boardJobResource } from "../../contract/board-job.ts";
import type { BoardGroup } from "../../contract/board-job-status.ts";
import type { HeldReports } from "../../contract/run-table.ts";
import { boardJobsTelemetry } from "./board-jobs-telemetry.ts";
import { findJobTroubles } from "./job-troubles.ts";

const root = "bramble/home/telemetry/v1";

it("publishes a bounded table without logs, and one problem for all boards that have failed", async () => {
  const fleet = await TestApi.open();
  const { api, clock } = fleet;
  const ending = new AbortController();
  onTestFinished(() => ending.abort(new Error("the test is over")));
  const client = new ApiClient(api.asTransport(administrator));
  const environment = { clock, random: seededRandom(3), log: silentLogger };
  const informers = new SharedInformers(client, environment);
  const ignore = () => {};
  let report = makeReport(makeRun(1), makeRun(2));
  let onReport: Parameters<HeldReports["onChange"]>[0] = ignore;
  const reports: HeldReports = {
    reportOf: (board) => (board === "till-2" ? undefined : report),
    onChange(listener) {
      onReport = listener;
      return ignore;
    },
  };
  const telemetry = new Telemetry(
    {
      ...environment,
      self: "b1.00000001",
      fleet: "home",
      version: "0.1.0",
      client,
      informers,
      boards: { onTelemetry: ignore, onWill: ignore, onArrival: ignore, onPresence: ignore, connected: new Set() },
      voters: { sendToOthers: ignore, onMessage: ignore, onEnded: ignore },
      onFactsChange: () => ignore,
      extensions: [boardJobsTelemetry(reports)],
      facts: () => ({ leadership: { term: 1 }, voters: [] }),
    },
    ending.signal,
  );
  const retained = new Map<string, string>();
  const retain = (topic: string, payload: string | undefined) =>
    void (payload ? retained.set(topic, payload) : retained.delete(topic));
  const outlet = { hasReaders: true, onReadersChange: ignore, retain, publish: ignore };
  telemetry.outlets.add(outlet, { homeAssistant: false, hasWill: false });
  void informers.run(ending.signal);
  const readLater = (topic: string) => {
    clock.advance(10_000);
    return JSON.parse(retained.get(`${root}/${topic}`) ?? "null");
  };

  const { metadata } = (await fleet.send("POST", jobsPath, makeJob("water"))).body;
  const names = Array.from({ length: 400 }, (_, index) => `till-${index}`);
  const boards: BoardGroup[] = [
    { state: "Ready", names: names.slice(0, 398) },
    { state: "Failed", message: "exit code 1", names: names.slice(398) },
  ];
  await client.mergePatchStatus(boardJobResource, metadata, { status: { phase: "Scheduled", boards } });
  const topic = "namespaces/default/boardjobs/water/runs";
  await expect.poll(() => readLater(topic)?.boards.length).toBe(300);
  const table = boardJobTelemetrySchema.parse(readLater(topic));
  expect(table.states).toEqual([
    { state: "Failed", count: 2 },
    { state: "Ready", count: 398 },
  ]);
  expect(table.boards[0]).toMatchObject({ node: "till-398", isOnline: false, runs: [{ durationSeconds: 9 }] });
  expect(table.boards.find(({ node }) => node === "till-2")).not.toHaveProperty("runs");
  expect([...retained.values()].join()).not.toContain("watered");
  expect([...retained.keys()].filter((key) => key.includes("/attention/"))).toHaveLength(1);
  expect(readLater("attention/boardjob.default.water.failed")).toMatchObject({
    title: "The BoardJob default/water has failed on 2 boards",
    advice: expect.stringContaining("till-398, till-399: exit code 1."),
    command: "bramble logs -n default boardjob/water --board till-398",
  });

  report = makeReport(makeRun(3, { outcome: "Running" }));
  onReport(metadata.uid, "till-398");
  await expect.poll(() => readLater(topic)?.boards[0].runs[0].outcome).toBe("Running");
  await fleet.send("DELETE", `${jobsPath}/water`);
  await expect.poll(() => readLater(topic)).toBeNull();
  await expect.poll(() => readLater("attention/boardjob.default.water.failed")).toBeNull();
});

const nowMs = Date.UTC(2027, 2, 1);
const on = (state: string) => [{ state, names: ["b1"] }];
const { template } = (makeJob("tidy") as { spec: { template: object } }).spec;
const orderedBefore = (minutes: number) => {
  const limits = { startingDeadlineSeconds: 60, activeDeadlineSeconds: 60 };
  return { revision: 1, version: "v", since: formatTime(nowMs - minutes * 60_000), ...limits, template };
};

it.each([
  [{ phase: "Refused", boards: on("Failed") }, ["is refused"]],
  [{ phase: "Halted", boards: on("Failed") }, ["has failed on b1"]],
  [{ phase: "Halted", approval: "v/rest", boards: on("Missed") }, ["waits for an approval", "has missed a run on b1"]],
  [{ phase: "Halted", boards: on("Held") }, ["is halted"]],
  [{ boards: on("Refused") }, ["has no room in its quota on b1"]],
  [{ order: orderedBefore(11), boards: on("Waiting") }, ["cannot start runs on b1"]],
  [{ order: orderedBefore(1), boards: on("Waiting") }, []],
  [{ phase: "Running", boards: on("Unaware") }, []],
])("finds the problems of a status (%#)", (status, titles) => {
  const metadata = { namespace: "farm", name: "tidy" };
  const found = new Findings(new Map(), nowMs);
  findJobTroubles(boardJobResource.schema.parse({ ...makeJob("tidy", {}), metadata, status }), found);
  expect(Array.from(found.troubles.values(), ({ title }) => title)).toEqual(
    titles.map((title) => `The BoardJob farm/tidy ${title}`),
  );
});
