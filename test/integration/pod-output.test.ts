/** What a pod prints may contain secrets. It must reach neither the public topics nor `bramble report`. */
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { findNotReadyCause } from "#capabilities/rollouts/contract/stages/member.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { makePod } from "#test/support/client/objects.ts";

const output = "cannot connect with hunter2";
const home = "/api/v1/namespaces/default";
const withState = (state: object) => ({
  containerStatuses: [{ name: "app", image: "app", imageID: "", ready: false, restartCount: 0, state }],
});
const statuses = {
  ended: withState({ terminated: { exitCode: 1, reason: "Error", message: output } }),
  hooked: withState({ waiting: { reason: "PostStartHookError", message: output } }),
  undone: { phase: "Failed", reason: "WentBack", message: `it crashed\n${output}` },
};
const events = [
  ["Unhealthy", `Readiness probe failed: ${output}`],
  ["Unhealthy", "Liveness probe failed: HTTP status 503"],
  ["FailedPostStartHook", output],
  ["FailedPreStopHook", `PreStopHook failed: ${output}`],
  ["FailedBeforeCopyHook", output],
  ["FailedAfterCopyHook", output],
  // As earlier releases write it.
  ["VersionFailed", `revision 2 failed\nIts last log lines:\n${output}`],
];
const problem = { severity: "warning", title: "An update was undone", advice: "Correct it.", log: output } as const;

const fleet = await TestApi.open();
const api = fleet.api.asTransport(administrator);
const ending = new AbortController();
const published: string[] = [];
let telemetry: Telemetry;

beforeAll(async () => {
  const client = new ApiClient(api);
  const environment = { clock: fleet.clock, random: seededRandom(3), log: silentLogger };
  const informers = new SharedInformers(client, environment);
  const ignore = () => {};
  telemetry = new Telemetry(
    {
      ...environment,
      self: "b1.00000001",
      fleet: "home",
      version: "0.1.0",
      client,
      informers,
      boards: { onTelemetry: ignore, onWill: ignore, onArrival: ignore, onPresence: ignore, connected: new Set() },
      voters: { sendToOthers: ignore, onMessage: ignore, onEnded: ignore },
      extensions: [() => ({ findInFleet: (found) => found.add("version.default.deployments.web", problem) })],
      facts: () => ({ leadership: { term: 1 }, voters: [] }),
      onFactsChange: () => ignore,
    },
    ending.signal,
  );
  const record = (topic: string, payload: string | undefined) => void published.push(`${topic} ${payload}`);
  let onReaders = (_begins: boolean) => {};
  telemetry.outlets.add(
    {
      hasReaders: true,
      onReadersChange: (listener) => {
        onReaders = listener;
      },
      retain: record,
      publish: record,
    },
    { homeAssistant: false, hasWill: false },
  );
  void informers.run(ending.signal);
  await waitForTopics(problem.title);
  onReaders(true);
  for (const [name, status] of Object.entries(statuses)) {
    const spec = { containers: [{ name: "app", image: "app" }] };
    const { body } = await fleet.send("POST", `${home}/pods`, { metadata: { name }, spec });
    expect((await fleet.send("PUT", `${home}/pods/${name}/status`, { ...body, status })).status).toBe(200);
  }
  const involvedObject = { kind: "Pod", namespace: "default", name: "ended" };
  for (const [index, [reason, message]] of events.entries())
    await fleet.send("POST", `${home}/events`, { metadata: { name: `e${index}` }, involvedObject, reason, message });
});
afterAll(() => ending.abort(new Error("the test is over")));

async function waitForTopics(text: string): Promise<void> {
  const check = () => {
    fleet.clock.advance(500);
    expect(published.join("\n")).toContain(text);
  };
  await vi.waitFor(check, { timeout: 10_000 });
}

it("is in no topic, and not in the overview", async () => {
  for (const text of ['"message":"it crashed"', "revision 2 failed", "HTTP status 503"]) await waitForTopics(text);
  expect(published.filter((line) => line.includes("hunter2"))).toEqual([]);
  const overview = JSON.stringify(await telemetry.overview(undefined));
  expect([overview.includes(problem.title), overview.includes("hunter2")]).toEqual([true, false]);
});

it("is not in a report, even if a voter sends it", async () => {
  const attention = [{ ...problem, id: "a", since: "2026-01-01T00:00:00Z" }];
  const older: ApiTransport = {
    watch: (...request) => api.watch(...request),
    request: async (request) =>
      request.path === overviewPath
        ? { status: 200, body: { applications: [], attention, claims: [], offlineBoards: [] } }
        : api.request(request),
  };
  let text = "";
  const writeArchive = async (_: string, files: ReadonlyMap<string, string>) => {
    text = [...files.values()].join("");
  };
  await brambleCommand("report", { actions: { connect: async () => connectionTo(older), writeArchive } });
  for (const kept of [problem.title, "PostStartHookError", "Readiness probe failed"]) expect(text).toContain(kept);
  expect(text).not.toContain("hunter2");
});

it.each([statuses.hooked, statuses.undone])(
  "is not in the cause of a failed rollout, which topics repeat",
  (status) => {
    const pod = makePod("web", { spec: { nodeName: "b1" }, status });
    const member = { name: "b1", node: undefined, isAway: false, pod, old: undefined, isMissing: false, isLeft: false };
    expect(findNotReadyCause(member, "v2")?.words).toMatch(/^(the postStart hook failed|it crashed)$/);
  },
);
