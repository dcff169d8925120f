/** The last wills of a whole bridge's clients, across power cuts and restarts of its process. */
import { cp, mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import {
  PacketClient,
  type PacketClientOptions,
} from "#test/support/capabilities/bridges/linux/broker/packet-client.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { openBridge } from "../open-bridge.ts";
import { returnMsMax } from "./broker-state.ts";

const will = { topic: "zigbee/state", payload: Buffer.from("offline"), qos: 1, retain: true } as const;

async function makeDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "bramble-wills-"));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

async function startBridge(directory: string, bootId = "first") {
  const clock = new VirtualClock();
  const problems: string[] = [];
  const keep = { bytes: 2 ** 20, ageMs: 3_600_000, inMemory: false };
  const bridge = await openBridge({
    directory,
    board: "b1",
    bootId,
    bridge: "farm/readings",
    settings: { destination: "there is none", send: [{ topic: "#", prefix: "" }], receive: [], keep },
    isMetered: false,
    clock,
    certainMs: () => undefined,
    log: silentLogger,
    resolve: () => Promise.reject(new Error("there is no destination")),
    findPod: () => "zigbee",
    onProblem: ({ message }) => problems.push(message),
  });
  await bridge.listener.listen({ address: "127.0.0.1", port: 0 });
  onTestFinished(() => bridge.close());
  return {
    problems,
    close: () => bridge.close(),
    connect: (options: PacketClientOptions) => PacketClient.connect(bridge.listener.address?.port ?? 0, options),
    /** Lets time pass. Returns the number of messages for the destination, and the retained ones. */
    async readAfter(durationMs: number) {
      await passTime(clock, durationMs);
      await passTime(clock, 1_000, 100);
      const retained = Array.from(bridge.broker.retained.all, ({ payload }) => String(payload));
      return [bridge.forwarder.readFigures().backlogMessages, ...retained];
    },
    /** Returns a directory with the files as they are now. */
    async copyFiles() {
      const copy = await makeDirectory();
      await passTime(clock, 1);
      await cp(directory, copy, { recursive: true });
      return copy;
    },
  };
}

it("publishes a will at once after a power cut, and only once", async () => {
  const before = await startBridge(await makeDirectory());
  await before.connect({ will });
  const polite = await before.connect({ will: { ...will, topic: "polite/state" } });
  polite.send({ cmd: "disconnect" });
  await polite.waitUntilClosed();
  const after = await startBridge(await before.copyFiles(), "second");
  expect(await after.readAfter(1)).toEqual([1, "offline"]);
  const third = await startBridge(await after.copyFiles(), "third");
  expect(await third.readAfter(returnMsMax)).toEqual([1, "offline"]);
});

it.each([
  ["with its id", { clientId: "zigbee" }],
  ["with a new id", { clientId: "other", will }],
])("publishes no will at a restart or a crash if the client comes back %s", async (_, hello) => {
  const directory = await makeDirectory();
  const before = await startBridge(directory);
  await before.connect({ clientId: "zigbee", will });
  const afterCrash = await before.copyFiles();
  await before.close();
  for (const files of [directory, afterCrash]) {
    const after = await startBridge(files);
    expect(await after.readAfter(120_000)).toEqual([0]);
    await after.connect(hello);
    expect(await after.readAfter(returnMsMax)).toEqual([0]);
  }
});

it("publishes the will of a client that does not come back, also after a further restart", async () => {
  const directory = await makeDirectory();
  const first = await startBridge(directory);
  await first.connect({ will });
  await first.close();
  await (await startBridge(directory)).close();
  expect(await (await startBridge(directory)).readAfter(returnMsMax)).toEqual([1, "offline"]);
});

it("does not replace a newer retained message with a late will", async () => {
  const directory = await makeDirectory();
  const before = await startBridge(directory);
  await before.connect({ will });
  await before.close();
  const after = await startBridge(directory);
  const successor = await after.connect({});
  successor.publish(will.topic, "online", { retain: true });
  await successor.ping();
  expect(await after.readAfter(returnMsMax)).toEqual([1, "online"]);
});

it("writes the wills neither while their clients stay, nor at a restart, nor if there are none", async () => {
  const directory = await makeDirectory();
  const readChangeTime = async () => (await stat(join(directory, "wills.json"), { bigint: true })).ctimeNs;
  const before = await startBridge(directory);
  await before.connect({});
  await before.readAfter(1);
  await expect(readChangeTime()).rejects.toThrow("ENOENT");
  await before.connect({ clientId: "zigbee", will });
  await before.readAfter(1);
  const written = await readChangeTime();
  await before.readAfter(86_400_000);
  await before.close();
  const after = await startBridge(directory);
  await after.connect({ clientId: "zigbee", will });
  await after.readAfter(returnMsMax);
  expect(await readChangeTime()).toBe(written);
});

it("starts with a damaged file of wills, and reports the loss", async () => {
  const directory = await makeDirectory();
  await writeFile(join(directory, "wills.json"), '[{"boo');
  expect((await startBridge(directory)).problems).toEqual([expect.stringContaining("the last wills were lost")]);
});
