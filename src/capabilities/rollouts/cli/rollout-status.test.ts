import { afterEach, beforeEach, expect, it } from "vitest";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { imageOf, RolloutFleet } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

let fleet: RolloutFleet;
beforeEach(async () => {
  fleet = await RolloutFleet.start("DaemonSet");
});
afterEach(() => fleet.small.stop());

async function bramble(line: string, api = fleet.small.test.api.asTransport(administrator)) {
  const result = await brambleCommand(line, {
    actions: { connect: async () => connectionTo(api) },
    meanwhile: (delayMs) => fleet.small.pass(delayMs),
  });
  await fleet.small.pass(500);
  return result;
}

const rollout = (verb: string) => bramble(`rollout ${verb} ds/web`);
/** Until the pods of a stage without `waitSeconds` have lasted. */
const lastStageMs = 70_000;

it("shows each board's step, and steers the stages", async () => {
  await fleet.setPolicy({
    stages: [
      { name: "first", count: 2, maxFailures: 1, waitSeconds: 1 },
      { name: "rest", approval: true },
    ],
  });
  await fleet.create({ "bramble.io/rollout-policy": "careful" });
  expect((await rollout("approve")).err).toContain("no stage of daemonset.apps/web waits for approval");
  fleet.small.boards.get("b4")?.cable.unplug();
  await fleet.setImage("crashes@b1");
  await fleet.says("waits for `bramble rollout approve`");
  await fleet.small.pass(20_000);
  expect(
    (await rollout("status --watch=false")).out.split("\n").map((line) => line.replace(/ +/g, " ").trim()),
  ).toEqual([
    "NODE STEP WHY",
    "b1 gone back the container main crashed 3 times, last with exit code 3",
    "b2 done",
    "b3 waiting its stage has not begun",
    "b4 offline it is updated when it returns",
    "Boards run v1 on 3 (1 last known), crashes@b1 on 1",
    "The stage rest waits for `bramble rollout approve`.",
    'Waiting for daemonset "web" rollout to finish: 1 out of 3 new pods have been updated...',
    "",
  ]);
  await rollout("pause");
  await fleet.says("paused");
  await rollout("resume");
  expect((await rollout("approve")).out).toBe("daemonset.apps/web: stage rest approved\n");
  await fleet.small.pass(lastStageMs);
  expect((await rollout("status")).out).toContain('daemonset "web" rolled out, except on boards that have gone back');
});

it("does not call a board offline that is connected, and says why it is not ready", async () => {
  await fleet.create({});
  const conditions = [{ type: "Ready", status: "False", message: "the container engine does not answer" }];
  await fleet.small.client.mergePatchStatus(nodeResource, { name: "b2" }, { status: { conditions } });
  await fleet.setImage("v2");
  await fleet.small.pass(3_000);
  expect((await rollout("status --watch=false")).out).toMatch(
    /b2 +not ready +it is updated when this is mended: the container engine does not answer\n/,
  );
});

it("says once that a board's new pod would be refused", async () => {
  await fleet.create({});
  const labels = { "pod-security.kubernetes.io/enforce": "baseline" };
  await fleet.small.client.mergePatch(namespaceResource, { name: "default" }, { metadata: { labels } });
  const containers = [{ name: "main", image: "v2", securityContext: { privileged: true } }];
  await fleet.patch({ spec: { template: { spec: { containers } } } });
  await fleet.small.pass(3_000);
  expect((await rollout("status --watch=false")).out).toMatch(/b1 +\w+ +the new pod would be refused: violates/);
});

it("ends with the list of the boards that were left behind", async () => {
  await fleet.create({}, "crashes@b1");
  await fleet.patch({ spec: { template: { metadata: { annotations: { harmless: "change" } } } } });
  await fleet.small.pass(3_000);
  const { code, out } = await rollout("status");
  expect(code).toBe(0);
  expect(out).toMatch(/b1 +switching +did not work before: the container main/);
  expect(out).toContain('daemonset "web" rolled out, except on boards that were left behind (did not work before: b1)');
});

it("reports no full success while a stage of offline boards waits for approval", async () => {
  await fleet.setPolicy({
    stages: [
      { name: "first", count: 3, waitSeconds: 1 },
      { name: "rest", approval: true },
    ],
  });
  await fleet.create({ "bramble.io/rollout-policy": "careful" });
  fleet.small.boards.get("b4")?.cable.unplug();
  await fleet.small.pass(20_000);
  await fleet.setImage("v2");
  await fleet.says("waits for `bramble rollout approve`");
  const { out } = await rollout("status --watch=false");
  expect(out).toContain('daemonset "web" rolled out, except on the boards of the stage that waits for approval');
});

it("steers an application by its name", async () => {
  await fleet.setPolicy({ stages: [{ name: "all", approval: true }] });
  await fleet.create({ "bramble.io/rollout-policy": "careful" });
  await fleet.setImage("v2");
  await fleet.says("waits for `bramble rollout approve`");
  expect((await bramble("rollout pause app/web")).out).toBe("daemonset.apps/web paused\n");
  await fleet.says("paused");
  expect((await bramble("rollout resume app/web")).out).toBe("daemonset.apps/web resumed\n");
  expect((await bramble("rollout resume app/web --even-if-busy")).err).toContain("no update waits for a container");
  expect((await bramble("rollout approve app/web")).out).toBe("daemonset.apps/web: stage all approved\n");
  await fleet.runs(["v2", "v2", "v2", "v2"]);
});

it("lets a user of one namespace wait for the same boards, and names those that are offline", async () => {
  await fleet.setPolicy({
    stages: [
      { name: "first", count: 1, waitSeconds: 1 },
      { name: "rest", approval: true },
    ],
  });
  await fleet.create({ "bramble.io/rollout-policy": "careful" }, "crashes@b1");
  await bramble("create serviceaccount team");
  await bramble("create rolebinding team --clusterrole=edit --serviceaccount=default:team");
  const team = accountTransport(fleet.small.test.api, { namespace: "default", name: "team" });
  const status = async () => (await bramble("rollout status ds/web --watch=false", team)).out;
  fleet.small.boards.get("b4")?.cable.unplug();
  await fleet.small.pass(20_000);
  await rollout("pin --board b4");
  await fleet.patch({ spec: { template: { metadata: { annotations: { harmless: "change" } } } } });
  await fleet.says("waits for `bramble rollout approve`");
  expect(await status()).toContain("Waiting for daemonset");
  await rollout("unpin --board b4");
  await rollout("approve");
  await fleet.small.pass(lastStageMs);
  expect(await status()).toContain("left behind (did not work before: b1; offline: b4)");
});

it("reports an undone version, once, although a board was broken before", async () => {
  await fleet.create({ "bramble.io/auto-rollback": "true" }, "crashes@b4");
  await fleet.small.pass(3_000);
  await fleet.setImage("crashes");
  await fleet.is("Undone");
  await fleet.small.pass(3_000);
  const { err } = await rollout("status");
  expect(err).toContain("bramble: the update was undone: revision 2 failed on b1");
  expect(err.match(/Warning: the last update was undone/g)).toHaveLength(1);
});

it("fails for a version that was undone, and does not go back to that one", async () => {
  await fleet.create({ "bramble.io/auto-rollback": "true" });
  await fleet.setImage("v2");
  await fleet.runs(["v2", "v2", "v2", "v2"]);
  await fleet.small.pass(500);
  await fleet.setImage("crashes");
  await fleet.is("Undone");
  await fleet.small.pass(500);
  expect(await rollout("status")).toMatchObject({
    code: 1,
    err: expect.stringContaining("the update was undone: revision 3 failed on b1"),
  });
  const { code, out } = await rollout("status -o json");
  expect([code, JSON.parse(out)]).toMatchObject([1, { state: "failed", message: expect.stringContaining("undone") }]);
  expect(JSON.parse(out).items.map(({ board }: { board: string }) => board)).toEqual(["b1", "b2", "b3", "b4"]);
  await rollout("undo");
  await fleet.runs(["v1", "v1", "v1", "v1"]);
});

it("shows the log of a failed revision from the RolloutState, and writes it nowhere else", async () => {
  await fleet.create({ "bramble.io/auto-rollback": "true" });
  await fleet.setImage("crashes");
  await fleet.is("Undone");
  const { test } = fleet.small;
  const statesPath = "/apis/bramble.io/v1/namespaces/default/rolloutstates";
  const [{ metadata, status }] = (await test.get(statesPath)).body.items;
  const failures = status.failures.map((failure: object) => ({ ...failure, log: "no printer" }));
  await test.send("PATCH", `${statesPath}/${metadata.name}`, { status: { failures } }, "application/merge-patch+json");
  await fleet.small.pass(500);
  expect((await rollout("history")).out).toContain("The last log lines of revision 2:\n  no printer");
  const revisions = JSON.stringify((await test.get("/apis/apps/v1/controllerrevisions")).body);
  expect([revisions.includes("bramble.io/failure"), revisions.includes("no printer")]).toEqual([true, false]);
});

it("quotes the output of a failing probe", async () => {
  await fleet.create({});
  await fleet.setImage("unready");
  await fleet.runs(["unready", "v1", "v1", "v1"]);
  await fleet.small.pass(500);
  const { name, uid } = (await fleet.pods()).find((pod) => imageOf(pod) === "unready")?.metadata ?? {};
  await fleet.small.test.send("POST", "/api/v1/namespaces/default/events", {
    metadata: { name: "probe" },
    involvedObject: { kind: "Pod", namespace: "default", name, uid, fieldPath: "spec.containers{main}" },
    reason: "Unhealthy",
    message: "Readiness probe failed: executable file\u001b not found",
  });
  expect((await rollout("status --watch=false")).out).toMatch(
    /switching +the container main is not ready yet: Readiness probe failed: executable file +not found/,
  );
});

it("does not blame an undone version for a later crash of the restored one", async () => {
  await fleet.create({ "bramble.io/auto-rollback": "true" });
  await fleet.setImage("crashes");
  await fleet.is("Undone");
  await fleet.runs(["v1", "v1", "v1", "v1"]);
  await fleet.small.pass(500);
  const state = { terminated: { exitCode: 7 } };
  const containerStatuses = [{ name: "main", image: "v1", imageID: "", ready: false, restartCount: 1, state }];
  for (const { metadata } of await fleet.pods())
    await fleet.small.client.mergePatchStatus(podResource, metadata, { status: { conditions: [], containerStatuses } });
  const { code, out, err } = await rollout("status");
  expect([code, err]).toEqual([
    1,
    expect.stringContaining("3 more are not ready: the container main crashed with exit code 7"),
  ]);
  expect(out).toContain("These pods run revision 3, not the earlier update that was undone.");
  expect(out).not.toContain("exit code 3");
});

it("warns once when the pods cannot get the current values, also while it waits", async () => {
  const { test } = fleet.small;
  const configMaps = "/api/v1/namespaces/default/configmaps";
  await test.send("POST", configMaps, { metadata: { name: "sensor" }, data: { MODE: "one" } });
  const containers = [{ name: "main", image: "v1", envFrom: [{ configMapRef: { name: "sensor" } }] }];
  const template = { metadata: { labels: { app: "web" } }, spec: { containers } };
  await fleet.setPolicy({
    deadlineSeconds: 3,
    stages: [
      { name: "first", count: 1, waitSeconds: 1 },
      { name: "rest", approval: true },
    ],
  });
  await fleet.create({ "bramble.io/rollout-policy": "careful", "bramble.io/restart-on-change": "true" }, "v1", {
    template,
  });
  await fleet.is("Complete");
  await test.send("PATCH", `${configMaps}/sensor`, { data: { MODE: "two" } }, "application/merge-patch+json");
  await fleet.says("waits for `bramble rollout approve`");
  const warning = /Warning: the pods keep their earlier values, because ConfigMap sensor does not exist/g;
  const waiting = rollout("status");
  await fleet.small.pass(500);
  await test.send("DELETE", `${configMaps}/sensor`);
  await fleet.small.pass(500);
  await rollout("approve");
  await fleet.is("Complete");
  expect((await waiting).err.match(warning)).toHaveLength(1);
  expect((await rollout("status")).err.match(warning)).toHaveLength(1);
});

it("reports no success for a version without a probe that crashes at once", async () => {
  const { small } = fleet;
  await fleet.create({});
  const startedAt = new Date(small.test.clock.nowMs()).toISOString().replace(/\.\d+/, "");
  const main = { name: "main", image: "v2", imageID: "", ready: true, restartCount: 0 };
  const conditions = [{ type: "Ready", status: "True" }];
  for (const board of small.boards.values())
    board.statusOf = () => ({ conditions, containerStatuses: [{ ...main, state: { running: { startedAt } } }] });
  await fleet.setImage("v2");
  await fleet.runs(["v2", "v2", "v2", "v2"]);
  await small.pass(500);
  const connect = async () => connectionTo(small.test.api.asTransport(administrator));
  const status = (meanwhile: () => Promise<void>) =>
    brambleCommand("rollout status ds/web --timeout 1s", {
      actions: { connect },
      nowMs: Date.parse(startedAt),
      meanwhile,
    });
  expect((await status(async () => {})).out).toContain("successfully rolled out");
  const crash = async () => {
    const [pod] = await fleet.pods();
    const containerStatuses = [{ ...main, ready: false, state: { terminated: { exitCode: 3 } } }];
    const path = `/api/v1/namespaces/default/pods/${pod?.metadata.name}/status`;
    await small.test.send("PUT", path, { ...pod, status: { ...pod?.status, containerStatuses } });
  };
  expect(await status(crash)).toMatchObject({ code: 1, out: expect.not.stringContaining("successfully") });
});

it("reports success only when the last stage's pods have lasted", async () => {
  await fleet.setPolicy({ stages: [{ name: "all", waitSeconds: 60 }] });
  await fleet.create({ "bramble.io/rollout-policy": "careful" });
  await fleet.setImage("v2");
  await fleet.runs(["v2", "v2", "v2", "v2"]);
  await fleet.small.pass(10_000);
  expect((await rollout("status --watch=false")).out).not.toContain("successfully rolled out");
  await fleet.small.pass(60_000);
  const { out } = await rollout("status --watch=false");
  expect(out).toContain("successfully rolled out");
  expect(out).not.toContain("waits");
});

it("calls no offline board done after a user's undo", async () => {
  await fleet.create({ "bramble.io/auto-rollback": "true" });
  fleet.small.boards.get("b4")?.cable.unplug();
  await fleet.small.pass(20_000);
  await fleet.setImage("v2");
  await fleet.small.pass(lastStageMs);
  await fleet.runs(["v1", "v2", "v2", "v2"]);
  await rollout("undo");
  await fleet.runs(["v1", "v1", "v1", "v1"]);
  expect((await rollout("status --watch=false")).out).toMatch(/^b4 +offline +last seen with this version$/m);
});
