import { expect, it } from "vitest";
import { samplePod, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import type { PodState, WorkloadState } from "./fleet-state.ts";
import { listLogChoices } from "./log-choices.ts";

function makeWorkload(name: string, rest: Partial<WorkloadState> = {}): WorkloadState {
  return { ...sampleWorkload(), key: name, namespace: "shop", resource: "deployments", name, ...rest };
}

function makePod(name: string, { resource, name: owner }: WorkloadState, rest: Partial<PodState> = {}): PodState {
  return { ...samplePod(), key: name, namespace: "shop", name, owner: { resource, name: owner }, ...rest };
}

const db = makeWorkload("db");
const web = makeWorkload("web", { addresses: ["http://shop.local"] });
const crashing = { status: "CrashLoopBackOff", ready: 0 };

it.each([
  ["the service with an address", {}, "web-1"],
  ["a pod that crashes", crashing, "db-1"],
  ["no pod whose board is away", { ...crashing, node: "shed" }, "web-1"],
])("offers first the log of %s", (_, state, expected) => {
  const pods = [makePod("db-1", db, state), makePod("web-1", web)];
  const [first] = listLogChoices([db, web], { workloads: [db, web], pods, awayBoards: new Set(["shed"]) });
  expect(first?.pod.name).toBe(expected);
});

it("offers the logs of a CronJob's Jobs, the newest first", () => {
  const report = makeWorkload("report", { resource: "cronjobs" });
  const job = makeWorkload("report-1", { resource: "jobs", owner: { resource: "cronjobs", name: "report" } });
  const pods = [makePod("older", job), makePod("newer", job, { created: "2026-02-01T00:00:00Z" })];
  const choices = listLogChoices([report], { workloads: [report, job], pods, awayBoards: new Set() });
  expect(choices.map(({ words }) => words)).toEqual(["newer on pi-1", "older on pi-1"]);
});
