/** The bridges' own client beside mqtt.js: the processor time for a message to a broker. */
import { connect } from "node:net";
import { MqttClient } from "mqtt";
import { DestinationConnection } from "#capabilities/bridges/linux/destination/destination-connection.ts";
import type { Endpoint } from "#lib/endpoint.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { median } from "./statistics.ts";

const messagesInARound = 20_000;
const rounds = 5;
const inFlight = 20;
const topic = "farm/pump/sensors/soil";
const payload = Buffer.alloc(100, "x");
const userProperties = {
  "bramble-board": "pump",
  "bramble-number": "12345",
  "bramble-arrival": "2027-01-01T00:00:00.000Z",
  "bramble-via": "1x2y3z",
};

interface Client {
  publish(onAnswer: () => void): void;
  close(): void;
}

async function connectOwn(endpoint: Endpoint): Promise<Client> {
  const stream = connect({ ...endpoint, noDelay: true });
  const connection = new DestinationConnection({
    stream,
    destination: { url: "", clientId: "own" },
    version: 5,
    sessionSeconds: 0,
    keepAliveSeconds: 30,
    timeoutMs: 20_000,
    clock: systemClock,
    onMessage() {},
  });
  await connection.accepted;
  const packet = { cmd: "publish", topic, payload, qos: 1, dup: false, retain: false } as const;
  return {
    publish: (onAnswer) => connection.send(connection.prepare({ ...packet, properties: { userProperties } }), onAnswer),
    close: () => stream.destroy(),
  };
}

async function connectPackage(endpoint: Endpoint): Promise<Client> {
  const client = new MqttClient(() => connect({ ...endpoint, noDelay: true }), {
    protocolVersion: 5,
    reconnectPeriod: 0,
  });
  await new Promise((resolve) => client.once("connect", resolve));
  return {
    publish: (onAnswer) => client.publish(topic, payload, { qos: 1, properties: { userProperties } }, onAnswer),
    close: () => client.end(true),
  };
}

/** Returns the microseconds of processor time for each message. */
async function measureRound(client: Client): Promise<number> {
  const before = process.cpuUsage();
  const sendShare = async () => {
    for (let sent = 0; sent < messagesInARound / inFlight; sent += 1)
      await new Promise<void>((resolve) => client.publish(resolve));
  };
  await Promise.all(Array.from({ length: inFlight }, sendShare));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / messagesInARound;
}

export async function compareClients(endpoint: Endpoint): Promise<Record<string, number>> {
  const own = await connectOwn(endpoint);
  const mqttJs = await connectPackage(endpoint);
  const times = { own: [] as number[], mqttJs: [] as number[] };
  for (let round = 0; round < rounds; round += 1) {
    times.own.push(await measureRound(own));
    times.mqttJs.push(await measureRound(mqttJs));
  }
  own.close();
  mqttJs.close();
  const figures = { own: median(times.own), mqttJs: median(times.mqttJs) };
  console.log(
    `\nprocessor time for a message: own client ${figures.own.toFixed(0)} µs, mqtt.js ${figures.mqttJs.toFixed(0)} µs`,
  );
  return figures;
}
