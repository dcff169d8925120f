/**
 * Bad versions of a DaemonSet on five boards, of which b4 is the first stage.
 *
 * @module-tag long
 */
import { afterAll, beforeAll, expect, it } from "vitest";
import { zonedTime } from "#api/rules/cron-job/time-zone.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { podsOf, podsOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-rollouts";
const boards = ["b1", "b2", "b3", "b4", "b5"];
const patiently = { timeout: 90_000, interval: 1_000 };
let lab: Lab;

const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const bramble = (line: string) => runCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const perPod = (field: string) =>
  lab.kubectl(["get", "pods", "-l", "app=sensor", "-o", `jsonpath={.items[*].${field}}`]);
const podsOfOthers = async () => (await podsOf(lab, "sensor")).filter(({ board }) => board !== "b4");

function applyPolicy(more: object): Promise<string> {
  const spec = { deadlineSeconds: 20, ...more };
  return kubectl("apply -f -", {
    apiVersion: "bramble.io/v1",
    kind: "RolloutPolicy",
    metadata: { name: "careful" },
    spec,
  });
}

/** The network of the pods is that of their lab board. */
function applyVersion(script: string): Promise<string> {
  const labels = { app: "sensor" };
  const securityContext = { capabilities: { add: ["NET_ADMIN"] } };
  const container = { name: "main", image: "bramble/hello:1", command: ["sh", "-c", script], securityContext };
  const template = { metadata: { labels }, spec: { hostNetwork: true, containers: [container] } };
  const metadata = { name: "sensor", annotations: { "bramble.io/rollout-policy": "careful" } };
  const spec = { selector: { matchLabels: labels }, template };
  return kubectl("apply -f -", { apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec });
}

const works = (version: string) => `echo ${version}; trap exit TERM; sleep 86400 & wait`;
const cutsLink = (version: string) =>
  `echo ${version} takes eth0; trap 'ip link set eth0 up; exit' TERM; sleep 1; ip link set eth0 down; sleep 86400 & wait`;

/** Asked of b4's engine, which needs no link. */
async function runsOnFirstStage(version: string, timeoutMs: number): Promise<void> {
  const running = () =>
    lab.docker("b4", "ps", "--no-trunc", "--filter", "label=bramble.io/role=app", "--format", "{{.Command}}");
  await waitUntil(
    `b4 runs only ${version}`,
    timeoutMs,
    async () => new RegExp(`^.*echo ${version}.*\\n?$`).test(await running()),
    250,
  );
}

async function isSettled(): Promise<void> {
  const trials = () => perPod("metadata.annotations.bramble\\.io/trial");
  await waitUntil("all pods are good", patiently.timeout, async () => (await trials()) === "{} {} {} {} {}", 1_000);
  await podsOn(lab, "sensor", boards);
}

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 5, voters: 1, bramble: true, say: () => {} });
  const nodeSelector = { matchLabels: { "kubernetes.io/hostname": "b4" } };
  await applyPolicy({ stages: [{ name: "first", nodeSelector, waitSeconds: 30 }, { name: "rest" }] });
  await applyVersion(works("good"));
  await isSettled();
}, 300_000);
afterAll(() => removeLab(name));

it("a crashing version reaches only the first stage, whose board runs the old one again within 90 s", async () => {
  const others = await podsOfOthers();
  const before = await perPod("metadata.uid");
  const startMs = performance.now();
  await applyVersion("echo no sensor at /dev/i2c-9; exit 3");
  await expect.poll(() => perPod("metadata.uid"), patiently).not.toBe(before);
  await runsOnFirstStage("good", 90_000);
  console.log(`the old version runs again after ${((performance.now() - startMs) / 1_000).toFixed(0)} s`);
  expect(performance.now() - startMs).toBeLessThan(90_000);
  await isSettled();
  expect(await podsOfOthers()).toEqual(others);
  const told = /failed on b4: the container main crashed 3 times, last with exit code 3.*no sensor at \/dev\/i2c-9/s;
  const event = await kubectl("get events --field-selector reason=VersionFailed -o jsonpath={.items[*].message}");
  expect(event).toContain("failed on b4: the container main crashed 3 times, last with exit code 3");
  expect(event).not.toContain("no sensor");
  expect(await bramble("rollout history daemonset/sensor")).toMatch(told);
}, 300_000);

it.each([
  { version: "thief", losesPower: false },
  { version: "robber", losesPower: true },
])(
  "a version that cuts its board's link is undone by that board alone (power cut: $losesPower)",
  async ({ version, losesPower }) => {
    const others = await podsOfOthers();
    await applyVersion(cutsLink(version));
    await runsOnFirstStage(version, 60_000);
    await expect.poll(() => kubectl("get node b4"), patiently).toContain("NotReady");
    if (losesPower) {
      await lab.kill("b4");
      await lab.start("b4");
      await runsOnFirstStage(version, 60_000);
    }
    const startMs = performance.now();
    await runsOnFirstStage("good", 180_000);
    console.log(`the board went back ${((performance.now() - startMs) / 1_000).toFixed(0)} s later`);
    // The version gets a second try, in which the board waits longer for its link.
    await expect
      .poll(() => bramble("rollout history daemonset/sensor"), { ...patiently, timeout: 300_000 })
      .toMatch(new RegExp(`failed on b4: the board lost its link after the pod began.*${version} takes eth0`, "s"));
    await isSettled();
    expect(await podsOfOthers()).toEqual(others);
    expect(await lab.docker("b4", "ps", "--all", "--format", "{{.Names}}")).not.toContain("standin");
  },
  600_000,
);

it("boards switch when the hours open in their own time zone", async () => {
  const zone = await lab.kubectl([
    "get",
    "node",
    "b4",
    "-o",
    "jsonpath={.metadata.annotations.bramble\\.io/time-zone}",
  ]);
  const opensMs = Math.ceil((Date.now() + 20_000) / 60_000) * 60_000;
  const offsetMs = zonedTime(opensMs, zone).offsetNanoseconds / 1e6;
  expect(offsetMs).not.toBe(0);
  const local = (atMs: number) => new Date(atMs + offsetMs).toISOString().slice(11, 16);
  await applyPolicy({ hours: { switch: [`${local(opensMs)}-${local(opensMs + 600_000)}`] } });
  await applyVersion(works("better"));
  await expect
    .poll(() => perPod('status.conditions[?(@.type=="bramble.io/NextVersionReady")].reason'), patiently)
    .toContain("OutsideSwitchHours");
  const status = () => kubectl("rollout status daemonset/sensor --watch=false");
  await expect.poll(status, { ...patiently, timeout: 200_000 }).toContain("successfully rolled out");
  const created = (await perPod("metadata.creationTimestamp")).split(" ").map((time) => Date.parse(time));
  expect(Math.min(...created)).toBeGreaterThanOrEqual(opensMs);
  await runsOnFirstStage("better", 10_000);
}, 300_000);
