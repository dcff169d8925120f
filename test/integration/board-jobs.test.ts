/** BoardJobs in a fleet with the real API server, controllers and slices. The tests make the boards' reports. */

import { expect, it, onTestFinished } from "vitest";
import { findNeededValues } from "#api/requests/find-needed-values.ts";
import { boardJobResource } from "#capabilities/board-jobs/contract/board-job.ts";
import type { JobReport, Outcome } from "#capabilities/board-jobs/contract/run.ts";
import { jobFolders } from "#capabilities/board-jobs/contract/run-data.ts";
import { planOrder } from "#capabilities/board-jobs/leader/plan-order.ts";
import { boardJobHoldings } from "#capabilities/theft/contract/holdings/board-job-holdings.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { startTwoNamespaces } from "#test/support/two-namespaces.ts";

const orderKey = "BoardJob team/water";
const jobPath = "/apis/bramble.io/v1/namespaces/team/boardjobs/water";
const boardJobType = { apiVersion: "bramble.io/v1", kind: "BoardJob" };
const hourly = { schedule: "0 * * * *" };

function job(spec: object = {}, container: object = {}, metadata: object = {}): Loose {
  const containers = [{ name: "main", image: "valve:1", ...container }];
  const template = { metadata: { labels: { app: "water" } }, spec: { restartPolicy: "Never", containers } };
  return { metadata, spec: { ...spec, template } };
}

async function startFleet(boards = ["b1", "b2", "b3"]) {
  const { fleet, shop, team } = await startTwoNamespaces();
  onTestFinished(() => fleet.stop());
  const addBoard = async (name: string) => {
    if (name !== "b1") fleet.addBoard(name);
    await fleet.until(`${name} has joined`, async () => (await shop.find("Node", name)) !== undefined);
  };
  for (const name of boards) await addBoard(name);
  const read = () => team.find("BoardJob", "water");
  const inSlice = (board: string, key = orderKey): Loose => fleet.boards.get(board)?.slice.get(key);
  const describe = async () => {
    const { phase, boards: groups = [] } = (await read()).status;
    return [phase, ...groups.map(({ state, names }: Loose) => `${state} ${names}`)].join("; ");
  };
  return {
    fleet,
    shop,
    team,
    read,
    inSlice,
    addBoard,
    async expectStatus(expected: string): Promise<void> {
      await fleet.until(expected, async () => (await describe()) === expected).catch(() => {});
      expect(await describe()).toBe(expected);
    },
    /** The boards confirm the order that they have, with runs of these outcomes. */
    async report(names: readonly string[], outcomes: readonly Outcome[] = [], more: Partial<JobReport> = {}) {
      await fleet.pass(300);
      for (const board of names) {
        const { metadata, spec } = inSlice(board);
        const scheduledMs = Date.parse(spec.since);
        const runs = outcomes.map((outcome, number) => ({ number, outcome, version: spec.version, scheduledMs }));
        const totals = { succeeded: 0, failed: 0, missed: 0 };
        fleet.jobReports.set(board, metadata.uid, { revision: spec.revision, totals, runs, ...more });
      }
    },
    async unplug(board: string): Promise<void> {
      fleet.boards.get(board)?.cable.unplug();
      const isReady = async () =>
        (await shop.find("Node", board)).status.conditions.some(
          ({ type, status }: Loose) => type === "Ready" && status === "True",
        );
      await fleet.until(`${board} is lost`, async () => !(await isReady()));
    },
  };
}

it.each([
  [{ schedule: "0 25 * * *" }, "spec.schedule"],
  [{ schedule: "0 0 30 2 *" }, "spec.schedule"],
  [{ schedule: "@every 5s" }, "spec.schedule"],
  [{ schedule: "@every 999999h" }, "spec.schedule"],
  [{ ...hourly, timeZone: "Europe/Atlantis" }, "spec.timeZone"],
  [{ timeZone: "UTC" }, "spec.timeZone"],
  [{ ...hourly, timeZone: "BST" }, "spec.timeZone"],
  [{ activeDeadlineSeconds: 0 }, "spec.activeDeadlineSeconds"],
  [{ unsureDate: "Guess" }, "spec.unsureDate"],
])("%j is refused with the field", (spec, field) => {
  const parsed = boardJobResource.schema.parse({
    ...job(spec, {}, { name: "water", namespace: "team" }),
    ...boardJobType,
  });
  expect(boardJobResource.validate(parsed).map((cause) => cause.field)).toEqual([field]);
});

it("sends the pod with its values and policies to the selected boards, where prunes and thefts know of them", async () => {
  const { fleet, team, inSlice, expectStatus, report } = await startFleet();
  await team.create("Secret", "key", { stringData: { key: "first" } });
  await team.create("NetworkPolicy", "quiet", { spec: { podSelector: { matchLabels: { app: "water" } } } });
  await fleet.test.send(
    "PATCH",
    "/api/v1/nodes/b2",
    { metadata: { labels: { role: "pump" } } },
    "application/merge-patch+json",
  );
  const nodeSelector = { matchLabels: { role: "pump" } };
  await team.create(
    "BoardJob",
    "water",
    job({ ...hourly, nodeSelector }, { envFrom: [{ secretRef: { name: "key" } }] }),
  );
  await expectStatus("Scheduled; Unaware b2");
  await report(["b2"]);
  await expectStatus("Scheduled; Ready b2");
  const keys = [orderKey, "Pod team/water:run", "Secret team/key", "NetworkPolicy team/quiet"];
  expect(["b1", "b2"].map((board) => keys.filter((key) => inSlice(board, key)))).toEqual([[], keys]);
  await team.patch("Secret", "key", { stringData: { key: "second" } });
  await fleet.until("the new value arrives", () => inSlice("b2", "Secret team/key").data.key === btoa("second"));

  await team.create("MqttBridge", "readings", { spec: { url: "mqtt://broker.example", send: [{ topic: "#" }] } });
  const listServed = async () => (await team.find("MqttBridge", "readings")).status.servedBoards?.join();
  await fleet.until(
    "the runs have a bridge",
    async () => (await listServed()) === "b2" && inSlice("b2", "MqttBridge team/readings"),
  );

  const send = async ({ method, path }: Loose) => (await fleet.test.send(method, path)).body;
  const needed = await findNeededValues(send, [await team.find("Secret", "key")]);
  expect(Array.from(needed.values())).toEqual(["for boardjob/water"]);
  const list = async (resource: Loose) => (await fleet.client.list(resource, {})).items as Loose[];
  const stolen = await boardJobHoldings.find({ name: "b2", node: undefined, holdings: [], list });
  expect(stolen.map(({ id }) => id)).toEqual(["secret/team/key"]);
  await fleet.test.send("DELETE", "/api/v1/namespaces/team");
  await fleet.until("the board has none of it", () => keys.every((key) => inSlice("b2", key) === undefined));
});

it("writes nothing for runs that succeed, and keeps a failure when the voters have forgotten the runs", async () => {
  const { fleet, team, read, expectStatus, report, unplug } = await startFleet();
  await team.create("BoardJob", "water", job(hourly));
  await report(["b1", "b2", "b3"]);
  await expectStatus("Scheduled; Ready b1,b2,b3");
  const { resourceVersion } = (await read()).metadata;
  await report(["b1", "b2"], ["Running"]);
  await report(["b1", "b2"], ["Succeeded"]);
  await fleet.changeLeader();
  await fleet.pass(2_000);
  expect((await read()).metadata.resourceVersion).toBe(resourceVersion);

  await report(["b2"], ["Succeeded", "Interrupted"]);
  await report(["b3"], ["Missed"]);
  await expectStatus("Scheduled; Failed b2; Missed b3; Ready b1");
  await unplug("b2");
  fleet.jobReports.forget();
  // The next leader has only an older report of the board that is away.
  await report(["b2"], ["Succeeded"]);
  await fleet.changeLeader();
  await fleet.pass(2_000);
  await expectStatus("Scheduled; Failed b2; Missed b3; Ready b1");
});

it("names the boards that have not heard of a suspension or a deletion", async () => {
  const { fleet, team, read, expectStatus, report, unplug } = await startFleet();
  await team.create("BoardJob", "water", job(hourly));
  await report(["b1", "b2", "b3"]);
  await expectStatus("Scheduled; Ready b1,b2,b3");
  await unplug("b2");
  const warning = "b2 is offline and has not heard of this: it may go on running water until it returns";
  expect(JSON.stringify(await team.tryPatch("BoardJob", "water", { spec: { suspend: true } }))).toContain(warning);
  await report(["b1", "b3"]);
  await expectStatus("Suspended; Unaware b2; Ready b1,b3");
  expect((await read()).status.message).toBe("not heard yet, so runs may go on: b2");
  expect(JSON.stringify(await fleet.test.send("DELETE", jobPath))).toContain(warning);
  expect(await read()).toBeUndefined();
});

it("goes on naming an offline board that has left the selector, until it returns", async () => {
  const { fleet, team, read, expectStatus, report, unplug } = await startFleet(["b1", "b2"]);
  await team.create("BoardJob", "water", job(hourly));
  await report(["b1", "b2"]);
  await unplug("b2");
  await team.patch("BoardJob", "water", {
    spec: { nodeSelector: { matchLabels: { "kubernetes.io/hostname": "b1" } } },
  });
  await expectStatus("Scheduled; Ready b1");
  expect((await read()).status.message).toBe("no longer selected, but offline, so runs may go on: b2");
  const reply = await team.tryPatch("BoardJob", "water", { spec: { suspend: true } });
  expect(JSON.stringify(reply)).toContain("b2 is offline and has not heard of this");
  fleet.boards.get("b2")?.cable.plugInto(fleet.socket);
  await fleet.until("b2 has heard", async () => (await read()).status.leaving === undefined);
});

it("passes a suspension on while a webhook for pods fails, and says why a new job does not run", async () => {
  const { fleet, shop, team, inSlice, expectStatus } = await startFleet(["b1"]);
  await team.create("BoardJob", "water", job(hourly));
  await expectStatus("Scheduled; Unaware b1");
  const rules = [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }];
  const clientConfig = { service: { namespace: "shop", name: "absent" } };
  await shop.create("ValidatingWebhookConfiguration", "guard", {
    webhooks: [
      { name: "guard.shop.example", rules, clientConfig, sideEffects: "None", admissionReviewVersions: ["v1"] },
    ],
  });
  await fleet.changeLeader();
  await team.create("BoardJob", "feed", job(hourly));
  const readMessage = async () => (await team.find("BoardJob", "feed")).status.message;
  await fleet.until("the new job says why", async () => (await readMessage())?.includes("guard.shop.example") === true);
  await team.patch("BoardJob", "water", { spec: { suspend: true } });
  await expectStatus("Suspended; Unaware b1");
  await fleet.until("the board starts no runs", () => inSlice("b1").spec.suspend === true);
});

it("gives each version a time of its own, by which boards tell them apart", () => {
  const parse = (image: string, status: object) =>
    boardJobResource.schema.parse({ ...job({}, { image }, { name: "water" }), ...boardJobType, status });
  const first = parse("valve:1", {});
  const order = planOrder(first, first.spec.template, 5_000_100);
  const second = parse("valve:2", { order });
  expect(planOrder(second, second.spec.template, 5_000_900).since).not.toBe(order.since);
});

it("keeps the result of a board that has lost its record", async () => {
  const { team, expectStatus, report } = await startFleet(["b1", "b2"]);
  await team.create("BoardJob", "water", job());
  await report(["b1"], ["Succeeded"]);
  await expectStatus("Running; Unaware b2; Succeeded b1");
  await report(["b1", "b2"], ["Interrupted"]);
  await expectStatus("Failed; Failed b2; Succeeded b1");
});

it("has failed once only offline boards lack a result", async () => {
  const { team, read, expectStatus, report, unplug } = await startFleet();
  await team.create("BoardJob", "water", job());
  await report(["b1"], ["Failed"]);
  await unplug("b3");
  await expectStatus("Running; Failed b1; Unaware b2,b3");
  await report(["b2"], ["Failed"]);
  await expectStatus("Failed; Failed b1,b2; Unaware b3");
  expect((await read()).status.message).toBe("offline, and still without a result: b3");
});

it("refuses a pod that Pod Security forbids, also when the level is raised later", async () => {
  const { fleet, shop, team, read, inSlice, expectStatus } = await startFleet(["b1"]);
  const refused = await team.tryCreate("BoardJob", "water", job({}, { securityContext: { privileged: true } }));
  expect([refused.status, refused.body.message]).toEqual([403, expect.stringContaining("violates PodSecurity")]);
  await team.create("BoardJob", "water", job(hourly));
  await expectStatus("Scheduled; Unaware b1");
  await shop.patch("Namespace", "team", {
    metadata: { labels: { "pod-security.kubernetes.io/enforce": "restricted" } },
  });
  await expectStatus("Refused; Unaware b1");
  expect((await read()).status.message).toContain("violates PodSecurity");
  await fleet.until("the board starts no runs", () => inSlice("b1").spec.suspend === true);
});

it("obeys admission as it is now, and sends its Secret only to the admitted boards", async () => {
  const { fleet, team, inSlice, expectStatus } = await startFleet();
  await team.create("Secret", "key", { stringData: { key: "first" } });
  await team.create("BoardJob", "water", job(hourly, { envFrom: [{ secretRef: { name: "key" } }] }));
  await expectStatus("Scheduled; Unaware b1,b2,b3");
  const addPolicy = async (kind: string, spec: object, binding: object = {}) => {
    const path = `/apis/admissionregistration.k8s.io/v1/${kind}admissionpolic`;
    const resourceRules = [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"] }];
    const metadata = { name: "pods" };
    const replies = [
      await fleet.test.send("POST", `${path}ies`, { metadata, spec: { matchConstraints: { resourceRules }, ...spec } }),
      await fleet.test.send("POST", `${path}ybindings`, { metadata, spec: { policyName: "pods", ...binding } }),
    ];
    expect(replies).toMatchObject([{ status: 201 }, { status: 201 }]);
  };
  const expression = `[JSONPatch{op: "add", path: "/spec/nodeSelector", value: {"kubernetes.io/hostname": "b2"}}]`;
  const mutations = [{ patchType: "JSONPatch", jsonPatch: { expression } }];
  await addPolicy("mutating", { mutations, reinvocationPolicy: "Never" });
  await expectStatus("Scheduled; Unaware b2");
  await fleet.pass(1_000);
  expect(["b1", "b2", "b3"].filter((board) => inSlice(board, "Secret team/key"))).toEqual(["b2"]);
  await addPolicy("validating", { validations: [{ expression: "false" }] }, { validationActions: ["Deny"] });
  await expectStatus("Refused; Unaware b2");
});

it("gives a namespace's user neither the status nor the fleet's annotations, and no board a pod without its account", async () => {
  const { fleet, shop, team, inSlice, expectStatus } = await startFleet(["b1"]);
  await shop.in("team").create("Role", "all", { rules: [{ apiGroups: ["*"], resources: ["*"], verbs: ["*"] }] });
  await shop.in("team").create("RoleBinding", "all", {
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "all" },
    subjects: [{ kind: "ServiceAccount", namespace: "team", name: "user" }],
  });
  const forged = job();
  forged.spec.template.metadata.annotations = { "bramble.io/pinned-values": "forged" };
  forged.spec.template.spec.serviceAccountName = "robot";
  expect((await team.create("BoardJob", "water", forged)).spec.template.metadata.annotations).toBeUndefined();
  const written = await team.tryPatch("BoardJob", "water/status", { status: { phase: "Complete" } });
  expect([written.status, written.body.message]).toEqual([403, expect.stringContaining("only the fleet writes")]);
  await expectStatus("Refused");
  expect(inSlice("b1")).toBeUndefined();
  await team.create("ServiceAccount", "robot");
  await fleet.until("the board has the pod", () => inSlice("b1", "Pod team/water:run") !== undefined);
  expect(inSlice("b1", "Pod team/water:run").spec.volumes).toBeUndefined();
});

it("counts one pod on each board against a quota", async () => {
  const { fleet, shop, team, inSlice, addBoard, expectStatus } = await startFleet(["b1", "b2"]);
  await shop.in("team").create("ResourceQuota", "small", { spec: { hard: { "requests.memory": "250Mi" } } });
  const readUse = async () => (await team.find("ResourceQuota", "small")).status.used?.["requests.memory"];
  await fleet.until("the quota is counted", async () => (await readUse()) === "0");
  const needing = (memory: string) => job(hourly, { resources: { requests: { memory } } });
  expect((await team.tryCreate("BoardJob", "water", job())).body.message).toContain("must specify requests.memory");
  expect((await team.tryCreate("BoardJob", "water", needing("200Mi"))).body.message).toContain("exceeded quota");
  await team.create("BoardJob", "water", needing("100Mi"));
  await fleet.until("the pods are reserved", async () => (await readUse()) === "200Mi");
  expect((await team.tryCreate("Pod", "more", needing("100Mi").spec.template)).body.message).toContain(
    "exceeded quota",
  );
  await team.patch("BoardJob", "water", needing("110Mi"));
  await fleet.until("the new version has its room", async () => (await readUse()) === "220Mi");
  await addBoard("b3");
  await expectStatus("Scheduled; Refused b3; Unaware b1,b2");
  expect(inSlice("b3")).toBeUndefined();
  await fleet.test.send("DELETE", jobPath);
  await fleet.until("the room is free", async () => (await readUse()) === "0");
});

it("runs once in stages: a bad version stops, and a good one reaches a board that joins later", async () => {
  const { fleet, shop, team, read, inSlice, addBoard, expectStatus, report } = await startFleet();
  const stages = [
    { name: "first", count: 1, waitSeconds: 2 },
    { name: "rest", approval: true },
  ];
  await shop.create("RolloutPolicy", "careful", { spec: { stages } });
  await team.create("BoardJob", "water", job({}, {}, { annotations: { "bramble.io/rollout-policy": "careful" } }));
  await report(["b1", "b2", "b3"]);
  await expectStatus("Running; Held b2,b3; Ready b1");
  await report(["b1"], ["Failed"]);
  await expectStatus("Halted; Failed b1; Held b2,b3");
  expect(["b1", "b2"].map((board) => inSlice(board).spec.isHeld)).toEqual([undefined, true]);

  await team.patch("BoardJob", "water", job({}, { image: "valve:2" }));
  await report(["b1", "b2", "b3"]);
  await expectStatus("Running; Held b2,b3; Ready b1");
  await report(["b1"], ["Succeeded"]);
  await expectStatus("Halted; Held b2,b3; Succeeded b1");
  await team.patch("BoardJob", "water", {
    metadata: { annotations: { "bramble.io/rollout-approved": (await read()).status.approval } },
  });
  await expectStatus("Running; Ready b2,b3; Succeeded b1");
  await report(["b2", "b3"], ["Succeeded"]);
  await expectStatus("Complete; Succeeded b1,b2,b3");
  expect((await read()).status.conditions).toMatchObject([{ type: "Complete", status: "True" }]);
  await addBoard("b4");
  await fleet.until("the new board has the order", () => inSlice("b4") !== undefined);
  await report(["b4"]);
  await expectStatus("Running; Ready b4; Succeeded b1,b2,b3");
  expect((await read()).status.conditions).toBeUndefined();
});

it("takes one stand-in for a first board that vanishes, and no second", async () => {
  const { fleet, team, read, expectStatus, report, unplug } = await startFleet(["b1", "b2", "b3", "b4"]);
  const others = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "NotIn", values: ["b1"] }] };
  await team.create(
    "BoardJob",
    "water",
    job({ nodeSelector: others }, {}, { annotations: { "bramble.io/rollout-policy": "gradual" } }),
  );
  await report(["b2", "b3", "b4"]);
  await expectStatus("Running; Held b3,b4; Ready b2");
  await unplug("b2");
  await expectStatus("Running; Held b4; Ready b2,b3");
  await unplug("b3");
  await fleet.pass(2_000);
  await expectStatus("Running; Held b4; Ready b2,b3");
  expect((await read()).status.message).toContain("no board that can test the job");
});

it("a board that is away until the deadline has missed a job, and one that joins afterwards owes nothing", async () => {
  const { fleet, team, inSlice, addBoard, expectStatus, report, unplug } = await startFleet(["b1", "b2"]);
  await unplug("b2");
  await team.create("BoardJob", "water", job({ startingDeadlineSeconds: 10 }));
  await report(["b1"], ["Succeeded"]);
  await expectStatus("Running; Unaware b2; Succeeded b1");
  await expectStatus("Failed; Missed b2; Succeeded b1");
  await addBoard("b3");
  await fleet.pass(2_000);
  expect(inSlice("b3")).toBeUndefined();
});

it("a board's result stands when its successor gets the job after the deadline", async () => {
  const { fleet, team, expectStatus, report } = await startFleet(["b1"]);
  await team.create("BoardJob", "water", job({ startingDeadlineSeconds: 10 }));
  await report(["b1"], ["Succeeded"]);
  await expectStatus("Complete; Succeeded b1");
  await fleet.pass(11_000);
  await report(["b1"], ["Missed"]);
  await fleet.pass(2_000);
  await expectStatus("Complete; Succeeded b1");
});

it("a run is a peer of the NetworkPolicies on other boards, but only with an address of its own board", async () => {
  const { fleet, shop, team, report } = await startFleet(["b1", "b2"]);
  const from = [{ podSelector: { matchLabels: { app: "water" } } }];
  await team.create("NetworkPolicy", "db", { spec: { podSelector: {}, ingress: [{ from }] } });
  await team.create("Pod", "db", { spec: { nodeName: "b1", containers: [{ name: "main", image: "db:1" }] } });
  await team.create("BoardJob", "water", job(hourly));
  const findPeer = (): Loose =>
    fleet.boards
      .get("b1")
      ?.fleet.values()
      .find(({ metadata }) => metadata.name.startsWith("water:"));
  const addressOn = async (board: string) => (await shop.find("Node", board)).spec.podCIDR.replace("0/24", "9");
  const address = await addressOn("b2");
  await report(["b2"], ["Running"], { address });
  await fleet.until("the other board admits the run", () => findPeer()?.spec.address === address);
  await report(["b2"], ["Running"], { address: await addressOn("b1") });
  await fleet.until("the peer is gone", () => findPeer() === undefined);
});

function jobWithVolumes(...sources: readonly object[]): Loose {
  const volumeMounts = sources.map((_, index) => ({ name: `v${index}`, mountPath: `/v${index}` }));
  const built = job(hourly, { volumeMounts });
  built.spec.template.spec.volumes = sources.map((source, index) => ({ name: `v${index}`, ...source }));
  return built;
}

const ownClaim = (board: string) => ({
  metadata: { labels: { "bramble.io/own-board": board } },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } },
});
const byClaim = (claimName: string) => ({ persistentVolumeClaim: { claimName } });

it("gives each board its own claim and the holds on it, and refuses other names", async () => {
  const { fleet, shop, team, inSlice } = await startFleet(["b1", "b2"]);
  await team.create("PersistentVolumeClaim", "data.b1", ownClaim("b1"));
  await team.create("PersistentVolumeClaim", "single", { spec: ownClaim("").spec });
  await shop.create("PersistentVolumeClaim", "cash.b1", ownClaim("b1"));
  const refusal = async (name: string) => {
    const body = { ...boardJobType, ...jobWithVolumes(byClaim(name)), metadata: { name: "water" } };
    return (await fleet.test.send("POST", jobPath.replace("/water", ""), body)).body.message;
  };
  expect(await refusal("cash")).toMatch(/namespace team has this volume: choose one of data$/);
  expect(await refusal("data.b1")).toContain("write data, and each board uses its own");
  expect(await refusal("single")).toContain("use a CronJob");

  await team.create("BoardJob", "water", jobWithVolumes(byClaim("data")));
  const readClaims = () => ["b1", "b2"].map((board) => inSlice(board, "Pod team/water:run")?.spec.volumes[0]);
  await fleet.until("the boards have the job", () => readClaims().every(Boolean));
  expect(readClaims()).toMatchObject([byClaim("data.b1"), byClaim("data.b2")]);
  await team.patch("PersistentVolumeClaim", "data.b1", { metadata: { annotations: { "bramble.io/copying": "x" } } });
  const readHold = () =>
    inSlice("b1", "PersistentVolumeClaim team/data.b1")?.metadata.annotations?.["bramble.io/copying"];
  await fleet.until("the board has the hold", () => readHold() === "x");
  expect(inSlice("b2", "PersistentVolumeClaim team/data.b1")).toBeUndefined();
});

it("names a job's folder in a drain, but not one that a claim has taken over", async () => {
  const { fleet, team, expectStatus } = await startFleet(["b1", "b2"]);
  const privileged = { metadata: { labels: { "pod-security.kubernetes.io/enforce": "privileged" } } };
  await fleet.test.send("PATCH", "/api/v1/namespaces/team", privileged, "application/merge-patch+json");
  const former = "/var/lib/bramble-compose/team/data";
  await team.create("PersistentVolumeClaim", "data.b1", ownClaim("b1"));
  await team.create(
    "BoardJob",
    "water",
    jobWithVolumes({ hostPath: { path: "/srv/meter" } }, { hostPath: { path: former } }),
  );
  await expectStatus("Scheduled; Unaware b1,b2");
  const session: Loose = { request: async ({ method, path }: Loose) => (await fleet.test.send(method, path)).body };
  const listLeft = async (name: string) =>
    (await jobFolders.listLeft(session, { metadata: { name } } as Loose, "1")).map(({ message }) => message);
  expect(await listLeft("b1")).toEqual([
    "the BoardJob team/water writes to the hostPath /srv/meter, which stays on b1",
  ]);
  expect(await listLeft("b2")).toEqual([expect.stringContaining("/srv/meter"), expect.stringContaining(former)]);
});
