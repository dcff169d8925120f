import { expect, it, onTestFinished } from "vitest";
import { Mosquitto } from "#test/support/platform/mqtt/mosquitto.ts";
import { connectBroker } from "./broker-session.ts";

it("a message above the broker's limit ends the session, with its topic and the limit", async () => {
  const mosquitto = await Mosquitto.startWith("allow_anonymous true\nmax_packet_size 500", {});
  onTestFinished(() => mosquitto.close());
  const url = `mqtt://${mosquitto.endpoint.host}:${mosquitto.endpoint.port}`;
  const session = await connectBroker({ url }, { clientId: "home" }, new AbortController().signal);
  session.send("small", Buffer.alloc(400), false);
  await session.publishAcknowledged("still", "open", false);
  session.send("large", Buffer.alloc(600), false);
  expect(await session.ended).toContain("it takes 500 bytes at most, and large has more: raise its limit");
});
