/** Backlogs of former bridges, with real queues and a destination. */
import { mkdir, mkdtemp, readdir, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { noDrops } from "#protocol/telemetry/bridge-figures.ts";
import { OlderBroker } from "#test/support/capabilities/bridges/older-broker.ts";
import { makeFastClock } from "#test/support/capabilities/bridges/test-forwarder.ts";
import type { ForwarderSettings } from "../board/forwarder.ts";
import { openBridge } from "./open-bridge.ts";
import { restoredName } from "./restored-name.ts";

const patiently = { timeout: 30_000 };
const count = (length: number, text: string) => Array.from({ length }, (_, index) => `${text} ${index}`);

async function makeDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "bramble-restored-"));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

async function startBridge(directory: string, keptBytes = 2 ** 23, clock = systemClock) {
  const problems: string[] = [];
  const settings: ForwarderSettings = {
    destination: "offline",
    send: [{ topic: "#", prefix: "" }],
    receive: [],
    keep: { bytes: keptBytes, ageMs: 3_600_000, inMemory: false },
    bytesPerSecond: 1e9,
  };
  const bridge = await openBridge({
    directory,
    board: "b1",
    bridge: "farm/readings",
    settings,
    isMetered: false,
    clock,
    certainMs: Date.now,
    log: silentLogger,
    resolve: async (host, port) => ({ host, port }),
    findPod: () => "sensor",
    onProblem: ({ message }) => problems.push(message),
  });
  onTestFinished(() => bridge.close());
  return {
    ...bridge,
    problems,
    readFigures: () => bridge.restored.addToFigures(bridge.forwarder.readFigures()),
    connectTo: ({ url }: OlderBroker) =>
      bridge.forwarder.configure({ ...settings, destination: { url, clientId: "b1" } }),
    publish: (topic: string, text: string, retain = false) =>
      bridge.broker.publish({ topic, payload: Buffer.from(text), qos: 1, retain }, { pod: "sensor" }),
  };
}

/** Returns the directory of a bridge that has stopped with these messages. */
async function makeBacklog(texts: readonly string[]): Promise<string> {
  const directory = await makeDirectory();
  const bridge = await startBridge(directory);
  await Promise.all(texts.map((text) => bridge.publish("sensors/a", text)));
  await bridge.close();
  return directory;
}

async function giveBacklog(former: string, directory: string, trashId = "0000000a"): Promise<void> {
  await mkdir(join(directory, restoredName), { recursive: true });
  await rename(former, join(directory, restoredName, trashId));
}

it("follow the bridge's own messages, and do not replace its retained ones", async () => {
  const formerDirectory = await makeDirectory();
  const former = await startBridge(formerDirectory);
  await Promise.all([former.publish("valve", "old valve", true), former.publish("lamp", "old lamp", true)]);
  await former.close();
  const directory = await makeDirectory();
  const bridge = await startBridge(directory);
  await bridge.publish("valve", "new valve", true);
  await giveBacklog(formerDirectory, directory);
  await bridge.restored.load();
  expect(bridge.readFigures().backlogMessages).toBe(3);

  const broker = await OlderBroker.start();
  bridge.connectTo(broker);
  await expect.poll(() => broker.accepted, patiently).toEqual(["new valve", "old valve", "old lamp"]);
  expect(Object.fromEntries(broker.retained)).toEqual({ valve: "new valve", lamp: "old lamp" });
  await expect.poll(() => readdir(join(directory, restoredName)), patiently).toEqual([]);
});

it("do not bring back a retained message that was removed since, also after a restart", async () => {
  const formerDirectory = await makeDirectory();
  const former = await startBridge(formerDirectory);
  await former.publish("valve", "old valve", true);
  await former.close();
  const directory = await makeDirectory();
  const before = await startBridge(directory);
  await before.publish("valve", "", true);
  await before.close();
  await giveBacklog(formerDirectory, directory);

  const broker = await OlderBroker.start();
  (await startBridge(directory)).connectTo(broker);
  await expect.poll(() => broker.accepted, patiently).toEqual(["", "old valve"]);
  expect(broker.retained.get("valve") ?? "").toBe("");
});

it("show with their size and age before they are copied", async () => {
  const directory = await makeDirectory();
  await giveBacklog(await makeBacklog(count(100, "x".repeat(1_000))), directory);
  const figures = (await startBridge(directory)).readFigures();
  expect(figures).toMatchObject({ backlogMessages: 100, oldestAgeSeconds: expect.any(Number) });
  expect(figures.backlogBytes).toBeGreaterThan(100_000);
});

it("lose nothing if they exceed the bridge's `keep.size`, also across a restart", async () => {
  const texts = count(300, "x".repeat(10_000));
  const directory = await makeDirectory();
  await giveBacklog(await makeBacklog(texts), directory);
  const before = await startBridge(directory, 2 ** 20);
  await expect.poll(() => before.forwarder.readFigures().backlogMessages, patiently).toBeGreaterThan(0);
  await before.close();

  const after = await startBridge(directory, 2 ** 20);
  expect(after.readFigures().backlogMessages).toBe(300);
  const broker = await OlderBroker.start();
  after.connectTo(broker);
  await expect.poll(after.readFigures, patiently).toMatchObject({ backlogMessages: 0, dropped: noDrops });
  expect(broker.accepted).toEqual(texts);
}, 60_000);

it("include the backlog that the former bridge had got from the trash itself", async () => {
  const former = await makeBacklog(["second"]);
  await giveBacklog(await makeBacklog(["first"]), former, "0000000b");
  const directory = await makeDirectory();
  await giveBacklog(former, directory);
  const broker = await OlderBroker.start();
  (await startBridge(directory)).connectTo(broker);
  await expect.poll(() => broker.accepted, patiently).toEqual(["first", "second"]);
});

it("count as a backlog and are reported if they cannot be opened, while the bridge works", async () => {
  const former = await makeDirectory();
  await writeFile(join(former, "backlog"), "not a directory");
  const directory = await makeDirectory();
  await giveBacklog(former, directory);
  const bridge = await startBridge(directory);
  expect(bridge.problems).toEqual([expect.stringContaining("restored messages wait")]);
  expect(await bridge.publish("sensors/a", "1")).toBe("stored");
  expect(bridge.readFigures().backlogMessages).toBe(2);
});

it("are sent although another one cannot be opened", async () => {
  const broken = await makeDirectory();
  await writeFile(join(broken, "backlog"), "not a directory");
  const directory = await makeDirectory();
  await giveBacklog(broken, directory);
  await giveBacklog(await makeBacklog(["intact"]), directory, "0000000b");
  const broker = await OlderBroker.start();
  (await startBridge(directory, 2 ** 23, makeFastClock(60))).connectTo(broker);
  await expect.poll(() => broker.accepted, patiently).toContain("intact");
}, 60_000);

it("include the parked messages, which do not replace a retained one that has passed them", async () => {
  const broker = await OlderBroker.start();
  broker.decide = ({ payload }) => (String(payload) === "odd" ? "disconnect" : "accept");
  const formerDirectory = await makeDirectory();
  const former = await startBridge(formerDirectory, 2 ** 23, makeFastClock(20));
  for (const text of ["odd", "newer"]) await former.publish("valve", text, true);
  former.connectTo(broker);
  await expect.poll(former.readFigures, patiently).toMatchObject({ backlogMessages: 1, parked: { messages: 1 } });
  await former.close();

  broker.decide = () => "accept";
  const directory = await makeDirectory();
  await giveBacklog(formerDirectory, directory);
  (await startBridge(directory)).connectTo(broker);
  await expect.poll(() => broker.accepted, patiently).toEqual(["newer", "odd"]);
  expect(broker.retained.get("valve")).toBe("newer");
}, 60_000);
