/** What topics, problems, alerts and lists say about a Project, on a small fleet with the real controllers. */

import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { pinnedBoards } from "#api/rules/daemon-set/board-pins.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { describeVersions } from "#protocol/telemetry/describe-versions.ts";
import { verdictText } from "#protocol/telemetry/verdict.ts";
import { type WorkloadTelemetry, workloadTelemetrySchema } from "#protocol/telemetry/workload-telemetry.ts";
import { type Problems, trackProblems } from "#telemetry/attention/lasting-problems.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { ProjectFleet, shop } from "#test/support/capabilities/rollouts/leader/projects/project-fleet.ts";
import { approvalPatch, seenPatch } from "../contract/patches.ts";
import { projectResource } from "../contract/projects/project.ts";
import { rolloutsTelemetry } from "./rollouts-telemetry.ts";

let fleet: ProjectFleet;
beforeEach(async () => {
  fleet = await ProjectFleet.start();
});
afterEach(() => fleet.small.stop());

const careful = { "bramble.io/rollout-policy": "careful" };
const patch = (body: object) => fleet.small.client.mergePatch(projectResource, shop, body);

/** Runs the first revision, and watches it. The `offline` boards have no connection to this voter. */
async function watchShop(images: Record<string, string>, offline: readonly string[] = []) {
  const { client, environment, boards } = fleet.small;
  const ending = new AbortController();
  onTestFinished(() => ending.abort(new Error("the test is over")));
  const stages = [
    { name: "first", count: 1, waitSeconds: 5 },
    { name: "rest", approval: true },
  ];
  await fleet.base.setPolicy({ stages, deadlineSeconds: 20 });
  await fleet.apply(images, careful);
  await fleet.is("Complete");
  for (const name of offline) boards.get(name)?.cable.unplug();
  const informers = new SharedInformers(client, environment);
  const ignore = () => {};
  const connected = new Set(boards.keys()).difference(new Set(offline));
  const telemetry = new Telemetry(
    {
      ...environment,
      self: "b1.00000001",
      fleet: "home",
      version: "0.1.0",
      client,
      informers,
      boards: { onTelemetry: ignore, onWill: ignore, onArrival: ignore, onPresence: ignore, connected },
      voters: { sendToOthers: ignore, onMessage: ignore, onEnded: ignore },
      extensions: [rolloutsTelemetry],
      facts: () => ({ leadership: { term: 1 }, voters: [] }),
      onFactsChange: () => ignore,
    },
    ending.signal,
  );
  const said = new Map<string, string | undefined>();
  const retain = (topic: string, payload: string | undefined) => void said.set(topic, payload);
  const outlet = { hasReaders: true, onReadersChange: ignore, retain, publish: ignore };
  telemetry.outlets.add(outlet, { homeAssistant: false, hasWill: false });
  void informers.run(ending.signal);
  let problems: Problems = new Map();
  telemetry.watchAttention((attentions, view) => {
    problems = trackProblems(undefined, attentions, view, 0);
  });
  const read = (path: string) =>
    workloadTelemetrySchema.safeParse(
      JSON.parse(said.get(`bramble/home/telemetry/v1/namespaces/default/workloads/${path}`) ?? "{}"),
    ).data;
  const until = async (what: string, holds: (topic: WorkloadTelemetry) => unknown) => {
    await fleet.small.until(what, () => [read("projects/shop")].some((topic) => topic && holds(topic)));
    await fleet.small.pass(2_000);
    return workloadTelemetrySchema.parse(read("projects/shop"));
  };
  const listAlerts = () =>
    Array.from(problems).flatMap(([key, { details }]) => (key.startsWith("node.") ? [] : details.title));
  return { telemetry, read, until, listAlerts, listProblems: () => [...problems.values()] };
}

it("shows one revision, one approval and one outcome for an application of several services", async () => {
  const { telemetry, read, until, listAlerts } = await watchShop({ db: "db:1", legacy: "legacy:1", till: "till:1" });
  const [first] = (await until("it runs", ({ versions }) => versions?.length)).versions ?? [];
  const pins = pinnedBoards.entry([{ boards: ["b4"], version: first?.hash ?? "", since: "2026-01-01T00:00:00Z" }]);
  await patch({ metadata: { annotations: pins }, spec: { description: "New receipts" } });
  await fleet.apply({ db: "db:1", modern: "modern:1", till: "till:2" });

  const waiting = await until("it waits", ({ staging }) => staging?.approval);
  expect(waiting).toMatchObject({
    revision: { number: 2, description: "New receipts", changed: ["legacy", "modern", "till"] },
    verdict: { state: "Running", reason: "its rollout waits for approval" },
    ready: 4,
  });
  expect(waiting.outcome).toBeUndefined();
  expect(describeVersions([waiting])).toMatch(/^revision 1 on 3 \(1 pinned .*\), revision 2 "New receipts" on 1$/);
  expect(listAlerts()).toEqual(["The rollout of default/shop waits for approval"]);
  const listed = telemetry.listBoards(undefined).flatMap(({ versions }) => versions);
  expect(listed.map(({ name, isBehind }) => `${name}${isBehind ? " behind" : ""}`).sort()).toEqual([
    "shop revision 1",
    "shop revision 1 behind",
    "shop revision 1 behind",
    'shop revision 2 "New receipts"',
  ]);
  expect(read("daemonsets/till")).toMatchObject({ project: "shop", staging: waiting.staging });

  await patch(approvalPatch(waiting.staging?.approval ?? ""));
  const { outcome, verdict } = await until("it has ended", (topic) => topic.outcome);
  expect([outcome?.result, outcome?.seen, verdict]).toEqual(["Succeeded", false, { state: "Running" }]);
  expect(read("daemonsets/legacy")).toMatchObject({ boards: [{ node: "b4" }], verdict: { state: "Running" } });
  expect(read("daemonsets/modern")).toMatchObject({ boards: { length: 3 }, verdict: { state: "Running" } });
  await patch(seenPatch(outcome ?? { result: "", id: "" }));
  await until("it is seen", (topic) => topic.outcome?.seen);
});

it("tells of a rollback once, apart from the state, while two boards are offline", async () => {
  const { telemetry, until, listAlerts } = await watchShop({ db: "db:1", till: "till:1" }, ["b3", "b4"]);
  await until("two are offline", ({ desired, verdict }) => desired === 2 && verdict.reason);
  await fleet.apply({ db: "db:2", till: "crashes" });

  const { outcome, verdict, boards = [] } = await until("it is undone", (topic) => topic.outcome?.result === "Undone");
  expect(outcome).toMatchObject({ revision: 2, seen: false, message: expect.stringContaining("crashed 3 times") });
  expect(verdictText(verdict)).toBe("Running: on 2 of 4 boards; 2 are offline");
  expect(boards.slice(2)).toMatchObject(Array(2).fill({ state: "offline", step: "owed", revision: 1 }));
  expect(listAlerts()).toEqual(["An update of default/shop was undone"]);
  const { projects, attention } = telemetry.overview(undefined);
  expect(projects).toMatchObject([{ revision: { number: 1 }, ready: 2, desired: 4 }]);
  expect(attention.find(({ id }) => id.startsWith("version."))).not.toHaveProperty("impact");

  await patch(seenPatch(outcome ?? { result: "", id: "" }));
  await until("it is seen", (topic) => topic.outcome?.seen);
  expect(listAlerts()).toEqual([]);
});

it("calls no offline board done after a user has gone back to the revision that it ran", async () => {
  const { until } = await watchShop({ till: "till:1" }, ["b4"]);
  await until("one is offline", ({ desired }) => desired === 3);
  await patch({ metadata: { annotations: { "bramble.io/rollout-policy": null } } });
  for (const till of ["till:2", "till:1"]) {
    await fleet.apply({ till });
    await until("it has begun", ({ revision }) => revision?.number === Number(till.at(-1)));
    await fleet.is("Complete");
  }
  const { boards = [] } = await until("it has ended", ({ complete }) => complete);
  expect(boards.map(({ step }) => step)).toEqual(["done", "done", "done", "owed"]);
});

it("names the service that fails, and makes one alert of all that do", async () => {
  const { until, listAlerts } = await watchShop({ db: "db:1", till: "till:1" });
  await patch({ metadata: { annotations: { "bramble.io/rollout-policy": null } } });
  await fleet.apply({ db: "crashes", till: "crashes" });

  const topic = await until("it fails", ({ verdict }) => verdict.state === "Degraded");
  expect([topic.ready, topic.verdict.reason]).toEqual([3, expect.stringMatching(/^(db|till): it keeps crashing$/)]);
  expect(listAlerts()).toEqual(["The rollout of default/shop was stopped (and 2 more of this application)"]);
});

it("reports an apply that was not completed, because no further revision is made", async () => {
  const { listAlerts } = await watchShop({ db: "db:1", till: "till:1" });
  await fleet.applyProject({ db: "db:2", till: "till:2" }, careful);
  await fleet.applyServices({ db: "db:2" });
  await fleet.small.until("it is reported", () => listAlerts().length > 0);
  expect(listAlerts()).toEqual(["The last apply of default/shop has not reached till"]);
  await fleet.applyServices({ till: "till:2" });
  await fleet.small.pass(2_000);
  expect(listAlerts()).toEqual([]);
});

it("reports a pinned revision whose service was deleted", async () => {
  const { until, listAlerts } = await watchShop({ legacy: "legacy:1", till: "till:1" });
  const [first] = (await until("it runs", ({ versions }) => versions?.length)).versions ?? [];
  await patch({
    metadata: {
      annotations: pinnedBoards.entry([{ boards: ["b4"], version: first?.hash ?? "", since: "2026-01-01T00:00:00Z" }]),
    },
  });
  await fleet.apply({ till: "till:1" });
  await until("it waits", ({ staging }) => staging?.approval);
  await fleet.small.client.remove(
    daemonSetResource,
    await fleet.small.client.get(daemonSetResource, { ...shop, name: "legacy" }),
  );
  await fleet.small.pass(2_000);
  expect(listAlerts()).toContain("default/shop runs without legacy on b4");
});

it("holds back the alert of a slow crash while the rollout tests that board, but not that of another board", async () => {
  const { listProblems } = await watchShop({ db: "db:1", till: "till:1" });
  await fleet.apply({ db: "db:1", till: "slow" });
  await fleet.small.until("it is a problem", () => listProblems().length > 0);
  expect(listProblems()).toMatchObject([
    { details: { title: expect.stringContaining("Degraded") }, heldUntilMs: expect.any(Number) },
  ]);

  const { statusOf } = fleet.small.boards.get("b4") ?? {};
  Object.assign(Object(fleet.small.boards.get("b4")), {
    statusOf: (pod: object) => statusOf?.({ ...pod, spec: { containers: [{ name: "db", image: "slow" }] } } as never),
  });
  await fleet.small.client.remove(
    podResource,
    (await fleet.base.pods()).find(({ spec }) => spec.nodeName === "b4") as Pod,
  );
  await fleet.small.until("it is not held", () => listProblems().some(({ heldUntilMs }) => heldUntilMs === undefined));
  expect((await fleet.status())?.phase).toBe("Progressing");
});
