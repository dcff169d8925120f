/** The real controllers, with the test in the place of the boards' answers. */

import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import { type Pod, podResource, podSchema } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { appNameLabel } from "#capabilities/compose/contract/annotations.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { ProjectFleet } from "#test/support/capabilities/rollouts/leader/projects/project-fleet.ts";
import {
  imageOf,
  type kinds,
  RolloutFleet,
  web,
} from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { buildMayStopCondition, buildPassedTurnCondition, readStopAnswer, stopRequest } from "../contract/not-now.ts";
import { evenIfBusyAnnotation, mayStopCondition, passedTurnCondition } from "../contract/not-now-names.ts";
import { serviceOfPod } from "../contract/projects/board-copies.ts";

let fleet: RolloutFleet;
afterEach(() => fleet.small.stop());

/** The boards whose containers say "not now". */
let busy: Set<string>;
/** The boards whose containers become busy between their yes and the deletion. */
let becomeBusy: Set<string>;
const passedTurns = new Map<string | undefined, number | undefined>();
const question = { "bramble.io/may-stop-command": "idle" };
const boardOf = (pod: Pod) => pod.spec.nodeName ?? "";
const listPods = async () => (await fleet.small.client.list(podResource)).items;
const listBoards = async (image: string) =>
  (await listPods()).flatMap((pod) => (imageOf(pod) === image ? boardOf(pod) : [])).sort();

async function start(kind: keyof typeof kinds, more: object = {}, annotations = {}, container = {}): Promise<void> {
  fleet = await RolloutFleet.start(kind);
  busy = new Set();
  becomeBusy = new Set();
  passedTurns.clear();
  const { client, boards } = fleet.small;
  for (const [name, board] of boards) {
    board.keeps = (object) => {
      const pod = podSchema.parse(object);
      const { turn, passesTurn } = stopRequest.read(pod).value ?? {};
      if (turn === undefined) return false;
      if (becomeBusy.delete(name)) busy.add(name);
      if (busy.has(name) && passesTurn) passedTurns.set(pod.metadata.uid, turn);
      return busy.has(name) || passedTurns.get(pod.metadata.uid) === turn;
    };
  }
  const values = { apiVersion: "v1", kind: "ConfigMap", metadata: web, data: { price: "1" } };
  await client.create(configMapResource, configMapResource.schema.parse(values));
  const template = {
    metadata: { labels: { app: "web" }, annotations: question },
    spec: { containers: [{ name: "main", image: "v1", ...container }] },
  };
  await fleet.create(annotations, "v1", { template, ...more });
}

/** Lets the boards answer until the fleet has come to rest. */
async function settle(rounds = 30): Promise<void> {
  for (let round = 0; round < rounds; round += 1) {
    for (const board of fleet.small.boards.values()) board.act();
    for (const pod of await listPods()) await answer(pod);
    await fleet.small.pass(200);
  }
}

async function answer(pod: Pod): Promise<void> {
  const reason = busy.has(boardOf(pod)) ? "Busy" : "Free";
  const passedTurn = passedTurns.get(pod.metadata.uid);
  const known = readStopAnswer(pod);
  const isAsked = stopRequest.read(pod).value !== undefined;
  const hasCondition = findCondition(pod.status.conditions, mayStopCondition) !== undefined;
  if (isAsked ? known?.reason === reason && known.passedTurn === passedTurn : !hasCondition) return;
  const others =
    pod.status.conditions?.filter(({ type }) => type !== mayStopCondition && type !== passedTurnCondition) ?? [];
  const given = { reason, message: "a sale", passedTurn } as const;
  const answers = [buildMayStopCondition(given), buildPassedTurnCondition(given) ?? []].flat();
  const conditions = isAsked ? [...others, ...answers] : others;
  await fleet.small.client.mergePatchStatus(podResource, pod.metadata, { status: { conditions } });
}

async function update(image: string): Promise<void> {
  await fleet.setImage(image);
  await settle();
}

describe.each([
  ["DaemonSet", {}, ["b1"]],
  ["DaemonSet", { updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }, ["b1"]],
  ["Deployment", {}, ["b1"]],
  ["Deployment", { strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } }, ["b1"]],
  ["Deployment", { strategy: { type: "Recreate" } }, ["b1", "b2", "b3", "b4"]],
] as const)("a %s with %j", (kind, strategy, waiting) => {
  it("keeps a busy pod, and replaces it when it is free", async () => {
    await start(kind, strategy);
    expect((await listPods()).filter((pod) => stopRequest.read(pod).value)).toEqual([]);
    busy.add("b1");
    await update("v2");
    expect(await listBoards("v1")).toEqual(waiting);
    expect((await listPods()).filter(isTerminating)).toEqual([]);
    busy.clear();
    await settle();
    expect(await listBoards("v2")).toHaveLength(4);
    expect(await listBoards("v1")).toEqual([]);
  });

  it("asks nobody in an undo, but again when the later version returns", async () => {
    await start(kind, strategy);
    await update("v2");
    busy = new Set(fleet.small.boards.keys());
    await update("v1");
    expect(await listBoards("v2")).toEqual([]);
    await update("v2");
    expect(await listBoards("v1")).toHaveLength(4);
  });

  it("obeys an override only for its own generation", async () => {
    await start(kind, strategy);
    busy.add("b1");
    await update("v2");
    const { generation = 0 } = (await fleet.small.client.get(fleet.resource, web)).metadata;
    const held = (await listPods()).find((pod) => imageOf(pod) === "v1" && boardOf(pod) === "b1");
    for (const [given, left] of [
      [generation - 1, waiting],
      [generation, []],
    ] as const) {
      const patch = { metadata: { annotations: { [evenIfBusyAnnotation]: `${given}` } } };
      await fleet.small.client.mergePatch(podResource, held?.metadata ?? web, patch);
      await settle();
      expect(await listBoards("v1")).toEqual(left);
    }
  });
});

describe.each(["DaemonSet", "Deployment"] as const)("the commands for a %s", (kind) => {
  const object = `${kind.toLowerCase()}/web`;
  function bramble(line: string) {
    const connect = async () => connectionTo(fleet.small.test.api.asTransport(administrator));
    return brambleCommand(line, { actions: { connect } });
  }

  it("print an override, which counts for the named boards and for one update", async () => {
    await start(kind);
    expect((await bramble(`rollout resume ${object} --even-if-busy`)).err).toContain("no update waits");
    expect((await bramble(`rollout resume ${object} --board b1`)).err).toContain("only together with --even-if-busy");
    busy = new Set(["b1", "b2"]);
    await update("v2");
    const { out } = await bramble(`rollout status ${object} --watch=false`);
    expect(out).toMatch(/b1 .*a sale/);
    expect(out).toContain(`bramble rollout resume -n default ${object} --even-if-busy --board b1,b2\n`);
    await bramble(`rollout resume -n default ${object} --even-if-busy --board b2`);
    await settle();
    expect(await listBoards("v1")).toEqual(["b1"]);
    busy = new Set(fleet.small.boards.keys());
    const before = await listBoards("v2");
    await update("v3");
    expect(await listBoards("v2")).toEqual(before);
  });

  it("undo without a question, also to a later revision", async () => {
    await start(kind);
    await update("v2");
    busy = new Set(fleet.small.boards.keys());
    for (const left of ["v2", "v1"]) {
      await bramble(`rollout undo ${object}`);
      await settle();
      expect(await listBoards(left)).toEqual([]);
    }
  });
});

it("a StatefulSet waits for its busy pod", async () => {
  await start("StatefulSet");
  const first = await fleet.small.client.get(podResource, { ...web, name: "web-0" });
  busy.add(boardOf(first));
  await update("v2");
  expect(await listBoards("v1")).toEqual([boardOf(first)]);
  busy.clear();
  await settle();
  expect(await listBoards("v2")).toHaveLength(4);
});

it("a Deployment's deadline rests while its pod is busy", async () => {
  await start("Deployment", { strategy: { type: "Recreate" }, progressDeadlineSeconds: 5 });
  busy.add("b1");
  await update("v2");
  await fleet.small.pass(25_000);
  const { status } = await fleet.small.client.get(deploymentResource, web);
  expect(status.conditions?.map(({ reason }) => reason)).not.toContain("ProgressDeadlineExceeded");
  expect(findCondition(status.conditions, "SuccessorReady")?.message).toMatch(/^web-\S+ on b1 is busy: a sale$/);
});

describe("with stages", () => {
  async function startStaged(deadlineSeconds = 5): Promise<void> {
    await start("DaemonSet");
    await fleet.setPolicy({
      deadlineSeconds,
      stages: [
        { name: "first", count: 1, waitSeconds: 1 },
        { name: "rest", waitSeconds: 1 },
      ],
    });
    await fleet.patch({ metadata: { annotations: { "bramble.io/rollout-policy": "careful" } } });
    await fleet.is("Complete");
  }

  it.each(["early", "late"])("the only canary passes its turn on if it is busy %s", async (when) => {
    await startStaged();
    (when === "early" ? busy : becomeBusy).add("b1");
    await fleet.setImage("v2");
    await settle(200);
    expect(await listBoards("v1")).toEqual(["b1"]);
    expect((await fleet.status())?.leftBehind).toMatchObject([{ board: "b1", reason: "Busy" }]);
    busy.clear();
    await settle();
    expect(await listBoards("v2")).toHaveLength(4);
  });

  it("a version that only one board has run, because the others are busy, is no target for an undo", async () => {
    await startStaged(30);
    const { good } = (await fleet.status()) ?? {};
    busy = new Set(["b1", "b2", "b3"]);
    await update("v2");
    expect(await listBoards("v2")).toEqual(["b4"]);
    await fleet.setImage("v3");
    expect(await fleet.status()).toMatchObject({ attempt: 3, good });
  });

  it("no deadline runs while all are busy, and a bad version is undone without a question", async () => {
    await startStaged();
    busy = new Set(fleet.small.boards.keys());
    await fleet.setImage("unready");
    await settle(150);
    const { phase, message, needsAttention = false } = (await fleet.status()) ?? {};
    expect(message).toBe('the stage first waits for boards that say "not now": b1, b2, b3, b4');
    expect([phase, needsAttention, await listBoards("unready")]).toEqual(["Progressing", false, []]);
    const freed = new Set(busy);
    busy.clear();
    await settle(10);
    expect(await listBoards("unready")).toHaveLength(1);
    busy = freed;
    await settle(150);
    expect([(await fleet.status())?.phase, await listBoards("unready")]).toEqual(["Undone", []]);
  });
});

describe("a board that becomes busy after its yes", () => {
  it("passes its turn on, and gets another only within the budget", async () => {
    await start("DaemonSet");
    becomeBusy.add("b1");
    await update("unready@b3");
    expect(await listBoards("v1")).toEqual(["b1", "b4"]);
    busy.clear();
    await settle();
    expect(await listBoards("v1")).toEqual(["b1", "b4"]);
    await update("v3");
    expect(await listBoards("v3")).toEqual(["b1", "b2", "b3", "b4"]);
  });

  it("keeps its pod in an undo until it is free", async () => {
    await start("DaemonSet");
    becomeBusy.add("b1");
    await update("v2");
    await update("v1");
    expect((await listPods()).filter(isTerminating).map(boardOf)).toEqual(["b1"]);
    busy.clear();
    await settle();
    expect((await fleet.pods()).map(imageOf)).toEqual(["v1", "v1", "v1", "v1"]);
  });

  it.each([
    ["deletion", "DaemonSet"],
    ["deletion", "Deployment"],
    ["deletion", "StatefulSet"],
    ["stop", "Deployment"],
    ["stop", "StatefulSet"],
  ] as const)("does not hold up the %s of its %s", async (end, kind) => {
    await start(kind);
    becomeBusy.add("b1");
    await update("v2");
    expect((await listPods()).filter(isTerminating).map(boardOf)).toEqual(["b1"]);
    if (end === "stop") await fleet.patch({ spec: { replicas: 0 } });
    else await fleet.small.client.remove(fleet.resource, await fleet.small.client.get(fleet.resource, web));
    await settle();
    expect((await listPods()).map(boardOf)).toEqual([]);
  });
});

it.each([
  ["DaemonSet", "early"],
  ["DaemonSet", "late"],
  ["Deployment", "early"],
] as const)("a restart of a %s for new values goes past a pod that is busy %s", async (kind, when) => {
  await start(kind, {}, { "bramble.io/restart-on-change": "true" }, { envFrom: [{ configMapRef: { name: "web" } }] });
  await settle(5);
  const before = new Set((await listPods()).map(({ metadata }) => metadata.uid));
  const listOld = async () =>
    (await listPods()).filter((pod) => before.has(pod.metadata.uid) && !isPodFinished(pod)).map(boardOf);
  (when === "early" ? busy : becomeBusy).add("b1");
  await fleet.small.client.mergePatch(configMapResource, web, { data: { price: "2" } });
  await settle(50);
  expect(await listOld()).toEqual(["b1"]);
  busy.clear();
  await settle();
  expect(await listOld()).toEqual([]);
});

describe("a busy service of a Project", () => {
  const db = { name: "db", namespace: "default" };
  const listDatabases = async () => (await listPods()).filter((pod) => serviceOfPod(pod) === "db");
  let project: ProjectFleet;

  beforeEach(async () => {
    project = await ProjectFleet.start();
    fleet = project.base;
    busy = new Set();
    passedTurns.clear();
    const { client } = fleet.small;
    const values = { apiVersion: "v1", kind: "ConfigMap", metadata: web, data: { price: "1" } };
    await client.create(configMapResource, configMapResource.schema.parse(values));
    const images = { db: "v1", till: "v1" };
    await project.applyServices(images);
    const containers = [{ name: "db", image: "v1", envFrom: [{ configMapRef: { name: "web" } }] }];
    const metadata = { annotations: { "bramble.io/restart-on-change": "true" } };
    const template = { metadata: { labels: { [appNameLabel]: "db" } }, spec: { containers } };
    await client.mergePatch(daemonSetResource, db, { metadata, spec: { template } });
    await client.mergePatch(
      daemonSetResource,
      { ...db, name: "till" },
      { spec: { template: { metadata: { annotations: question } } } },
    );
    await settle();
    await project.applyProject(images, { "bramble.io/rollout-policy": "none" });
    await project.is("Complete");
    await settle(10);
    busy.add("b1");
  });

  it("holds its sibling's restart for new values on its own board", async () => {
    const before = new Set((await listDatabases()).map(({ metadata }) => metadata.uid));
    const listOld = async () => (await listDatabases()).filter((pod) => before.has(pod.metadata.uid)).map(boardOf);
    await fleet.small.client.mergePatch(configMapResource, web, { data: { price: "2" } });
    await settle(50);
    expect(await listOld()).toEqual(["b1"]);
    busy.clear();
    await settle();
    expect(await listOld()).toEqual([]);
  });

  it("holds its sibling's `compose restart`, until somebody overrides it for the Project", async () => {
    const { client } = fleet.small;
    busy = new Set(fleet.small.boards.keys());
    const annotations = containerOrderAnnotation.entry({ action: "restart", serial: "1" });
    await client.mergePatch(daemonSetResource, db, { metadata: { annotations } });
    await settle(20);
    const findFirst = async () => (await listDatabases()).find((pod) => boardOf(pod) === "b1");
    const held = (await findFirst())?.metadata ?? db;
    expect(held).toMatchObject({ annotations: stopRequest.entry({ cause: "restart" }) });
    expect(held).not.toMatchObject({ annotations });
    const override = { [evenIfBusyAnnotation]: `${(await project.project()).metadata.generation}` };
    await client.mergePatch(podResource, held, { metadata: { annotations: override } });
    await settle(10);
    expect((await findFirst())?.metadata).toMatchObject({ annotations });
  });
});

it("the API refuses a mistake, and an annotation outside the template", async () => {
  await start("DaemonSet");
  const limit = { metadata: { annotations: { "bramble.io/may-stop-limit": "2d" } } };
  await expect(fleet.patch({ spec: { template: limit } })).rejects.toThrow("must be a time from 1s to 24h");
  await expect(fleet.patch({ metadata: { annotations: question } })).rejects.toThrow("move it to spec.template");
  const template = { ...limit, spec: { restartPolicy: "Never", containers: [{ name: "main", image: "v1" }] } };
  const cronJob = { metadata: web, spec: { schedule: "@daily", jobTemplate: { spec: { template } } } };
  const reply = await fleet.small.test.send("POST", "/apis/batch/v1/namespaces/default/cronjobs", cronJob);
  expect(reply.body.message).toContain(
    "spec.jobTemplate.spec.template.metadata.annotations[bramble.io/may-stop-limit]",
  );
});
