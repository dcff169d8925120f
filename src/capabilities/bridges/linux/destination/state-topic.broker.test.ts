/** A bridge's state topic at Debian's Mosquitto, and at destinations that refuse a part of it. */
import { connectAsync } from "mqtt";
import { expect, it, onTestFinished } from "vitest";
import { OlderBroker } from "#test/support/capabilities/bridges/older-broker.ts";
import { TestForwarder } from "#test/support/capabilities/bridges/test-forwarder.ts";
import { Door } from "#test/support/platform/mqtt/door.ts";
import { Mosquitto } from "#test/support/platform/mqtt/mosquitto.ts";
import { address } from "#test/support/platform/mqtt/test-fleet.ts";

const patiently = { timeout: 30_000 };
const stateTopic = "farm/pump/state";

async function startDestination(settings = "", files: Record<string, string> = {}) {
  const broker = await Mosquitto.startWith(`allow_anonymous true\n${settings}`, files);
  const door = await Door.open(broker.endpoint.port);
  const reader = await connectAsync(`mqtt://${address}:${broker.endpoint.port}`, { protocolVersion: 5 });
  onTestFinished(async () => {
    door.close();
    await reader.endAsync(true);
    await broker.close();
  });
  const states: string[] = [];
  reader.on("message", (_, payload, { retain }) => states.push(`${payload}${retain ? " retained" : ""}`));
  await reader.subscribeAsync(stateTopic, { qos: 1, rap: true });
  return { url: `mqtt://${address}:${door.port}`, door, states };
}

it("is online while the bridge is connected, and offline after a broken link or a stop", async () => {
  const { url, door, states } = await startDestination();
  const receive = [{ topic: "#", prefix: "farm/pump/" }];
  const bridge = await TestForwarder.start(url, { stateTopic, receive });
  const expected: string[] = [];
  const expectNext = async (state: string) => {
    expected.push(`${state} retained`);
    await expect.poll(() => states, patiently).toEqual(expected);
  };
  await expectNext("online");
  door.shut();
  await expectNext("offline");
  door.reopen();
  await expectNext("online");
  await bridge.forwarder.close();
  await expectNext("offline");
  await bridge.open();
  await expectNext("online");
  await bridge.publish("sensors/a", "1");
  expect((await bridge.waitUntilSent()).session).toMatchObject({ keptSeconds: 86_400, lost: 0 });
  expect(bridge.commands).toEqual([]);
});

it("is not retained at a destination that keeps no retained messages", async () => {
  const { url, door, states } = await startDestination("retain_available false");
  await TestForwarder.start(url, { stateTopic });
  await expect.poll(() => states, patiently).toEqual(["online"]);
  door.shut();
  await expect.poll(() => states, patiently).toEqual(["online", "offline"]);
});

it("does not hold readings back if the access list forbids it", async () => {
  const { url } = await startDestination("acl_file $DIR/acl", {
    acl: "topic read #\ntopic write farm/pump/sensors/#\n",
  });
  const bridge = await TestForwarder.start(url, { stateTopic });
  await bridge.publish("sensors/a", "1");
  expect((await bridge.waitUntilSent()).delivered).toBe(1);
  expect(await bridge.waitForError()).toMatch(/the destination refuses .* "farm\/pump\/state"/);
});

it.each(["refuse", "disconnect"] as const)(
  "is left out while the answer to a will is to %s the client, and begins when that is allowed",
  async (decision) => {
    const broker = await OlderBroker.start();
    broker.decideConnect = ({ will }) => (will === undefined ? "accept" : decision);
    const bridge = await TestForwarder.start(broker.url, { stateTopic });
    await bridge.speedUp(20);
    await bridge.publish("sensors/a", "1");
    await bridge.waitUntilSent();
    expect(await bridge.waitForError()).toContain('refuses connections with a will on "farm/pump/state"');
    expect(broker.accepted).toEqual(["1"]);
    broker.decideConnect = () => "accept";
    await expect.poll(() => broker.retained.get(stateTopic), patiently).toBe("online");
    expect(bridge.forwarder.readFigures().lastError?.isCurrent).toBe(false);
  },
  60_000,
);

it("does not hold readings back if the destination disconnects at a retained message", async () => {
  const broker = await OlderBroker.start();
  broker.decide = ({ retain }) => (retain ? "disconnect" : "accept");
  const bridge = await TestForwarder.start(broker.url, { stateTopic });
  await bridge.publish("sensors/a", "1");
  await bridge.waitUntilSent();
  expect(broker.accepted).toEqual(["1"]);
  expect(await bridge.waitForError()).toContain('the connection has ended at the state on "farm/pump/state"');
});

it("is not blamed for a wrong password, or for one lost connection", async () => {
  const broker = await OlderBroker.start();
  broker.decideConnect = () => "refuse";
  const bridge = await TestForwarder.start(broker.url, { stateTopic });
  expect(await bridge.waitForError()).not.toContain("will");
  await bridge.forwarder.close();
  let connects = 0;
  broker.decideConnect = () => {
    connects += 1;
    return connects === 1 ? "disconnect" : "accept";
  };
  await bridge.open();
  await expect.poll(() => broker.retained.get(stateTopic), patiently).toBe("online");
  expect(bridge.forwarder.readFigures().lastError).toBeUndefined();
});
