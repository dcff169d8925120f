import { PassThrough } from "node:stream";
import { MqttClient } from "mqtt";
import { expect, it, onTestFinished } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { createPingTimer } from "./ping-timer.ts";
import { waitForStalledBroker } from "./wait-for-stalled-broker.ts";

const connack = Buffer.of(0x20, 2, 0, 0);
const pingresp = Buffer.of(0xd0, 0);
const settled = () => new Promise((resolve) => setImmediate(resolve));

/** A client of mqtt.js that connects at time 0, and whose broker answers only when the test does. */
async function connect() {
  const clock = new VirtualClock(0);
  const machine = { isUp: true };
  const socket = new PassThrough({ transform: (_chunk, _encoding, done) => done() });
  const timerVariant = createPingTimer(clock);
  const client = new MqttClient(() => socket, { keepalive: 4, reconnectPeriod: 0, timerVariant });
  onTestFinished(() => void client.end(true));
  let lostAtMs: number | undefined;
  client.on("error", () => {
    lostAtMs ??= clock.monotonicMs();
  });
  waitForStalledBroker(client, async () => {
    await settled();
    return machine.isUp;
  });
  const pass = async (durationMs: number) => {
    for (let passedMs = 0; passedMs < durationMs; passedMs += 1_000) {
      clock.advance(1_000);
      await settled();
      await settled();
    }
  };
  socket.push(connack);
  await new Promise((resolve) => client.once("connect", resolve));
  return { machine, pass, answer: () => socket.push(pingresp), lostAtMs: () => lostAtMs };
}

it("gives up a lost machine at the usual time", async () => {
  const { machine, pass, lostAtMs } = await connect();
  machine.isUp = false;
  await pass(30_000);
  expect(lostAtMs()).toBe(6_000);
});

it("waits 12 s longer for a process whose machine answers", async () => {
  const { pass, lostAtMs } = await connect();
  await pass(30_000);
  expect(lostAtMs()).toBe(18_000);
});

it("stops waiting when the machine is lost during a stall", async () => {
  const { machine, pass, lostAtMs } = await connect();
  await pass(9_000);
  machine.isUp = false;
  await pass(30_000);
  expect(lostAtMs()).toBe(10_000);
});

it("keeps the connection through one stall after another", async () => {
  const { pass, answer, lostAtMs } = await connect();
  for (let stalls = 0; stalls < 3; stalls += 1) {
    await pass(14_000);
    answer();
    await settled();
  }
  expect(lostAtMs()).toBeUndefined();
});
