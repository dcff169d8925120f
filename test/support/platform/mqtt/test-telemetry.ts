/** A telemetry broker on loopback whose readers are known by name, and real clients that read there. */
import { connect as connectMqtt, type IClientOptions, type MqttClient } from "mqtt";
import type { Identity } from "#api/exchange.ts";
import { clientIdentity } from "#apiserver/authentication/authenticate.ts";
import { silentLogger } from "#lib/logger.ts";
import { TelemetryBroker } from "#platform/mqtt/telemetry/telemetry-broker.ts";
import { rightsToSubscribe } from "#protocol/telemetry/topic-rights.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { address, type TestFleet, type TestVoter } from "./test-fleet.ts";

export const root = "bramble/home/telemetry/v1";

/** Ada may list all that there is, Bob the pods of `shop` alone. */
const users: Record<string, Identity> = {
  "token-of-ada": { user: "ada", groups: ["system:masters"] },
  "token-of-bob": { user: "bob", groups: [] },
};

export async function startTelemetry(fleet: TestFleet, voter: TestVoter) {
  const clock = new VirtualClock();
  const good = new Map(Object.entries(users));
  let hasFailed = false;
  const broker = await TelemetryBroker.start({
    address,
    port: 0,
    credentials: voter.credentials,
    certifiedUser: clientIdentity,
    gate: {
      async ofToken(token) {
        if (hasFailed) throw new Error("no leader");
        return good.get(token);
      },
      async mayHear({ groups }, filter) {
        if (hasFailed) throw new Error("no leader");
        const rights = rightsToSubscribe("home", filter);
        if (rights === undefined) return false;
        if (groups.includes("system:masters")) return true;
        return rights.every(({ resource, namespace }) => resource === "pods" && namespace === "shop");
      },
    },
    clock,
    logger: silentLogger,
  });
  fleet.atEnd(() => broker.close());
  const fail = () => {
    hasFailed = true;
  };
  return { broker, clock, good, fail };
}

export interface Reader {
  readonly client: MqttClient;
  /** `topic payload`, with `retained` where it was. */
  readonly heard: string[];
  closed: boolean;
  refusal: string | undefined;
  /** Why the broker ended the connection, in MQTT 5. */
  goodbye: number | undefined;
}

/** Ada, speaking MQTT 3.1.1, unless `options` say otherwise. */
export function read(fleet: TestFleet, voter: TestVoter, port: number, options: IClientOptions = {}): Reader {
  const client = connectMqtt({
    host: address,
    port,
    protocol: "mqtts",
    ca: voter.credentials.caPem,
    protocolVersion: 4,
    reconnectPeriod: 0,
    clientId: "reader",
    username: "anybody",
    password: "token-of-ada",
    checkServerIdentity: () => undefined,
    ...options,
  } as IClientOptions);
  fleet.atEnd(() => client.end(true));
  const reader: Reader = { client, heard: [], closed: false, refusal: undefined, goodbye: undefined };
  client.on("message", (topic, payload, { retain }) => {
    reader.heard.push(`${topic.slice(root.length + 1)} ${payload}${retain ? " retained" : ""}`);
  });
  client.on("close", () => {
    reader.closed = true;
  });
  client.on("disconnect", ({ reasonCode }) => {
    reader.goodbye = reasonCode;
  });
  client.on("error", (error) => {
    reader.refusal = error.message;
  });
  return reader;
}

export const connected = (reader: Reader) => eventually("the reader is in", () => reader.client.connected);
export const closed = (reader: Reader) => eventually("the reader is out", () => reader.closed);

/** What SUBACK says of each filter. */
export function subscribe(reader: Reader, ...filters: string[]): Promise<number[]> {
  return new Promise((resolve, reject) => {
    reader.client.subscribe(filters, (_, __, packet) => {
      if (packet === undefined) reject(new Error("no answer"));
      else resolve(packet.granted.map(Number));
    });
  });
}
