/** Variants and restarts with a real voter, its controllers, and simulated boards. */

import { afterEach, describe, expect, it } from "vitest";
import { eventResource } from "#api/kinds/event.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { readBoardSecret } from "../read-board-secret.ts";
import { recordedValuesDigest } from "./plan.ts";

let fleet: SmallFleet;
afterEach(() => fleet.stop());

const home = "/api/v1/namespaces/default";
const apps = "/apis/apps/v1/namespaces/default";
const asking = { "bramble.io/restart-on-change": "true" };
const envFrom = [{ configMapRef: { name: "sensor" } }];
const boardNames = (count: number) => Array.from({ length: count }, (_, place) => `b${place + 1}`);

async function send(method: "POST" | "PATCH" | "DELETE", path: string, body?: object) {
  const reply = await fleet.test.send(
    method,
    path,
    body,
    method === "PATCH" ? "application/merge-patch+json" : undefined,
  );
  expect(reply.status, JSON.stringify(reply.body)).toBeLessThan(300);
}

function addVariant(name: string, nodes: string, data: object, plural = "configmaps") {
  const metadata = { name, labels: { "bramble.io/variant-of": "sensor" }, annotations: { "bramble.io/nodes": nodes } };
  return send("POST", `${home}/${plural}`, { metadata, [plural === "secrets" ? "stringData" : "data"]: data });
}

const setValues = (name: string, data: object) => send("PATCH", `${home}/configmaps/${name}`, { data });
const label = (name: string, labels: object) =>
  fleet.client.mergePatch(nodeResource, { name }, { metadata: { labels } });
const pods = async () => (await fleet.client.list(podResource, { namespace: "default" })).items;
const serving = async () => (await pods()).filter((pod) => isPodReady(pod) && !isTerminating(pod));
const starts = () => Array.from(fleet.boards.values(), ({ started }) => started.length);
const allStarts = () => starts().reduce((sum, count) => sum + count);
const dataOn = (board: string, kind = "ConfigMap") =>
  fleet.boards.get(board)?.slice.get(`${kind} default/sensor`)?.["data"];
const events = async (reason: string) =>
  (await fleet.client.list(eventResource)).items
    .filter((event) => event.reason === reason)
    .map(({ message }) => message);

function board(name: string) {
  const found = fleet.boards.get(name);
  if (found === undefined) throw new Error(`no board ${name}`);
  return found;
}

async function open(boards: number): Promise<void> {
  fleet = await SmallFleet.start(boardNames(boards));
  await send("POST", `${home}/configmaps`, { metadata: { name: "sensor" }, data: { INTERVAL: "60", ROOM: "none" } });
}

interface Shape {
  readonly spec?: object;
  readonly pod?: object;
  readonly isAsking?: boolean;
}

async function run(plural: string, count: number, { spec, pod, isAsking = true }: Shape = {}): Promise<void> {
  const labels = { app: "sensor" };
  const template = {
    metadata: { labels },
    spec: { containers: [{ name: "main", image: "hello:1", envFrom }], ...pod },
  };
  const sized = plural === "daemonsets" ? {} : { replicas: count };
  const metadata = { name: "sensor", ...(isAsking && { annotations: asking }) };
  await send("POST", `${apps}/${plural}`, {
    metadata,
    spec: { selector: { matchLabels: labels }, template, ...sized, ...spec },
  });
  const isUp = (each: Pod) => !isAsking || recordedValuesDigest(each) !== undefined;
  await fleet.until("all pods run", async () => (await serving()).filter(isUp).length === count);
  await fleet.pass(200);
}

/** Waits for that many starts in all, and returns the least number of pods that served meanwhile. */
async function restarted(total: number, count: number): Promise<number> {
  let servingMin = count;
  await fleet.until(`${total} starts`, async () => {
    const now = (await serving()).length;
    servingMin = Math.min(servingMin, now);
    return allStarts() >= total && now === count && (await pods()).length === count;
  });
  await fleet.pass(3_000);
  expect(allStarts()).toBe(total);
  return servingMin;
}

describe("variants", () => {
  it("give 50 boards 50 values; changing one restarts one pod, and no other board is sent anything", async () => {
    await open(50);
    for (const name of boardNames(50))
      await addVariant(`sensor-${name}`, `kubernetes.io/hostname=${name}`, { ROOM: `room of ${name}` });
    await run("daemonsets", 50);
    for (const name of boardNames(50)) expect(dataOn(name)).toEqual({ INTERVAL: "60", ROOM: `room of ${name}` });
    const sentBefore = fleet.socket.sent.length;
    await setValues("sensor-b17", { ROOM: "attic" });
    await restarted(51, 50);
    expect(board("b17").started).toHaveLength(2);
    expect(dataOn("b17")).toEqual({ INTERVAL: "60", ROOM: "attic" });
    expect(new Set(fleet.socket.sent.slice(sentBefore).map((line) => line.split(" ")[0]))).toEqual(new Set(["b17"]));
  }, 30_000);

  it("follow labels, and no board is sent another's Secret, even if it claims that board's name or group", async () => {
    await open(3);
    await send("POST", `${home}/secrets`, { metadata: { name: "sensor" }, stringData: { token: "common" } });
    await addVariant("sensor-b1", "kubernetes.io/hostname=b1", { token: "only-b1" }, "secrets");
    await addVariant("sensor-hall", "room=hall", { token: "only-hall" }, "secrets");
    const volumes = [{ name: "direct", secret: { secretName: "sensor-b1", optional: true } }];
    await run("daemonsets", 3, { pod: { imagePullSecrets: [{ name: "sensor" }], volumes } });
    board("b3").reportNode({ "kubernetes.io/hostname": "b1", room: "hall" });
    await label("b2", { room: "hall" });
    await fleet.pass(3_000);
    const tokens = ["only-b1", "only-hall", "common"].map((token) => ({ token: btoa(token) }));
    expect(boardNames(3).map((name) => dataOn(name, "Secret"))).toEqual(tokens);
    const receivers = (text: string) =>
      new Set(fleet.socket.sent.filter((line) => line.includes(btoa(text))).map((line) => line.slice(0, 2)));
    expect([receivers("only-b1"), receivers("only-hall")]).toEqual([new Set(["b1"]), new Set(["b2"])]);
    expect(await events("VariantWithheld")).toContainEqual(expect.stringContaining("b2 does not get Secret sensor-b1"));
    const pulling = await readBoardSecret(
      fleet.client,
      "b2",
      { namespace: "default", name: "sensor" },
      new AbortController().signal,
    );
    expect(pulling?.data).toEqual(tokens[1]);

    await label("b2", { room: null });
    await fleet.pass(3_000);
    expect(dataOn("b2", "Secret")).toEqual(tokens[2]);
    // A pull secret restarts nothing.
    expect(starts()).toEqual([1, 1, 1]);
  });

  it("that tie leave what runs alone, with events, until one gives way", async () => {
    await open(2);
    await fleet.until("the Nodes exist", async () => (await fleet.client.list(nodeResource)).items.length === 2);
    await label("b1", { room: "hall" });
    await addVariant("sensor-hall", "room=hall", { INTERVAL: "10" });
    await addVariant("sensor-ground", "floor=0", { INTERVAL: "20" });
    await run("daemonsets", 2);
    await fleet.until("an event", async () => (await events("NoBoardMatches")).length > 0);
    await label("b1", { floor: "0" });
    await setValues("sensor", { ROOM: "any" });
    await restarted(3, 2);
    expect(starts()).toEqual([1, 2]);
    expect(dataOn("b1")).toMatchObject({ INTERVAL: "10" });
    const tie = expect.stringMatching(
      /variants sensor-hall and sensor-ground give INTERVAL different values on b1.*remove the key/,
    );
    expect(await events("VariantsTie")).toEqual([tie, tie]);
    expect(await events("ValuesUnusable")).toEqual([expect.stringContaining("conflict on b1")]);

    await send("DELETE", `${home}/configmaps/sensor-hall`);
    await restarted(4, 2);
    expect(dataOn("b1")).toMatchObject({ INTERVAL: "20" });

    await send("DELETE", `${home}/configmaps/sensor`);
    await restarted(4, 2);
    expect(await events("VariantOfNothing")).toEqual([expect.stringContaining("has no ConfigMap sensor")]);
  });
});

describe("restarts for new values", () => {
  it("do not begin because the annotation is added, and an idle fleet writes nothing", async () => {
    await open(2);
    await run("daemonsets", 2, { isAsking: false });
    const annotate = async (value: string | null) => {
      await send("PATCH", `${apps}/daemonsets/sensor`, {
        metadata: { annotations: { "bramble.io/restart-on-change": value } },
      });
      await restarted(2, 2);
    };
    for (const INTERVAL of ["1", "2"]) {
      await setValues("sensor", { INTERVAL });
      await annotate("true");
      await annotate(null);
    }
    await annotate("yes");
    expect(await events("InvalidAnnotation")).toHaveLength(1);
    await annotate("true");
    const revision = async () => (await fleet.client.list(podResource)).resourceVersion;
    const before = await revision();
    await fleet.changeLeader();
    await fleet.pass(10_000);
    expect(await revision()).toBe(before);
  });

  it("concern only the keys that a pod names", async () => {
    await open(1);
    const volumes = [
      { name: "v", projected: { sources: [{ configMap: { name: "sensor", items: [{ key: "ROOM", path: "r" }] } }] } },
    ];
    await run("daemonsets", 1, { pod: { containers: [{ name: "main", image: "hello:1" }], volumes } });
    await setValues("sensor", { INTERVAL: "1" });
    await restarted(1, 1);
    await setValues("sensor", { ROOM: null });
    await restarted(1, 1);
    expect(await events("ValuesUnusable")).toEqual([expect.stringContaining("has no key ROOM on b1")]);
    await setValues("sensor", { ROOM: "hall" });
    await restarted(2, 1);
  });

  it("stop while a restarted pod fails, under a new leader too, and take the correction", async () => {
    await open(6);
    await run("daemonsets", 6, { spec: { updateStrategy: { rollingUpdate: { maxUnavailable: 2 } } } });
    board("b2").healthy = false;
    await setValues("sensor", { INTERVAL: "bad" });
    await fleet.pass(3_000);
    await fleet.changeLeader();
    await fleet.pass(35_000);
    expect(starts()).toEqual([2, 2, 1, 1, 1, 1]);
    expect(await events("ValuesRestartWaits")).toEqual([
      expect.stringMatching(/restarted pod sensor-\S+ is not available/),
    ]);
    board("b2").healthy = true;
    await setValues("sensor", { INTERVAL: "60" });
    await restarted(10, 6);
    expect(starts()).toEqual([3, 3, 1, 1, 1, 1]);
  });

  it("pass over a board that is away, and reach it when it returns", async () => {
    await open(3);
    await run("daemonsets", 3);
    board("b1").cable.unplug();
    await fleet.until("b1 is lost", async () => (await serving()).length === 2);
    await setValues("sensor", { INTERVAL: "1" });
    await fleet.pass(3_000);
    expect(starts()).toEqual([1, 2, 2]);
    await fleet.changeLeader();
    board("b1").cable.plugInto(fleet.socket);
    await restarted(6, 3);
    expect(dataOn("b1")).toMatchObject({ INTERVAL: "1" });
  });

  it.each([
    ["statefulsets", 3, { serviceName: "sensor" }, 2],
    ["deployments", 4, {}, 3],
    // 25% of two pods is none.
    ["deployments", 2, {}, 2],
  ])(
    "of %s with %i pods keep within maxUnavailable, whenever the leader changes",
    async (plural, count, spec, servingMin) => {
      await open(2);
      await run(plural, count, { spec: { ...spec, minReadySeconds: 1 } });
      await fleet.pass(2_000);
      await setValues("sensor", { INTERVAL: "1" });
      expect(await restarted(2 * count, count)).toBeGreaterThanOrEqual(servingMin);
      await setValues("sensor", { INTERVAL: "2" });
      for (let turn = 0; turn < 30; turn += 1) {
        await fleet.changeLeader();
        await fleet.pass(20 * (1 + (turn % 7)));
        expect((await serving()).length).toBeGreaterThanOrEqual(servingMin);
      }
      expect(await restarted(3 * count, count)).toBeGreaterThanOrEqual(servingMin);
    },
  );

  it("keep the only pod of a Deployment while its replacement fails", async () => {
    await open(1);
    await run("deployments", 1);
    const [first] = await pods();
    board("b1").healthy = false;
    await setValues("sensor", { INTERVAL: "bad" });
    await fleet.pass(5_000);
    expect(allStarts()).toBe(2);
    expect((await serving()).map(({ metadata }) => metadata.uid)).toEqual([first?.metadata.uid]);
    board("b1").healthy = true;
    await setValues("sensor", { INTERVAL: "5" });
    expect(await restarted(3, 1)).toBe(1);
  });

  it("of a Deployment with Recreate start the new pod only after the old one has ended", async () => {
    await open(1);
    await run("deployments", 1, { spec: { strategy: { type: "Recreate" } } });
    await setValues("sensor", { INTERVAL: "1" });
    await fleet.pass(3_000);
    const [old, other] = await pods();
    expect([old?.spec.activeDeadlineSeconds, other]).toEqual([1, undefined]);
    board("b1").endPod(old?.metadata.name ?? "", 143);
    await restarted(2, 1);
  });
});

describe("the first value of a workload without stages", () => {
  const bramble = (line: string) =>
    brambleCommand(line, { actions: { connect: async () => connectionTo(fleet.test.api.asTransport(administrator)) } });
  const env = [{ name: "PLAIN", value: "1" }];
  const start = async (plural = "daemonsets") => {
    await open(3);
    await run(plural, 3, { isAsking: false, pod: { containers: [{ name: "main", image: "hello:1", env, envFrom }] } });
  };
  const readVariables = async (board: string) =>
    (await serving()).find(({ spec }) => spec.nodeName === board)?.spec.containers[0]?.env;

  it.each(["daemonsets", "deployments"])(
    "restarts only its board's pod of %s if a ConfigMap has the variable",
    async (plural) => {
      await start(plural);
      expect((await bramble("values set app/sensor ROOM=attic --board b2")).out).toContain(
        "whose values change restart",
      );
      await fleet.changeLeader();
      await restarted(4, 3);
      expect([board("b1").started.length, board("b3").started.length]).toEqual([1, 1]);
    },
  );

  it("restarts only its board's pod if the variable is plain, and so does the next board's", async () => {
    await start();
    await bramble("values set app/sensor PLAIN=2 --board b2");
    await restarted(4, 3);
    expect(await readVariables("b2")).toMatchObject([
      ...env,
      { name: "PLAIN", valueFrom: { configMapKeyRef: { name: "sensor-variables" } } },
    ]);
    await bramble("values set app/sensor PLAIN=3 --board b3");
    await restarted(5, 3);
    await bramble("values unset app/sensor PLAIN --board b2");
    await restarted(6, 3);
    expect(starts()).toEqual([1, 3, 2]);
  });

  it("goes to a pinned board beside its pod", async () => {
    await start();
    await bramble("rollout pin daemonset/sensor --board b2");
    await bramble("values set app/sensor PLAIN=2 --board b2");
    await restarted(3, 3);
    expect(JSON.stringify(board("b2").slice.get("Secret default/daemonsets:sensor"))).toContain(
      "sensor-variables PLAIN",
    );
  });

  it("reaches the pods of a CronJob", async () => {
    await open(1);
    await fleet.pass(1_000);
    const template = { spec: { restartPolicy: "Never", containers: [{ name: "main", image: "hello:1", env }] } };
    const spec = { schedule: "* * * * *", jobTemplate: { spec: { template } } };
    await send("POST", "/apis/batch/v1/namespaces/default/cronjobs", { metadata: { name: "report" }, spec });
    expect(await bramble("values set app/report PLAIN=2 --board b1")).toMatchObject({ code: 0, err: "" });
    await fleet.until("it runs", async () => (await pods()).length > 0);
    expect((await pods())[0]?.spec.containers[0]?.env).toMatchObject([...env, { name: "PLAIN", valueFrom: {} }]);
  });
});
