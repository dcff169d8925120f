/** The bridge's client against Debian's Mosquitto. */
import { connect } from "node:net";
import { connectAsync } from "mqtt";
import { expect, it, onTestFinished } from "vitest";
import { systemClock } from "#platform/host/system-clock.ts";
import { Mosquitto } from "#test/support/platform/mqtt/mosquitto.ts";
import { ConnectionEnd } from "./connection-end.ts";
import { DestinationConnection } from "./destination-connection.ts";

const stop = new ConnectionEnd("stopped", "the test is over");
const toMessage = (text: string) => ({ topic: "state", payload: Buffer.from(text), retain: false });

async function start(version: 4 | 5) {
  const broker = await Mosquitto.startWith("allow_anonymous true\nmessage_size_limit 500");
  const other = await connectAsync({ ...broker.endpoint, protocolVersion: 5, reconnectPeriod: 0 });
  const connection = new DestinationConnection({
    stream: connect(broker.endpoint),
    destination: { url: "", clientId: "pump" },
    version,
    sessionSeconds: 60,
    keepAliveSeconds: 30,
    will: toMessage("offline"),
    timeoutMs: 20_000,
    clock: systemClock,
    onMessage() {},
  });
  onTestFinished(async () => {
    connection.end(stop);
    await other.endAsync(true);
    await broker.close();
  });
  await connection.accepted;
  return { connection, other };
}

it.each([4, 5] as const)("answers each request, and can leave its will at a stop (version %i)", async (version) => {
  const { connection, other } = await start(version);
  const states: string[] = [];
  await other.on("message", (_, payload) => states.push(String(payload))).subscribeAsync("state");
  const grantedSeconds = version === 5 ? 60 : undefined;
  expect(connection.session).toEqual({ isPresent: false, requestedSeconds: 60, grantedSeconds });
  expect(await connection.subscribe({ topic: "commands", qos: 1 })).toBe(1);
  expect(await connection.unsubscribe("commands")).toBe(0);
  expect(await connection.publish(toMessage("online"))).toBe(0);
  connection.end(stop, { publishesWill: true });
  expect(await connection.subscribe({ topic: "commands", qos: 1 })).toBeUndefined();
  await expect.poll(() => states).toEqual(["online", "offline"]);
});

it("reads the refusal of a large message, at which mqtt.js fails", async () => {
  const { connection, other } = await start(5);
  expect(await connection.publish(toMessage("x".repeat(600)))).toBe(0x95);
  const failure = new Promise<Error>((resolve) => other.once("error", resolve));
  other.publish("state", "x".repeat(600), { qos: 1 }, () => {});
  expect((await failure).message).toContain("Invalid puback reason code");
});
