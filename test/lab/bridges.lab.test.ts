/**
 * Readings travel from a pod on b2 through an MqttBridge to a Mosquitto on b1, the only voter. The link is cut, b2 loses
 * its power, the pods leave, and the bridge is deleted. NetworkPolicies isolate both namespaces.
 *
 * @module-tag long
 */

import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { runCommand, runLongCommand } from "#platform/host/run-command.ts";
import { openHomeServers } from "./home-servers.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { openBrowser } from "./lab-browser.ts";
import { ownBuild } from "./lab-builds.ts";
import { boardPaths } from "./lab-names.ts";
import { mosquittoImageName as image, writeMosquittoImage } from "./mosquitto-image.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-bridges";
const patiently = { timeout: 120_000, interval: 1_000 };
const home = mkdtempSync(join(tmpdir(), "bramble-bridges-"));
const samples = join(import.meta.dirname, "../../config/samples/sensor-fleet");
let lab: Lab;

const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const bramble = (line: string) => runLongCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const apply = (...items: object[]) => kubectl("apply -f -", { apiVersion: "v1", kind: "List", items });

/** Runs a script in a container through its board's engine, which works without a link too. */
async function runIn(board: string, container: string, script: string): Promise<string> {
  const id = await lab.docker(board, "ps", "-q", "--filter", `label=bramble.io/container=${container}`);
  return (await lab.docker(board, "exec", id.trim(), "sh", "-c", script)).trim();
}
const publish = (container: string, text: string, options = "-h readings") =>
  runIn("b2", container, `mosquitto_pub ${options} -q 1 -t sensors/soil -m ${text}`);
const publishWhenUp = (container: string, text: string, options?: string) =>
  expect.poll(() => publish(container, text, options), patiently).toBe("");

/** The readings at the destination, without the repetitions that "at least once" allows. */
async function readArrived(): Promise<string[]> {
  const lines = (await kubectl("logs -n hub mosquitto -c reader")).split("\n");
  return [...new Set(lines.flatMap((line) => /^farm\/b2\/sensors\/soil (.*)/.exec(line)?.[1] ?? []))];
}

function buildPod(namespace: string, podName: string, spec: object = {}) {
  const containers = [{ name: podName, image }];
  const metadata = { name: podName, namespace, labels: { app: podName } };
  return { apiVersion: "v1", kind: "Pod", metadata, spec: { nodeName: "b2", containers, ...spec } };
}

function buildPolicy(namespace: string, spec: object) {
  const metadata = { name: "isolate", namespace };
  return { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata, spec: { podSelector: {}, ...spec } };
}

const selectNamespace = (namespace: string) => ({
  namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } },
});
const admitFarm = buildPolicy("hub", { ingress: [{ from: [selectNamespace("farm")] }] });
const closeHub = buildPolicy("hub", { ingress: [] });
const sensor = buildPod("farm", "sensor");
const bridge = {
  apiVersion: "bramble.io/v1",
  kind: "MqttBridge",
  metadata: { name: "readings", namespace: "farm" },
  spec: {
    url: "mqtt://mosquitto.hub",
    send: [{ topic: "sensors/#", prefix: "farm/$(NODE)/" }],
    receive: [{ topic: "commands/#", prefix: "farm/$(NODE)/" }],
    stateTopic: "farm/$(NODE)/state",
  },
};

/** Closes the destination to the farm, and waits until b2 has learnt that, so that the next readings stay there. */
async function closeDestination(): Promise<void> {
  await apply(closeHub);
  await expect.poll(() => kubectl("get mqttbridge -n farm"), patiently).toContain("DestinationForbidden");
  const listConnections = () => lab.on("b2")(["ss", "-Htn", "state", "established", "dport", "=", ":1883"]);
  await expect.poll(listConnections, patiently).toBe("");
}

beforeAll(async () => {
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, say() {} });
  await writeMosquittoImage(join(home, "image.tar"));
  await lab.load(join(home, "image.tar"));
  for (const namespace of ["farm", "hub", "other"]) await kubectl(`create namespace ${namespace}`);
  const containers = [
    { name: "broker", image, command: ["mosquitto", "-c", "/mosquitto.conf"] },
    { name: "reader", image, command: ["sh", "-c", "until mosquitto_sub -v -q 1 -t '#'; do busybox sleep 0.1; done"] },
  ];
  await apply(admitFarm, buildPod("hub", "mosquitto", { nodeName: "b1", containers }));
  await kubectl("expose -n hub pod mosquitto --port 1883");
  await kubectl("wait -n hub --for=condition=Ready --timeout=120s pod/mosquitto");
}, 300_000);

afterAll(async () => {
  await removeLab(name);
  rmSync(home, { recursive: true, force: true });
}, 120_000);

it("serves the namespace's pods by its name, and no others", async () => {
  const isolateFarm = buildPolicy("farm", {
    policyTypes: ["Ingress", "Egress"],
    egress: [{ to: [selectNamespace("hub")] }],
  });
  await apply(bridge, isolateFarm, sensor, buildPod("other", "stranger"));
  await publishWhenUp("sensor", "first");
  await expect.poll(readArrived, patiently).toEqual(["first"]);
  await expect.poll(() => runIn("b2", "stranger", "echo up"), patiently).toBe("up");
  await expect(publish("stranger", "foreign", "-h readings.farm")).rejects.toThrow();
  const address = await kubectl("get service -n farm readings -o jsonpath={.spec.clusterIP}");
  await expect(lab.on("b2")(["mosquitto_pub", "-h", address, "-t", "sensors/soil", "-m", "board"])).rejects.toThrow();
  await expect.poll(() => kubectl("get events -n farm"), patiently).toContain("only the pods of this namespace");

  await apply(buildPod("farm", "gateway", { hostNetwork: true }));
  await publishWhenUp("gateway", "host", "-V 5 -h readings");
  const project = join(home, "compose.yaml");
  writeFileSync(project, `name: pump\nservices: {pump: {image: "${image}"}}`);
  await kubectl("cordon b1");
  await bramble(`apply -f ${project} -n farm`);
  await publishWhenUp("pump", "compose");
  await expect.poll(readArrived, patiently).toEqual(["first", "host", "compose"]);
  await kubectl("delete -n farm deployment --all");
  await kubectl("delete -n farm service readings");
  await publishWhenUp("gateway", "new-address");
  await kubectl("delete -n farm pod gateway");
  await expect.poll(readArrived, patiently).toContain("new-address");
}, 300_000);

it("is there for the first message of a board's first pod", async () => {
  const command = "mosquitto_pub -h readings -q 1 -t sensors/soil -m once".split(" ");
  await apply(
    buildPod("farm", "once", {
      nodeName: "b1",
      restartPolicy: "Never",
      containers: [{ name: "once", image, command }],
    }),
  );
  await expect.poll(() => kubectl("get -n farm pod once"), patiently).toMatch(/Completed|Error/);
  expect(await kubectl("logs -n farm once")).toBe("");
  await expect.poll(() => kubectl("logs -n hub mosquitto -c reader"), patiently).toContain("farm/b1/sensors/soil once");
}, 300_000);

it("keeps readings, retained messages and sessions through a cut and a power cut, and brings commands", async () => {
  const before = await readArrived();
  const asValve = "mosquitto_sub -h readings -c -i valve -q 1 -t 'commands/#'";
  await runIn("b2", "sensor", `${asValve} -E`);
  await lab.unplug("b2");
  await runIn("b2", "sensor", "mosquitto_pub -h readings -r -q 1 -t local/state -m dry");
  await runIn("b1", "broker", "mosquitto_pub -q 1 -t farm/b2/commands/valve -m open");
  const state = `${boardPaths(name, "b2").bramble}/bridges/*/broker.json`;
  await expect.poll(() => runCommand(["sh", "-c", `cat ${state}`]), patiently).toContain("local/state");
  for (const text of ["cut-1", "cut-2"]) await publish("sensor", text);
  await lab.kill("b2");
  await lab.start("b2");
  await publishWhenUp("sensor", "rebooted");
  expect(await runIn("b2", "sensor", "mosquitto_sub -h readings -t local/state -C 1 -W 20")).toBe("dry");
  expect(await readArrived()).toEqual(before);
  await lab.plug("b2");
  await expect.poll(readArrived, patiently).toEqual([...before, "cut-1", "cut-2", "rebooted"]);
  expect(await runIn("b2", "sensor", "mosquitto_sub -h readings -c -i valve -q 1 -t unused -C 1 -W 20")).toBe("open");
}, 300_000);

it("sends a backlog after the last pod has left, also after a restart", async () => {
  await closeDestination();
  await publish("sensor", "left-behind");
  await kubectl("delete -n farm pod sensor");
  await lab.install("b2", ownBuild);
  expect(await readArrived()).not.toContain("left-behind");
  await apply(admitFarm);
  await expect.poll(readArrived, patiently).toContain("left-behind");
}, 300_000);

it("puts a deleted bridge's backlog into the trash, and sends it when the bridge returns", async () => {
  await closeDestination();
  await apply(sensor);
  await publishWhenUp("sensor", "orphaned");
  await kubectl("delete -n farm mqttbridge readings");
  await expect.poll(() => kubectl("get events -n default"), patiently).toContain("deleted with 1 unsent messages");
  await expect.poll(() => bramble("volume trash list"), patiently).toContain("its MqttBridge was deleted");
  await apply(admitFarm, bridge);
  await expect.poll(readArrived, patiently).toContain("orphaned");
  await expect.poll(() => bramble("volume trash list"), patiently).toContain("The trash is empty");
}, 300_000);

const readRetained = (topic: string) => runIn("b1", "broker", `mosquitto_sub -t farm/b2/${topic} -C 1 -W 5`);

it("publishes a pod's will after a power cut, and not after a restart", async () => {
  const will = "--will-topic sensors/state --will-payload offline --will-retain --will-qos 1";
  // The client announces itself once in its life, and connects again by itself.
  const script = `until mosquitto_pub -h readings -q 1 -r -t sensors/state -m online; do busybox sleep 1; done; while :; do mosquitto_sub -h readings -t unused ${will}; busybox sleep 1; done`;
  const containers = [{ name: "zigbee", image, command: ["sh", "-c", script] }];
  await apply(buildPod("farm", "zigbee", { containers, restartPolicy: "Never" }));
  await expect.poll(() => readRetained("sensors/state"), patiently).toBe("online");
  const wills = `${boardPaths(name, "b2").bramble}/bridges/*/wills.json`;
  await expect.poll(() => runCommand(["sh", "-c", `cat ${wills}`]), patiently).toContain("sensors/state");
  await lab.install("b2", ownBuild);
  await publishWhenUp("sensor", "restarted");
  await expect.poll(readArrived, patiently).toContain("restarted");
  expect([await readRetained("state"), await readRetained("sensors/state")]).toEqual(["online", "online"]);

  await lab.kill("b2");
  await expect.poll(() => readRetained("state"), patiently).toBe("offline");
  await lab.start("b2");
  await expect.poll(() => readRetained("sensors/state"), patiently).toBe("offline");
  expect(await readRetained("state")).toBe("online");
  await kubectl("delete -n farm pod zigbee");
  await expect.poll(() => bramble("mqtt status -n farm"), patiently).toContain("kept for 7d");
}, 400_000);

it("sends the backlog of a deleted namespace at an administrator's command, from a board without pods", async () => {
  await publishWhenUp("sensor", "warm");
  await closeDestination();
  await publish("sensor", "of-the-former-farm");
  await kubectl("delete namespace farm");
  await expect.poll(() => bramble("status"), patiently).toContain("the bridge farm/readings are in the trash of b2");
  const id = /(\w+) .* its MqttBridge was deleted/.exec(await bramble("volume trash list"))?.[1];
  expect(await kubectl("get events -n default")).toContain(`bramble volume trash restore ${id}`);
  await kubectl("create namespace farm");
  await apply(admitFarm, bridge);
  await expect.poll(() => kubectl("get mqttbridge -n farm"), patiently).toContain("Ready");
  expect(await readArrived()).not.toContain("of-the-former-farm");

  expect(await bramble(`volume trash restore ${id}`)).toContain("has the backlog, on b2");
  await expect.poll(readArrived, patiently).toContain("of-the-former-farm");
  await expect.poll(() => bramble("status"), patiently).not.toContain("in the trash");
}, 300_000);

const readBridge = (path: string) => kubectl(`get mqttbridge -n farm readings -o jsonpath={${path}}`);
/** Runs `bramble` on a board, and returns both outputs, also if it fails. */
const brambleOn = (board: string, line: string) =>
  lab.on(board)(["sh", "-c", `${brambleProgram} ${line} 2>&1 || true`]);
/** Publishes messages of 10 kB each. */
const publishBulk = (count: number) =>
  runIn("b2", "sensor", `printf %10000s | mosquitto_pub -h readings -q 1 -t sensors/bulk -s --repeat ${count}`);

/** Runs `bramble mqtt watch` until the test ends. Returns a function that gives its output so far. */
function startWatching(options: string): () => string {
  const words = ["mqtt", "watch", "readings", ...options.split(" "), "--kubeconfig", lab.kubeconfig];
  const watcher = spawn(brambleProgram, words, { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void watcher.kill());
  let output = "";
  watcher.stdout.on("data", (bytes) => {
    output += bytes;
  });
  return () => output;
}

it("shows live messages to those who may see them, and writes nothing while they flow", async () => {
  await apply(admitFarm, bridge, sensor);
  await publishWhenUp("sensor", "warm");
  await expect.poll(() => readBridge(".status.boards[*].problems"), patiently).toBe("[]");
  await expect.poll(() => bramble("mqtt status"), patiently).toMatch(/farm +readings +b2 +Flowing +0 +- +0/);
  const version = await readBridge(".metadata.resourceVersion");

  const readWatched = startWatching("-n farm");
  const publishAndRead = () => publish("sensor", "\"$(printf 'wet\\033[2J')\"").then(readWatched);
  await expect.poll(publishAndRead, patiently).toContain("sensor  sensors/soil  wet [2J\n");
  await using browser = await openBrowser(lab);
  const { page, complaints } = await browser.page();
  await page.goto(/https:\S+#code=\w+/.exec(await brambleOn("b1", "dashboard"))?.[0] ?? "");
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("link", { name: "b2", exact: true }).first().click();
  await page.getByRole("button", { name: "Watch" }).click();
  await page.getByText("Live messages of readings on b2").waitFor();
  await publish("sensor", "'<b>dry</b>'");
  await page.getByRole("log").getByText("<b>dry</b>").waitFor();
  expect(complaints).toEqual([]);
  expect(await readBridge(".metadata.resourceVersion")).toBe(version);

  for (const role of ["view", "edit"])
    await kubectl(`create rolebinding -n farm ${role} --clusterrole ${role} --user ${role}`);
  const path = "/apis/bramble.io/v1/namespaces/farm/mqttbridges/readings/messages?board=b1";
  await expect(kubectl(`get --raw ${path} --as view`)).rejects.toThrow('cannot get resource "mqttbridges/messages"');
  await expect(kubectl(`get --raw ${path} --as edit`)).rejects.toThrow("boards with --board: b2");
}, 300_000);

it("alerts before a backlog is full, protects it, and reports the drops of a board that was cut off", async () => {
  const servers = await openHomeServers(lab);
  onTestFinished(() => servers.close());
  const listAlerts = () => servers.alerts.map(({ title }) => title);
  await bramble(`alerts add webhook ${servers.webUrl}/alerts`);
  const secret = { username: "fleet", password: "wrong" };
  await apply(
    { apiVersion: "v1", kind: "Secret", metadata: { name: "account", namespace: "farm" }, stringData: secret },
    buildPolicy("farm", { ingress: [] }),
    { ...bridge, spec: { ...bridge.spec, url: servers.brokerUrl, secretName: "account", keep: { size: "1Mi" } } },
  );
  await expect.poll(() => bramble("mqtt status"), patiently).toContain("it refuses the user or the password");
  await publishBulk(78);
  await expect.poll(listAlerts, patiently).toContain("The bridge readings on b2 has a backlog near its limit");
  await expect.poll(listAlerts, patiently).toContain("The bridge readings on b2 cannot pass messages on");
  expect(await kubectl("get mqttbridges -n farm")).toMatch(/NearLimit +78 +\w+ +0 .*refuses the user/);
  expect(await kubectl("get --raw /api/v1/nodes/b2/proxy/metrics")).toMatch(/bramble_bridge_backlog_messages\{.*\} 78/);
  expect(await bramble("volume status")).toMatch(/mqttbridge\/readings +b2 .* 78 unsent messages/);
  expect(await brambleOn("b1", "boards remove b2")).toContain("b2 is not removed, because it has a backlog");
  expect(await brambleOn("b1", "delete -n farm mqttbridge readings --dry-run")).toContain(
    "on b2: at least 78 unsent messages",
  );

  await lab.unplug("b2");
  await publishBulk(50);
  await expect.poll(() => brambleOn("b2", "status"), patiently).toMatch(/readings +this one +Dropping .*\(size \d+\)/);
  expect(await brambleOn("b2", "leave --yes")).toContain("nothing is deleted, because this board has a backlog");
  await expect.poll(() => bramble("mqtt status"), patiently).toMatch(/b2 +Offline +78 /);
  await lab.plug("b2");
  await expect.poll(listAlerts, patiently).toContain("The bridge readings on b2 has dropped messages");
}, 300_000);

it("shows live messages of the sample sensor fleet", async () => {
  await kubectl("label node b2 room=greenhouse");
  await lab.kubectl(["apply", "-f", samples, "-f", `${samples}-bridge.yaml`]);
  await expect.poll(() => bramble("mqtt status -n default"), patiently).toMatch(/readings +b2/);
  await expect.poll(startWatching("--board b2"), patiently).toContain("sensors/room  greenhouse, corrected by -1.5\n");
}, 300_000);
