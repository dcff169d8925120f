/** A board's own values, with a real agent and a simulated engine. The test acts as voter. */

import { afterEach, beforeEach, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { addedVariables } from "#api/rules/added-variables.ts";
import { contentVersion } from "#lib/content-version.ts";
import {
  announcement,
  type RolloutBench,
  rolloutBench,
  type SensorOptions,
  sensorPod,
} from "#test/support/capabilities/rollouts/board/rollout-bench.ts";
import { lifecycleKey } from "../../contract/annotations.ts";
import { countCrashes } from "../../contract/projects/copy-status.ts";
import { findCrashedContainer } from "../../contract/trial.ts";
import { hiddenValues, readOwnValuesReport } from "../../contract/values/own-values.ts";
import { podStampAnnotation } from "../../contract/values/stamped-copies.ts";
import { steadyMs } from "./value-runs.ts";

type Texts = Readonly<Record<string, string>>;

let bench: RolloutBench;
beforeEach(async () => {
  bench = await rolloutBench();
});
afterEach(() => bench.board.remove());

const id = "0".repeat(20);
const copy = `settings.kept-${id}`;
const reads = { envFrom: [{ configMapRef: { name: copy } }] };

function putPod(tag: string, options: SensorOptions = {}, annotations: Texts = {}, spec: object = {}): void {
  const pod = sensorPod(tag, { ...options, container: { ...reads, ...options.container } });
  Object.assign(pod.metadata, {
    annotations: {
      ...Object(pod.metadata).annotations,
      [podStampAnnotation]: `configmap/settings=${id}`,
      ...annotations,
    },
  });
  bench.board.voter.put({ ...pod, spec: { ...pod.spec, ...spec } });
}

/** The stamped copy has LIMIT=3 for all boards, below the own values `stamped`. */
function putCopy(stamped: Texts = {}): void {
  const hidden = Object.keys(stamped).map((key) => [key, key === "LIMIT" ? { value: "3", field: "data" } : null]);
  const metadata = { name: copy, namespace: "default", annotations: hiddenValues.entry(Object.fromEntries(hidden)) };
  bench.board.voter.put({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { LIMIT: "3", ...stamped } });
}

function send(wanted: Texts, stamped: Texts = {}, object = "configmap/settings", more = {}): void {
  const toOwn = (texts: Texts) =>
    Object.fromEntries(Object.entries(texts).map(([key, value]) => [`${object} ${key}`, { value, field: "data" }]));
  const ownValues = { objects: { [object]: JSON.stringify(wanted) }, wanted: toOwn(wanted), stamped: toOwn(stamped) };
  bench.board.voter.put({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "daemonsets:sensor", namespace: "default" },
    ownValues: { ...ownValues, ...more },
  });
}

const variablesOf = ({ id }: { readonly id: string }) =>
  bench.engine
    .specOf(id)
    .env.filter((text) => /^(LIMIT|ROOM)=/.test(text))
    .sort()
    .join(" ");
const variables = () => bench.apps().map(variablesOf).join(", ");
const runs = (text: string) => bench.until(`it runs ${text}`, () => variables() === text, 600_000);
const report = (tag = "1") => readOwnValuesReport(bench.reported(tag));
const behind = (tag = "1") => Object.values(report(tag)?.behind ?? {});
const appIds = () => bench.apps().map(({ id }) => id);
const isBlamed = () => JSON.stringify(bench.board.voter.nodes.at(-1)).includes("ValueTakenBack");

async function start(options: SensorOptions = {}, annotations: Texts = {}, spec: object = {}): Promise<void> {
  putCopy();
  send({});
  putPod("1", options, annotations, spec);
  await bench.until("it is Ready", () => bench.conditionsOf("sensor-1")["Ready"] === "True");
}

async function replacePod(tag: string, options: SensorOptions): Promise<void> {
  const metadata = { deletionTimestamp: "2023-11-14T22:13:20Z", deletionGracePeriodSeconds: 1 };
  putPod("1", { trial: {}, next: announcement(tag), metadata });
  await bench.until("the old pod is gone", () => bench.board.voter.isGone("uid-sensor-1"));
  bench.board.voter.remove("Pod default/sensor-1");
  putPod(tag, options);
}

it("restarts only the container that reads a value, within its pod, and writes nothing afterwards", async () => {
  await start(
    {},
    {},
    {
      containers: [
        { name: "main", image: "sensor:1", ...reads },
        { name: "other", image: "sensor:1" },
      ],
    },
  );
  expect([bench.board.store.keptWrites, report()]).toEqual([0, undefined]);
  const other = bench.apps().find(({ labels }) => labels[label.container] === "other")?.id;
  send({ LIMIT: "1" });
  await bench.until("it has the value", () => variables().includes("LIMIT=1"));
  await bench.pass(steadyMs + 10_000);
  expect(appIds()).toContain(other);
  expect([report(), countCrashes(bench.reported("1"))]).toMatchObject([{ behind: {}, isOnTrial: false }, 0]);
  const before = [bench.board.store.keptWrites, bench.board.voter.items.length, appIds()];
  await bench.pass(120_000);
  expect([bench.board.store.keptWrites, bench.board.voter.items.length, appIds()]).toEqual(before);
});

it.each([
  ["a plain pod", {}],
  [
    "a Compose service that is not restarted",
    { [lifecycleKey]: JSON.stringify({ containers: { main: { restart: "on-failure", retries: 0 } } }) },
  ],
])("takes back only the value with which %s fails, and counts no crash against the version", async (_, annotations) => {
  await start({ trial: { deadlineSeconds: 300 } }, annotations);
  send({ ROOM: "shed" });
  await bench.until(
    "it works",
    () =>
      report()?.isOnTrial === true &&
      bench.restarts("sensor-1") === 1 &&
      bench.conditionsOf("sensor-1")["Ready"] === "True",
  );
  send({ ROOM: "shed", LIMIT: "bad" });
  await bench.until("the owner is told", () => {
    expect(bench.conditionsOf("sensor-1")["Ready"] === "True" || !findCrashedContainer(bench.reported("1"))).toBe(true);
    return isBlamed();
  });
  expect([variables(), countCrashes(bench.reported("1"))]).toEqual(["LIMIT=3 ROOM=shed", 0]);
  expect(behind()).toEqual(["was taken back, because the container main crashed with exit code 9"]);
  // Neither a power cut nor another value brings it back.
  bench.losePower();
  send({ ROOM: "barn", LIMIT: "bad" });
  await runs("LIMIT=3 ROOM=barn");
  send({ ROOM: "barn", LIMIT: "2" });
  await runs("LIMIT=2 ROOM=barn");
  await bench.until("the problem has ended", () => !isBlamed());
});

it("does not blame a value for the code that comes right after it, and keeps it when the board goes back alone", async () => {
  await start({ trial: {} });
  await bench.until("it is saved", () => bench.board.store.keptWrites > 0);
  send({ LIMIT: "1" });
  await runs("LIMIT=1");
  await replacePod("crashes", { trial: { deadlineSeconds: 300 } });
  await bench.until(
    "the version has failed",
    () => report("crashes")?.isOnTrial === false && findCrashedContainer(bench.reported("crashes")) !== undefined,
  );
  expect([behind("crashes"), isBlamed()]).toEqual([[], false]);
  send({ LIMIT: "2" });
  await bench.pass(4_000);
  Object.assign(bench.world, { hasLink: () => false });
  await bench.runs("1");
  await bench.pass(2 * steadyMs);
  expect([bench.images(), variables()]).toEqual([["sensor:1"], "LIMIT=2"]);
});

it.each(["before", "after"])(
  "does not return to a value that is known as stolen %s the next one fails",
  async (when) => {
    await start();
    send({ LIMIT: "1" });
    await runs("LIMIT=1");
    await bench.pass(steadyMs + 10_000);
    if (when === "after") {
      send({ LIMIT: "bad" });
      await bench.until("it is taken back", isBlamed);
    }
    send({ LIMIT: "bad" }, {}, undefined, {
      stolen: [{ id: "configmap/settings LIMIT", digest: contentVersion("1") }],
    });
    await bench.pass(3 * steadyMs);
    expect([variables(), isBlamed(), behind()]).toEqual(["", false, []]);
  },
);

it("takes back a value that cuts its link", async () => {
  await start({ container: { securityContext: { capabilities: { add: ["NET_ADMIN"] } } } });
  Object.assign(bench.world, { hasLink: () => variables() !== "LIMIT=cut" });
  send({ LIMIT: "cut" });
  await runs("LIMIT=cut");
  await bench.until("the owner is told", isBlamed);
  expect([variables(), behind()]).toEqual(["LIMIT=3", ["was taken back, because the board lost its link"]]);
});

it("keeps a value although an outage ends just when the board has gone back", async () => {
  await start({ container: { securityContext: { capabilities: { add: ["NET_ADMIN"] } } } });
  send({ LIMIT: "1" });
  await runs("LIMIT=1");
  Object.assign(bench.world, { hasLink: () => false });
  await runs("LIMIT=3");
  Object.assign(bench.world, { hasLink: () => true });
  await bench.pass(3 * steadyMs);
  expect([variables(), isBlamed()]).toEqual(["LIMIT=1", false]);
});

it('waits for "not now"', async () => {
  bench.commands.isWell = false;
  await start({}, { "bramble.io/may-stop-command": "idle" });
  const before = appIds();
  send({ LIMIT: "1" });
  await bench.pass(60_000);
  expect([appIds(), behind()]).toEqual([
    before,
    [expect.stringContaining('waits, because the container main says "not now"')],
  ]);
  bench.commands.isWell = true;
  await runs("LIMIT=1");
});

it("gives a container a variable that its template lacks or has as plain text, and removes it again", async () => {
  const container = { env: [{ name: "ROOM", value: "hall" }] };
  await start({ container });
  putPod(
    "1",
    { container },
    addedVariables.entry(
      ["LIMIT", "ROOM"].map((key) => ({ container: "main", kind: "ConfigMap" as const, name: "more", key })),
    ),
  );
  send({ LIMIT: "1", ROOM: "shed" }, {}, "configmap/more");
  await runs("LIMIT=1 ROOM=shed");
  send({}, {}, "configmap/more");
  await runs("LIMIT=3 ROOM=hall");
});

it("runs an init container again that reads the value", async () => {
  await start({}, {}, { initContainers: [{ name: "prepare", image: "sensor:1", command: ["true"], ...reads }] });
  send({ LIMIT: "1" });
  await runs("LIMIT=1");
  const inits = bench.engine.containers.filter(({ labels }) => labels[label.container] === "prepare");
  expect(inits.map(variablesOf)).toContain("LIMIT=1");
});

it("restarts nothing when it first gets own values beside running pods, and can unset one that a stamp contains", async () => {
  putCopy({ LIMIT: "5" });
  putPod("1");
  await runs("LIMIT=5");
  const before = appIds();
  send({ LIMIT: "5", ROOM: "pinned" }, { LIMIT: "5" });
  await bench.pass(20_000);
  expect([appIds(), behind()]).toEqual([before, ["waits for the service's next update on this board"]]);
  send({ ROOM: "pinned" }, { LIMIT: "5" });
  await runs("LIMIT=3");
  await replacePod("2", {});
  await runs("LIMIT=3 ROOM=pinned");
});
