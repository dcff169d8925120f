import { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { DestinationConnection } from "./destination-connection.ts";

it.each([true, false])("ends only if acknowledgements pile up (the destination reads them: %s)", async (isReading) => {
  const stream = new Duplex({ read() {}, writev: (_chunks, done) => void (isReading && done()) });
  const connection = new DestinationConnection({
    stream,
    destination: { url: "mqtt://broker.example", clientId: "pump" },
    version: 4,
    sessionSeconds: 60,
    keepAliveSeconds: 30,
    timeoutMs: 20_000,
    clock: new VirtualClock(),
    onMessage() {},
  });
  stream.push(Buffer.of(0x20, 2, 0, 0));
  await connection.accepted;
  for (let count = 0; count < 70_000; count += 1) {
    connection.acknowledge(1);
    if (count % 1_000 === 0) await setImmediate();
  }
  expect(connection.isOver).toBe(!isReading);
});
