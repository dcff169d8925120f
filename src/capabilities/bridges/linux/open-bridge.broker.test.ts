/** A whole bridge with its real queue and no destination: common clients, and its files across a restart. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cp, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { connectAsync } from "mqtt";
import { describe, expect, it, onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { PacketClient } from "#test/support/capabilities/bridges/linux/broker/packet-client.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { openBridge } from "./open-bridge.ts";

const lasting = { protocolVersion: 4, clientId: "valve", clean: false } as const;

async function makeDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "bramble-bridge-"));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

async function startBridge(directory: string) {
  const problems: string[] = [];
  const keep = { bytes: 2 ** 20, ageMs: 3_600_000, inMemory: false };
  const bridge = await openBridge({
    directory,
    board: "b1",
    bridge: "farm/readings",
    settings: { destination: "there is none", send: [{ topic: "sensors/#", prefix: "" }], receive: [], keep },
    isMetered: false,
    clock: systemClock,
    certainMs: Date.now,
    log: silentLogger,
    resolve: () => Promise.reject(new Error("there is no destination")),
    findPod: () => "sensor",
    onProblem: ({ message }) => problems.push(message),
  });
  await bridge.listener.listen({ address: "127.0.0.1", port: 0 });
  onTestFinished(() => bridge.close());
  const countBacklog = () => bridge.forwarder.readFigures().backlogMessages;
  return {
    problems,
    countBacklog,
    readFigures: () => bridge.forwarder.readFigures(),
    port: bridge.listener.address?.port ?? 0,
  };
}

/** Installs Node-RED from npm, and runs these nodes without its editor. */
async function startNodeRed(nodes: readonly object[]): Promise<void> {
  const directory = await makeDirectory();
  await promisify(execFile)("npm", ["install", "--prefix", directory, "--no-fund", "--no-audit", "node-red@4"]);
  await writeFile(join(directory, "flows.json"), JSON.stringify(nodes));
  await writeFile(join(directory, "settings.js"), "module.exports = { httpAdminRoot: false, httpNodeRoot: false };");
  const program = join(directory, "node_modules/node-red/red.js");
  const child = spawn(process.execPath, [program, "--no-telemetry", "--userDir", directory, "flows.json"], {
    stdio: "ignore",
  });
  const exited = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exited;
  });
}

describe.each([4, 5] as const)("protocol version %i", (protocolVersion) => {
  it("serves mosquitto_pub and mosquitto_sub", async () => {
    const { port, countBacklog } = await startBridge(await makeDirectory());
    const common = ["-h", "127.0.0.1", "-p", `${port}`, "-V", protocolVersion === 5 ? "5" : "311"];
    for (const qos of ["0", "1", "2"])
      await runCommand(["mosquitto_pub", ...common, "-q", qos, "-r", "-t", `sensors/${qos}`, "-m", "21"]);
    const printed = await runCommand([
      "mosquitto_sub",
      ...common,
      "-q",
      "2",
      "-t",
      "sensors/+",
      "-C",
      "3",
      "-F",
      "%t %q %p",
    ]);
    expect(printed.trim().split("\n")).toEqual(["sensors/0 0 21", "sensors/1 1 21", "sensors/2 2 21"]);
    expect(countBacklog()).toBe(3);
  });

  it("serves paho", async () => {
    const { port } = await startBridge(await makeDirectory());
    const script = join(
      import.meta.dirname,
      "../../../../test/support/capabilities/bridges/linux/broker/paho-client.py",
    );
    const printed = await runCommand(["/usr/bin/python3", script, `${port}`, `${protocolVersion}`]);
    expect(printed.trim().split("\n")).toEqual(["0 paho", "1 paho", "2 paho"]);
  });

  it("serves mqtt.js", async () => {
    const { port, countBacklog } = await startBridge(await makeDirectory());
    const client = await connectAsync({ host: "127.0.0.1", port, protocolVersion, username: "any", password: "any" });
    onTestFinished(() => client.endAsync(true));
    const qualities: number[] = [];
    client.on("message", (_topic, _payload, { qos }) => qualities.push(qos));
    await client.subscribeAsync("sensors/#", { qos: 2 });
    for (const qos of [0, 1, 2] as const) await client.publishAsync("sensors/js", "21", { qos });
    await expect.poll(() => qualities).toEqual([0, 1, 2]);
    expect(countBacklog()).toBe(3);
  });
});

it("serves Node-RED with both protocol versions", { tags: "long", timeout: 600_000 }, async () => {
  const { port, countBacklog } = await startBridge(await makeDirectory());
  const client = await connectAsync({ host: "127.0.0.1", port });
  onTestFinished(() => client.endAsync(true));
  const answers: string[] = [];
  client.on("message", (topic, payload) => answers.push(`${topic} ${payload}`));
  await client.subscribeAsync("sensors/#");
  await client.publishAsync("commands", "measure", { qos: 1, retain: true });

  const echoes = ["4", "5"].flatMap((version) => {
    const broker = `broker${version}`;
    const common = { z: "tab", x: 0, y: 0, broker, qos: "2" };
    return [
      { id: broker, type: "mqtt-broker", broker: "127.0.0.1", port, protocolVersion: version },
      { ...common, id: `in${version}`, type: "mqtt in", topic: "commands", wires: [[`out${version}`]] },
      { ...common, id: `out${version}`, type: "mqtt out", topic: `sensors/${version}`, wires: [] },
    ];
  });
  await startNodeRed([{ id: "tab", type: "tab" }, ...echoes]);
  await expect.poll(() => answers.toSorted(), { timeout: 120_000 }).toEqual(["sensors/4 measure", "sensors/5 measure"]);
  await expect.poll(countBacklog).toBe(2);
});

it("has its retained messages and sessions after a power cut", async () => {
  const directory = await makeDirectory();
  const afterCut = await makeDirectory();
  const before = await startBridge(directory);
  const valve = await PacketClient.connect(before.port, lasting);
  await valve.subscribe("commands", 1);
  valve.send({ cmd: "disconnect" });
  await valve.waitUntilClosed();
  const sender = await PacketClient.connect(before.port);
  const properties = { correlationData: Buffer.from([0, 255]) };
  sender.publish("state", "dry", { retain: true, properties });
  sender.publish("commands", "open", { qos: 1 });
  const readState = () => readFile(join(directory, "broker.json"), "utf8").catch(() => "");
  await eventually("the state is saved", async () => (await readState()).includes(btoa("open")));
  await cp(directory, afterCut, { recursive: true });

  const after = await startBridge(afterCut);
  expect(await (await PacketClient.connect(after.port, lasting)).takeMessages()).toEqual(["commands open"]);
  const reader = await PacketClient.connect(after.port);
  await reader.subscribe("state");
  expect(await reader.take("publish")).toMatchObject({ payload: Buffer.from("dry"), retain: true, properties });
});

it("starts with a damaged file of retained messages, and reports the loss", async () => {
  const directory = await makeDirectory();
  await writeFile(join(directory, "broker.json"), '{"retained":[{"top');
  const { port, problems } = await startBridge(directory);
  await PacketClient.connect(port);
  expect(problems).toEqual([expect.stringContaining("their file is damaged")]);
});

it("delivers a message of quality 2 once although it is too large to store, and then the next one", async () => {
  const { port, readFigures } = await startBridge(await makeDirectory());
  const reader = await PacketClient.connect(port);
  await reader.subscribe("sensors/#");
  const client = await connectAsync({ host: "127.0.0.1", port, ...lasting, reconnectPeriod: 10 });
  onTestFinished(() => client.endAsync(true));
  await client.publishAsync("sensors/picture", Buffer.alloc(600_000), { qos: 2 });
  await client.publishAsync("sensors/soil", "41", { qos: 2 });
  expect((await reader.takeMessages()).map((text) => text.split(" ")[0])).toEqual(["sensors/picture", "sensors/soil"]);
  expect(readFigures()).toMatchObject({ backlogMessages: 1, dropped: { notStored: 1 } });
});
