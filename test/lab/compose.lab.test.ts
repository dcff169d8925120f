/** Mosquitto, Node-RED and Redis, from Debian's packages and npm, run from one Compose file on two boards. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { type ImageFile, ownArchitecture, writeImage } from "#scripts/write-image.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardAddress } from "./lab-names.ts";
import { programFiles, writeRedisImage } from "./redis-image.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-compose";
const powerCuts = 2;
const soon = { timeout: 180_000, interval: 1_000 };
let scratch = "";
let lab: Lab;

const flows = [
  { id: "hall", type: "tab", label: "Hall" },
  { id: "broker", type: "mqtt-broker", broker: "mqtt_broker", port: "1883", keepalive: "5", autoConnect: true },
  { id: "in", type: "mqtt in", z: "hall", topic: "motion", qos: "1", broker: "broker", wires: [["out"]] },
  { id: "out", type: "mqtt out", z: "hall", topic: "lamp", qos: "1", retain: "true", broker: "broker", wires: [] },
];

const apply = () => runTool([brambleProgram, "apply", "--kubeconfig", lab.kubeconfig, "-f", join(scratch, "project")]);
const kubectl = (line: string) => lab.kubectl(["-n", "home", ...line.split(" ")]).then((out) => out.trim());
const lamp = () => kubectl("exec deployment/mqtt-broker -- mosquitto_sub -t lamp -C 1 -W 2");
const redis = (command: string) => kubectl(`exec deployment/redis -- redis-cli ${command}`);
const lampAfter = (motion: string) =>
  kubectl(`exec deployment/mqtt-broker -- mosquitto_pub -t motion -m ${motion}`).then(lamp);

async function nodeRed(board: number, body?: unknown): Promise<string> {
  const reply = await fetch(`http://${boardAddress(lab.record.subnet, board)}:1880/flows`, {
    ...(body !== undefined && { method: "POST", body: JSON.stringify(body) }),
    headers: { "content-type": "application/json" },
    signal: AbortSignal.timeout(5_000),
  });
  return `${reply.status} ${await reply.text()}`;
}

async function writeImages(): Promise<string[]> {
  const installed = join(scratch, "node-red");
  await runTool(["npm", "install", "--prefix", installed, "--omit=dev", "--no-fund", "--no-audit", "node-red@4"]);
  const modules = readdirSync(installed, { recursive: true, encoding: "utf8" })
    .filter((path) => statSync(join(installed, path)).isFile())
    .map((path) => ({ name: `opt/${path}`, mode: 0o644, content: readFileSync(join(installed, path)) }));
  const write = (image: string, files: readonly ImageFile[], Cmd: readonly string[]) =>
    writeImage(join(scratch, `${image}.tar`), {
      name: image,
      architecture: ownArchitecture,
      createdBy: "test/lab/compose.lab.test.ts",
      files,
      config: { Env: ["PATH=/bin"], Cmd },
    });
  const users = { name: "etc/passwd", mode: 0o644, content: "root:x:0:0::/:\nred:x:1000:1000::/data:\n" };
  const mosquitto = {
    mosquitto: "/usr/sbin/mosquitto",
    mosquitto_pub: "/usr/bin/mosquitto_pub",
    mosquitto_sub: "/usr/bin/mosquitto_sub",
  };
  await write("mosquitto:2", [...(await programFiles(mosquitto)), users], []);
  // As in Node-RED's own image, the volume gets its first files from the image.
  const data = [
    { name: "data/", mode: 0o777 },
    { name: "data/settings.js", mode: 0o644, content: 'module.exports = { flowFile: "flows.json" };' },
  ];
  const start = ["node", "/opt/node_modules/node-red/red.js", "--userDir", "/data", "--settings", "/data/settings.js"];
  await write("node-red:4", [...(await programFiles({ node: process.execPath })), users, ...data, ...modules], start);
  await writeRedisImage(join(scratch, "redis:7.tar"));
  return ["mosquitto:2", "node-red:4", "redis:7"].map((image) => join(scratch, `${image}.tar`));
}

describe("a Compose file with real programs", { tags: "long" }, () => {
  beforeAll(async () => {
    scratch = mkdtempSync(join(tmpdir(), "bramble-compose-"));
    cpSync(join(import.meta.dirname, "compose"), join(scratch, "project"), { recursive: true });
    await removeLab(name);
    const images = await writeImages();
    lab = await upLab({ name, boards: 2, voters: 1, bramble: true, say: () => {} });
    for (const image of images) await lab.load(image);
  }, 600_000);
  afterAll(async () => {
    await removeLab(name);
    rmSync(scratch, { recursive: true, force: true });
  });

  it("keeps its data across a second apply and a power cut", { timeout: 900_000 }, async () => {
    await apply();
    await expect.poll(() => nodeRed(1, flows), soon).toMatch(/^20/);
    // Node-RED has waited for this.
    expect(await redis("get runs")).toBe("1");
    expect(await kubectl("exec deployment/node-red -- node -p process.getuid()")).toBe("1000");
    await expect.poll(() => lampAfter("on"), soon).toBe("on");

    const pods = () => kubectl("get pods -o name").then((out) => out.split("\n"));
    const before = await pods();
    expect(
      (await apply())
        .trim()
        .split("\n")
        .filter((line) => !line.endsWith("unchanged")),
    ).toEqual([]);
    writeFileSync(join(scratch, "project/.env"), "ZONE=Europe/Paris\n");
    await apply();
    await expect.poll(() => kubectl("exec deployment/node-red -- node -p process.env.TZ"), soon).toBe("Europe/Paris");
    expect((await pods()).filter((pod) => !before.includes(pod))).toEqual([expect.stringContaining("node-red")]);
    await expect.poll(() => nodeRed(2), soon).toContain("mqtt_broker");

    for (let cut = 0; cut < powerCuts; cut += 1) {
      await expect.poll(() => lampAfter(`before-${cut}`), soon).toBe(`before-${cut}`);
      for (const board of ["b1", "b2"]) await lab.kill(board);
      for (const board of ["b1", "b2"]) await lab.start(board);
      await expect.poll(lamp, soon).toBe(`before-${cut}`);
      await expect.poll(() => redis("get runs"), soon).toBe("1");
      await expect.poll(() => lampAfter("after"), soon).toBe("after");
    }
  });
});
