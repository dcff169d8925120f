/**
 * The same traffic through a bridge of Mosquitto and through one of Bramble, each to a Mosquitto of its own. Every
 * difference that these tests expect is in the table of docs/design/bridges.md.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync, type IClientOptions, type IClientPublishOptions, type IPublishPacket } from "mqtt";
import { describe, expect, it, onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { Door } from "#test/support/platform/mqtt/door.ts";
import { Mosquitto } from "#test/support/platform/mqtt/mosquitto.ts";
import { address } from "#test/support/platform/mqtt/test-fleet.ts";
import { openBridge } from "./open-bridge.ts";

const patiently = { timeout: 30_000 };
const stateTopic = "state/shed";
const retained = { qos: 1, retain: true } as const;

async function startMosquitto(...lines: string[]): Promise<Mosquitto> {
  const broker = await Mosquitto.startWith(["allow_anonymous true", "set_tcp_nodelay true", ...lines].join("\n"));
  onTestFinished(() => broker.close());
  return broker;
}

/** Each starts a bridge that sends `up/#` and `both/#`, and receives `down/#` and `both/#`. It returns the port for pods. */
const bridges = {
  async Mosquitto(destinationPort: number): Promise<number> {
    const broker = await startMosquitto(
      "connection destination",
      `address ${address}:${destinationPort}`,
      "bridge_protocol_version mqttv50",
      `notification_topic ${stateTopic}`,
      "restart_timeout 1",
      'topic up/# out 2 "" farm/',
      'topic down/# in 2 "" farm/',
      'topic both/# both 2 "" farm/',
    );
    return broker.endpoint.port;
  },
  async Bramble(destinationPort: number, received = ["down/#", "both/#"]): Promise<number> {
    const directory = await mkdtemp(join(tmpdir(), "bramble-bridge-"));
    const toRoutes = (...topics: string[]) => topics.map((topic) => ({ topic, prefix: "farm/" }));
    const bridge = await openBridge({
      directory,
      board: "shed",
      bridge: "farm/readings",
      settings: {
        destination: { url: `mqtt://${address}:${destinationPort}`, clientId: "shed" },
        send: toRoutes("up/#", "both/#"),
        receive: toRoutes(...received),
        stateTopic,
        keep: { bytes: 2 ** 23, ageMs: 3_600_000, inMemory: false },
      },
      isMetered: false,
      clock: systemClock,
      certainMs: Date.now,
      log: silentLogger,
      resolve: async (host, port) => ({ host, port }),
      findPod: () => "sensor",
      onProblem: ({ message }) => expect.unreachable(message),
    });
    onTestFinished(async () => {
      await bridge.close();
      await rm(directory, { recursive: true });
    });
    await bridge.listener.listen({ address, port: 0 });
    return bridge.listener.address?.port ?? 0;
  },
};

async function connect(port: number, options: IClientOptions = {}) {
  const client = await connectAsync({ host: address, port, protocolVersion: 5, reconnectPeriod: 0, ...options });
  onTestFinished(() => client.endAsync(true));
  const packets: IPublishPacket[] = [];
  client.on("message", (_, __, packet) => packets.push(packet));
  return { client, packets };
}

/** A client at one end of the bridge. `prefix` is left out of the topics that it publishes and lists. */
async function openEnd(port: number, prefix: string) {
  const { client, packets } = await connect(port);
  const describePacket = ({ topic, payload, retain }: IPublishPacket) =>
    `${topic.slice(prefix.length)}=${payload}${retain ? " retained" : ""}`;
  const filters = ["up", "down", "both"].map((direction) => `${prefix}${direction}/#`);
  await client.subscribeAsync(filters, { qos: 2, nl: true, rap: true });
  return {
    port,
    packets,
    publish: (topic: string, text: string, options: IClientPublishOptions = { qos: 1 }) =>
      client.publishAsync(prefix + topic, text, options),
    /** Removes the packets that have arrived, and lists those that are no markers. */
    take: () => packets.splice(0).flatMap((packet) => (packet.topic.endsWith("marker") ? [] : describePacket(packet))),
    async listRetained() {
      const late = await connect(port);
      await late.client.subscribeAsync(filters);
      // The answer to a further request follows the retained messages.
      await late.client.unsubscribeAsync(filters);
      return late.packets.map(describePacket).sort();
    },
  };
}
type End = Awaited<ReturnType<typeof openEnd>>;

/** Waits until the earlier messages in one direction have arrived. Repeats the marker, as the bridge may not listen yet. */
async function passMarker(from: End, to: End, topic: string): Promise<void> {
  const text = String(performance.now());
  await eventually("a marker has passed the bridge", async () => {
    await from.publish(`${topic}/marker`, text);
    return to.packets.some(({ payload }) => String(payload) === text);
  });
}

describe.each(["Mosquitto", "Bramble"] as const)("a bridge of %s", (kind) => {
  const choose = <T>(expected: Record<typeof kind, T>) => expected[kind];

  async function start() {
    const destination = await startMosquitto();
    const door = await Door.open(destination.endpoint.port);
    onTestFinished(() => door.close());
    const hub = await openEnd(destination.endpoint.port, "farm/");
    const watcher = await connect(hub.port);
    await watcher.client.subscribeAsync(stateTopic, { qos: 1, rap: true });
    await hub.publish("down/earlier", "1", retained);
    const pod = await openEnd(await bridges[kind](door.port), "");
    const settle = async () => {
      await passMarker(hub, pod, "both");
      await passMarker(pod, hub, "both");
      await passMarker(hub, pod, "down");
    };
    await settle();
    pod.take();
    hub.take();
    const readState = () =>
      watcher.packets.map(({ payload, retain }) => `${payload}${retain ? " retained" : ""}`).at(-1);
    const cutLink = async () => {
      door.shut();
      await expect.poll(readState, patiently).toBe(choose({ Mosquitto: "0 retained", Bramble: "offline retained" }));
    };
    return { destination, door, hub, pod, settle, readState, cutLink };
  }

  it("carries each topic in its direction only, in order, and without echoes", async () => {
    const { hub, pod, settle } = await start();
    for (const topic of ["up/a", "down/a", "both/a", "other/a", "up/b"]) await pod.publish(topic, "pod");
    for (const topic of ["up/a", "down/a", "both/a", "other/a", "down/b"]) await hub.publish(topic, "hub");
    await settle();
    expect(hub.take()).toEqual(["up/a=pod", "both/a=pod", "up/b=pod"]);
    expect(pod.take()).toEqual(["down/a=hub", "both/a=hub", "down/b=hub"]);
  });

  it("sets, replaces and removes retained messages in both directions", async () => {
    const { hub, pod, settle } = await start();
    const setAndRemove = async (end: End, direction: string) => {
      for (const text of ["old", "new"]) await end.publish(`${direction}/kept`, text, retained);
      await end.publish(`${direction}/kept`, "not retained");
      for (const text of ["set", ""]) await end.publish(`${direction}/removed`, text, retained);
    };
    await setAndRemove(pod, "up");
    await setAndRemove(hub, "down");
    await pod.publish("both/mode", "pod", retained);
    await settle();
    await hub.publish("both/mode", "hub", retained);
    await settle();
    const expected = ["both/mode=hub", "down/earlier=1", "down/kept=new", "up/kept=new"].map(
      (text) => `${text} retained`,
    );
    expect([await hub.listRetained(), await pod.listRetained()]).toEqual([expected, expected]);
  });

  it("passes on properties unchanged, and the qualities", async () => {
    const { hub, pod } = await start();
    const properties = {
      contentType: "text/plain",
      responseTopic: "down/answer",
      correlationData: Buffer.from("7"),
      userProperties: { unit: "C" },
    };
    for (const qos of [0, 1, 2] as const) {
      await pod.publish("up/a", String(qos), { qos, properties });
      await hub.publish("down/a", String(qos), { qos, properties });
    }
    const listArrived = ({ packets }: End) => packets.filter(({ topic }) => topic.endsWith("/a"));
    await expect
      .poll(() => [...listArrived(hub), ...listArrived(pod)], patiently)
      .toMatchObject(Array(6).fill({ properties }));
    const qualities = [hub, pod].map((end) => listArrived(end).map(({ qos }) => qos));
    expect(qualities[0]).toEqual(choose({ Mosquitto: [0, 1, 2], Bramble: [1, 1, 1] }));
    expect(qualities[1]).toEqual(choose({ Mosquitto: [0, 1, 2], Bramble: [0, 1, 1] }));
  });

  it("passes on the will of a pod", async () => {
    const { hub, pod } = await start();
    const { client } = await connect(pod.port, {
      will: { topic: "up/state", payload: Buffer.from("gone"), ...retained },
    });
    client.stream.destroy();
    await expect.poll(() => hub.listRetained(), patiently).toContain("up/state=gone retained");
  });

  it("shows an outage on its state topic, and catches up after it", async () => {
    const { door, hub, pod, settle, readState, cutLink } = await start();
    await pod.publish("up/mode", "dry", retained);
    await settle();
    hub.take();
    await cutLink();
    await pod.publish("up/a", "quality 0", { qos: 0 });
    await pod.publish("up/a", "quality 1");
    await hub.publish("down/a", "command");
    door.reopen();
    await expect.poll(readState, patiently).toBe(choose({ Mosquitto: "1 retained", Bramble: "online retained" }));
    await settle();
    // A cut may repeat a message.
    const takeDistinct = (end: End) => [...new Set(end.take())].sort();
    expect(takeDistinct(hub)).toEqual(
      choose({ Mosquitto: ["up/a=quality 1", "up/mode=dry retained"], Bramble: ["up/a=quality 0", "up/a=quality 1"] }),
    );
    // Mosquitto 2.0 gets the command only after a very short outage.
    expect(takeDistinct(pod)).toEqual(
      choose({ Mosquitto: expect.arrayContaining(["down/earlier=1 retained"]), Bramble: ["down/a=command"] }),
    );
  });

  it("subscribes again, and repeats its retained messages, at a destination that has forgotten everything", async () => {
    const { destination, pod, settle } = await start();
    await pod.publish("up/mode", "dry", retained);
    await settle();
    await destination.kill();
    await destination.restart();
    const hub = await openEnd(destination.endpoint.port, "farm/");
    await passMarker(hub, pod, "down");
    await passMarker(pod, hub, "up");
    expect(await hub.listRetained()).toEqual(["up/mode=dry retained"]);
  });
});

it("a bridge that only sends repeats its retained messages for a destination that has lost them, and for no other", async () => {
  const destination = await startMosquitto();
  const door = await Door.open(destination.endpoint.port);
  onTestFinished(() => door.close());
  let hub = await openEnd(destination.endpoint.port, "farm/");
  const pod = await openEnd(await bridges.Bramble(door.port, []), "");
  for (const text of ["wet", "dry"]) await pod.publish("up/mode", text, retained);
  for (const text of ["set", ""]) await pod.publish("up/removed", text, retained);
  await pod.publish("other/mode", "local", retained);
  await passMarker(pod, hub, "up");

  await destination.kill();
  await destination.restart();
  hub = await openEnd(destination.endpoint.port, "farm/");
  await expect.poll(() => hub.listRetained(), patiently).toEqual(["up/mode=dry retained"]);
  await passMarker(pod, hub, "up");
  hub.take();

  door.shut();
  door.reopen();
  // The second marker is queued after the new connection has begun.
  await passMarker(pod, hub, "up");
  await passMarker(pod, hub, "up");
  expect(hub.take()).toEqual([]);
});
