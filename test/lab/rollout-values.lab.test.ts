/**
 * Bad values of a DaemonSet and of a Compose service on five boards, of which b4 is the first stage.
 *
 * @module-tag long
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { podsOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-values";
const boards = ["b1", "b2", "b3", "b4", "b5"];
const others = boards.filter((board) => board !== "b4");
const patiently = { timeout: 180_000, interval: 2_000 };
const project = mkdtempSync(join(tmpdir(), "bramble-values-"));
let lab: Lab;

const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const setMode = (mode: string) => kubectl(`patch configmap sensor -p {"data":{"MODE":"${mode}"}}`);
const readPhases = () => kubectl("get rolloutstates -o jsonpath={.items[*].status.phase}").catch(() => "no answer");
const listPods = async () =>
  (await kubectl("get pods --field-selector spec.nodeName!=b4 -o jsonpath={.items[*].metadata.uid}")).split(" ");

/** Prints its value from a variable, a file and a `subPath`. The pod's network is that of its lab board. */
const sensorScript = `echo sensor $MODE $(cat /all/MODE /one); test $MODE = bad && exit 3
trap 'ip link set eth0 up; exit' TERM; test $MODE = cut && sleep 1 && ip link set eth0 down; sleep 86400 & wait`;

const composeFile = `services:
  till:
    image: bramble/hello:1
    command: [sh, -c, 'echo till $$(cat /mode.txt); grep -q good /mode.txt || exit 3; trap exit TERM; sleep 86400 & wait']
    volumes: ["./mode.txt:/mode.txt:ro"]
    deploy: {mode: global, update_config: {failure_action: rollback}, labels: {bramble.io/rollout-policy: careful}}
`;

function applyProject(mode: string): Promise<string> {
  writeFileSync(join(project, "compose.yaml"), composeFile);
  writeFileSync(join(project, "mode.txt"), mode);
  return runCommand([brambleProgram, "apply", "-n", "default", "-f", project, "--kubeconfig", lab.kubeconfig]);
}

async function listContainers(board: string, ...options: string[]): Promise<readonly string[]> {
  return (await lab.docker(board, "ps", "-q", "--filter", "label=bramble.io/role=app", ...options)).match(/\S+/g) ?? [];
}

/** Returns what the board's containers have printed. Asks its engine, which needs no link. */
async function readOutput(board: string, ...options: string[]): Promise<readonly string[]> {
  const ids = await listContainers(board, ...options);
  const logs = await Promise.all(ids.map((id) => lab.docker(board, "logs", id).catch(() => "")));
  return [...new Set(logs.flatMap((log) => log.match(/^(sensor|till) .*/gm) ?? []))].sort();
}

const goodOutput = ["sensor good goodgood", "till good"];

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 5, voters: 1, bramble: true, say: () => {} });
  const nodeSelector = { matchLabels: { "kubernetes.io/hostname": "b4" } };
  const spec = { deadlineSeconds: 120, stages: [{ name: "first", nodeSelector, waitSeconds: 30 }, { name: "rest" }] };
  await kubectl("apply -f -", {
    apiVersion: "bramble.io/v1",
    kind: "RolloutPolicy",
    metadata: { name: "careful" },
    spec: { ...spec, deadlineSeconds: 10 },
  });
  await kubectl("create configmap sensor --from-literal=MODE=good");
  const labels = { app: "sensor" };
  const container = {
    name: "main",
    image: "bramble/hello:1",
    command: ["sh", "-c", sensorScript],
    securityContext: { capabilities: { add: ["NET_ADMIN"] } },
    envFrom: [{ configMapRef: { name: "sensor" } }],
    volumeMounts: [
      { name: "values", mountPath: "/all" },
      { name: "values", mountPath: "/one", subPath: "MODE" },
    ],
  };
  const pod = {
    hostNetwork: true,
    containers: [container],
    volumes: [{ name: "values", configMap: { name: "sensor" } }],
  };
  await kubectl("apply -f -", {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: "sensor", annotations: { "bramble.io/restart-on-change": "true" } },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
  });
  await applyProject("good");
  await podsOn(lab, "sensor", boards);
  // The values of these pods begin to be kept while they run, as after an upgrade.
  const running = await listContainers("b4", "--filter", "name=sensor");
  await kubectl("annotate daemonset sensor bramble.io/rollout-policy=careful");
  await waitUntil("both are good", patiently.timeout, async () => (await readPhases()) === "Complete Complete", 2_000);
  expect(running).toHaveLength(1);
  expect(await listContainers("b4")).toEqual(expect.arrayContaining([...running]));
  await kubectl(`patch rolloutpolicy careful --type merge -p ${JSON.stringify({ spec })}`);
}, 400_000);

afterAll(async () => {
  await removeLab(name);
  rmSync(project, { recursive: true });
});

it("a value that cuts its board's link is undone by that board alone", async () => {
  const before = await listPods();
  await setMode("cut");
  await expect.poll(() => readOutput("b4"), patiently).toContain("sensor cut cutcut");
  await expect.poll(() => readOutput("b4"), patiently).toEqual(goodOutput);
  // The value gets a second try, in which the board waits longer for its link.
  await expect.poll(readPhases, { ...patiently, timeout: 300_000 }).toBe("Undone Complete");
  expect(await kubectl("get rolloutstate daemonset.sensor")).toContain("the board lost its link after the pod began");
  expect(await listPods()).toEqual(before);
});

it("a value and a mounted file that crash reach only the first stage, although all boards lose power", async () => {
  const before = await listPods();
  await applyProject("bad");
  await setMode("bad");
  await expect
    .poll(() => readOutput("b4", "--all"), { ...patiently, interval: 500 })
    .toEqual(expect.arrayContaining(["sensor bad badbad", "till bad"]));
  await Promise.all(boards.map((board) => lab.kill(board)));
  const startMs = performance.now();
  await Promise.all(boards.map((board) => lab.start(board)));
  await expect.poll(() => readOutput("b4"), patiently).toEqual(goodOutput);
  console.log(`the old values run again ${((performance.now() - startMs) / 1_000).toFixed(0)} s after the power cut`);
  await expect.poll(readPhases, patiently).toBe("Undone Undone");
  for (const board of others) {
    await expect.poll(() => readOutput(board), patiently).toEqual(goodOutput);
    expect(await readOutput(board, "--all")).toEqual(goodOutput);
  }
  expect(await listPods()).toEqual(before);
  expect(await kubectl("get configmap sensor -o jsonpath={.data.MODE}")).toBe("bad");
  expect(await kubectl("describe daemonset sensor")).toContain("the pods run earlier values (configmap/sensor: MODE)");
});
