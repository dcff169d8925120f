/** A reader of the public topics whose connection is in memory. */
import { duplexPair } from "node:stream";
import { onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { MqttServer } from "#platform/mqtt/server/mqtt-server.ts";
import { readerLimits, TelemetryReader } from "#platform/mqtt/telemetry/telemetry-reader.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";

/** Returns the broker's reader, and the client's end. The token `good` may read all but `secret/#`. */
export function connectInMemory(retained: ReadonlyMap<string, string>, connectTimeout = readerLimits.connectTimeout) {
  const [socket, clientEnd] = duplexPair();
  const clock = new VirtualClock();
  const server = new MqttServer({ ...readerLimits, connectTimeout });
  const reader = new TelemetryReader({
    socket,
    certified: () => undefined,
    gate: {
      async ofToken(token) {
        if (token === "unjudged") throw new Error("no leader");
        return token === "good" ? { user: "ada", groups: [] } : undefined;
      },
      mayHear: async (_, filter) => !filter.startsWith("secret"),
    },
    retained,
    onAccepted() {},
    clock,
    logger: silentLogger,
  });
  void server.start();
  server.serve(reader);
  onTestFinished(() => server.close());
  return { reader, clientEnd, clock };
}
