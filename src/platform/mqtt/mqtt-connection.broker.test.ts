import { afterEach, expect, it } from "vitest";
import { Door } from "#test/support/platform/mqtt/door.ts";
import { address, TestFleet } from "#test/support/platform/mqtt/test-fleet.ts";
import { systemClock } from "../host/system-clock.ts";
import { MqttConnection } from "./mqtt-connection.ts";

const fleet = await TestFleet.create();
afterEach(() => fleet.close());

it("a closed connection gives up its socket, also if the voter never answers again", async () => {
  const broker = await fleet.broker(await fleet.voter("b2"));
  const door = await Door.open(broker.port);
  fleet.atEnd(() => door.close());
  const up = Promise.withResolvers<void>();
  const connection = new MqttConnection({
    target: { endpoint: { host: address, port: door.port }, accepts: () => true },
    clientId: "voter/b1.0a1b2c3d",
    credentials: (await fleet.voter("b1")).credentials,
    clock: systemClock,
    onUp: up.resolve,
    onMessage: () => {},
    onDown: up.reject,
  });
  await up.promise;
  door.fallSilent();
  connection.close();
  await expect.poll(() => connection.socket?.destroyed).toBe(true);
});
