/**
 * What a tool hears of a fleet with a granted token, and when a board's power is cut.
 *
 * @module-tag long
 */
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { chartsPath, chartsSchema } from "#capabilities/history/contract/charts.ts";
import { nodeMeshSchema, nodeMetricsSchema, nodeStatusSchema } from "#protocol/telemetry/node-telemetry.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram, runOn } from "./lab-board.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { addLabSource, sourceIntervalSeconds } from "./lab-source.ts";
import { MosquittoSub, publish, refusalOf, type SubscriberOptions } from "./mosquitto-sub.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-telemetry";
const root = `bramble/${name}/telemetry/v1`;
let lab: Lab;
let options: SubscriberOptions;
let sub: MosquittoSub;

beforeAll(async () => {
  await removeLab(name);
  const runOptions = { b1: ["--home-assistant"] };
  lab = await upLab({ name, boards: 3, voters: 1, bramble: true, runOptions, say: () => {} });
  const voter = boardNamed(lab.record, "b1");
  const dataDir = boardPaths(name, "b1").bramble;
  const bramble = (...words: string[]) => runOn(lab.record, voter)([brambleProgram, ...words, "--data-dir", dataDir]);
  const [token = ""] = (await bramble("telemetry", "grant", "display")).split("\n");
  const caFile = join(dataDir, "pki", "ca.crt");
  options = { host: voter.address, caFile, user: "display", token, filter: `${root}/#` };
  sub = new MosquittoSub(options);
});
afterAll(async () => {
  await sub?.close();
  await removeLab(name);
});

describe("a granted token", () => {
  it("hears status, metrics and the mesh of every board", async () => {
    const said = (topic: string) => JSON.parse(sub.latest(`${root}/${topic}`)?.payload ?? "{}");
    await waitUntil("every board was heard of", 40_000, async () =>
      ["b1", "b2", "b3"].every((node) =>
        ["availability", "status", "metrics", "mesh"].every((what) => sub.latest(`${root}/nodes/${node}/${what}`)),
      ),
    );
    const peers = async () => said("nodes/b2/mesh").peers.length === 2;
    await waitUntil("b2 knows its peers", 45_000, peers);
    expect(sub.latest(`${root}/nodes/b2/availability`)?.payload).toBe("online");
    expect(nodeStatusSchema.parse(said("nodes/b2/status"))).toMatchObject({ ready: true, voter: false });
    const { memory, disk, link } = nodeMetricsSchema.parse(said("nodes/b2/metrics"));
    expect(Math.min(memory.usedBytes, disk.usedBytes, link.sentBytes)).toBeGreaterThan(0);
    expect(nodeMeshSchema.parse(said("nodes/b2/mesh")).peers.map(({ node }) => node)).toEqual(["b1", "b3"]);
    expect(said("fleet")).toMatchObject({ leader: "b1", nodes: { total: 3, ready: 3, offline: 0 } });
  });

  it("shows Home Assistant the fleet and each board as devices", async () => {
    const discovered = new MosquittoSub({ ...options, filter: "homeassistant/#" });
    await waitUntil("three devices", 30_000, async () => discovered.heard.length >= 3);
    await discovered.close();
    const names = discovered.heard.map(({ payload }) => JSON.parse(payload).device.name);
    expect(new Set(names)).toEqual(new Set([`Fleet ${name}`, "b1", "b2", "b3"]));
  });

  it("cannot publish, and cannot hear anything else", async () => {
    expect(await publish({ ...options, filter: `${root}/fleet` }, "lies")).toMatch(/code \d/);
    expect(await refusalOf({ ...options, filter: "#" })).toContain("denied");
    expect(await refusalOf({ ...options, filter: `bramble/${name}/v1/raft/#` })).toContain("denied");
    expect(await refusalOf({ ...options, token: `${options.token}x` })).toMatch(/bad user name or password/i);
    expect(sub.heard.filter(({ payload }) => payload === "lies")).toEqual([]);
  });
});

it("a board that is no voter shows its figures to Prometheus through the node proxy", async () => {
  const text = await lab.kubectl(["get", "--raw", "/api/v1/nodes/b2/proxy/metrics"]);
  expect(text).toMatch(/^bramble_agent_home_connected 1$/m);
  expect(Number(/^bramble_board_memory_used_bytes (\d+)$/m.exec(text)?.[1])).toBeGreaterThan(0);
  const voters = await lab.kubectl(["get", "--raw", "/metrics"]);
  expect(voters).toMatch(/^bramble_boards_connected 3$/m);
  expect(voters).toMatch(/^bramble_telemetry_readers 1$/m);
  expect(voters).toMatch(/^bramble_api_requests_total\{verb="GET",code="200"\} [1-9]/m);
  expect(voters).toMatch(/^bramble_reconciles_total\{controller="daemon-set",outcome="done"\}/m);
});

it("charts show a board and an application to those who may see them", async () => {
  const read = async (query: string, ...options: string[]) =>
    chartsSchema.parse(
      JSON.parse(await lab.kubectl(["get", "--raw", `${chartsPath}?range=hour&${query}`, ...options])),
    );
  const ofApplication = (namespace: string) => `namespace=${namespace}&type=deployments&name=charted`;
  await lab.kubectl(["create", "deployment", "charted", "--image=bramble/hello:1"]);
  await lab.kubectl(["create", "rolebinding", "ada", "--clusterrole=view", "--user=ada"]);
  const readMeasures = async () => Object.keys((await read(ofApplication("default"), "--as=ada")).lines);
  await expect.poll(readMeasures, { timeout: 120_000 }).toEqual(["cpuCores", "memoryMebibytes"]);
  await expect(read(ofApplication("kube-system"), "--as=ada")).rejects.toThrow("cannot list");
  await expect(read("board=b2", "--as=ada")).rejects.toThrow("cannot list");
  expect(Object.keys((await read("board=b2")).lines)).toEqual(
    expect.arrayContaining(["memoryPercent", "load", "diskPercent"]),
  );
  await lab.kubectl(["delete", "deployment", "charted", "--wait=false"]);
});

it("a crashing pod and a missing image ask for attention, until they are deleted", async () => {
  const create = (name: string, containers: object[]) => {
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { nodeName: "b2", containers } };
    return lab.kubectl(["create", "-f", "-"], JSON.stringify(pod));
  };
  // The restarts of a pod's containers add up, so three of them reach the threshold sooner than one.
  const crashing = { image: "bramble/hello:1", command: ["/bin/busybox", "false"] };
  await create(
    "crashing",
    ["a", "b", "c"].map((name) => ({ ...crashing, name })),
  );
  await create("missing", [{ name: "a", image: "127.0.0.1:1/missing:1" }]);
  const titles = () =>
    ["crashing", "missing"].map(
      (pod) => JSON.parse(sub.latest(`${root}/attention/pod.default.${pod}`)?.payload || "{}").title,
    );
  await expect
    .poll(titles, { timeout: 60_000 })
    .toEqual(["default/crashing keeps crashing", "The image of default/missing cannot be downloaded"]);
  await lab.kubectl(["delete", "pods", "crashing", "missing", "--wait=false"]);
  await expect.poll(titles).toEqual([undefined, undefined]);
});

it("a push to git is applied within the source's interval and 10 s, and a mistake in it asks for attention", async () => {
  const pod = (name: string) => {
    const containers = [{ name: "a", image: "bramble/hello:1" }];
    const spec = { nodeName: "b2", terminationGracePeriodSeconds: 0, containers };
    return JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name, labels: { from: "git" } }, spec });
  };
  await using source = await addLabSource(lab, { "pod.json": pod("first") });
  source.push({ "pod.json": pod("second") });
  const pushedMs = performance.now();
  const pods = () =>
    lab.kubectl(["get", "pods", "-l", "from=git", "-o", "jsonpath={.items[*]['metadata.name', 'status.phase']}"]);
  await expect.poll(pods, { timeout: (sourceIntervalSeconds + 10) * 1_000, interval: 300 }).toContain("second");
  await expect.poll(pods, { timeout: 60_000 }).toBe("second Running");
  console.log(`git: a push ran after ${((performance.now() - pushedMs) / 1000).toFixed(1)} s`);
  source.push({ "pod.json": null, "web.yaml": "kind: Pod\n\tspec: {}\n" });
  const advice = () => JSON.parse(sub.latest(`${root}/attention/source.default.git`)?.payload || "{}").advice ?? "";
  await expect.poll(advice).toContain("web.yaml:");
  expect(await pods()).toBe("second Running");
});

describe("a board without power", () => {
  const availability = `${root}/nodes/b3/availability`;

  it("is offline by its last will within one and a half keep-alives, and online when it is back", async () => {
    await lab.kill("b3");
    const killedMs = performance.now();
    await waitUntil("b3 is offline", 20_000, async () => sub.latest(availability)?.payload === "offline");
    // 1.5 × 4 s after its last packet, and a margin for a machine that does much else.
    expect((sub.latest(availability)?.atMs ?? 0) - killedMs).toBeLessThan(12_000);
    const state = () => JSON.parse(sub.latest(`${root}/nodes/b3/status`)?.payload ?? "{}").state;
    await waitUntil("its status says so, too", 30_000, async () => state() === "offline");
    await lab.start("b3");
    await waitUntil("b3 is online", 60_000, async () => sub.latest(availability)?.payload === "online");
  });
});
