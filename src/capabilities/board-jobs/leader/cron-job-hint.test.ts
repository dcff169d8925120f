import { beforeAll, expect, it } from "vitest";
import { TestApi } from "#test/support/apiserver/test-api.ts";

const cronJobs = "/apis/batch/v1/namespaces/default/cronjobs";
let fleet: TestApi;

beforeAll(async () => {
  fleet = await TestApi.open();
  // b1 is the voter.
  for (const [name, site] of [
    ["b1", "home"],
    ["attic", "home"],
    ["pump-1", "barn"],
  ]) {
    const labels = { "bramble.io/site": site, "kubernetes.io/hostname": name, "kubernetes.io/os": "linux" };
    await fleet.send("POST", "/api/v1/nodes", { metadata: { name, labels } });
  }
});

function onBoards(key: string, value: string): object {
  const nodeSelectorTerms = [{ matchExpressions: [{ key, operator: "In", values: [value] }] }];
  return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } };
}

it.each([
  [true, { nodeSelector: { "bramble.io/site": "barn" } }],
  [true, { nodeSelector: { "bramble.io/site": "planned" } }],
  [true, { nodeName: "pump-1" }],
  [true, onBoards("kubernetes.io/hostname", "pump-1")],
  [true, onBoards("bramble.io/site", "planned")],
  [false, {}],
  [false, { nodeName: "attic" }],
  [false, { nodeSelector: { "bramble.io/site": "home" } }],
  [false, { nodeSelector: { "kubernetes.io/os": "linux" } }],
])("hints at BoardJobs (%s) for a CronJob with %j", async (isHinted, placement) => {
  const template = { spec: { ...placement, restartPolicy: "Never", containers: [{ name: "a", image: "a:1" }] } };
  const body = { metadata: { name: "water" }, spec: { schedule: "@daily", jobTemplate: { spec: { template } } } };
  const { status, warnings = [] } = await fleet.send("POST", `${cronJobs}?dryRun=All`, body);
  expect(status).toBe(201);
  expect(warnings.join().includes("bramble create boardjob")).toBe(isHinted);
});
