import { expect, it, onTestFinished } from "vitest";
import { passTime } from "../../../test/support/lib/pass-time.ts";
import { VirtualClock } from "../../../test/support/lib/virtual-clock.ts";
import { silentLogger } from "../../lib/logger.ts";
import { seededRandom } from "../../lib/random.ts";
import { boardTelemetrySchema } from "../../protocol/telemetry/carriers.ts";
import { MeasurementSender } from "./send-measurements.ts";

const amount = { usedBytes: 1, totalBytes: 2 };
const link = { receivedBytes: 0, sentBytes: 0 };
const reading = { cpu: { busyMs: 0, totalMs: 0 }, uptimeSeconds: 1, load1: 0, memory: amount, disk: amount, link };

it("sends the connection at first, when its signal has really changed, and with every 20th measurement", async () => {
  const clock = new VirtualClock();
  const ending = new AbortController();
  onTestFinished(() => ending.abort(new Error("the test is over")));
  const sent: (number | undefined)[] = [];
  const signalAt = (round: number) => (round < 10 ? -61 : -78) - 3 * (round % 2);
  new MeasurementSender(
    {
      clock,
      random: seededRandom(1),
      log: silentLogger,
      carrier: {
        sendTelemetry: (bytes) =>
          sent.push(boardTelemetrySchema.parse(JSON.parse(`${Buffer.from(bytes)}`)).connection?.signalDbm),
      },
      gauge: { read: async () => reading },
      mesh: { peers: async () => [] },
      connection: async () => ({ kind: "wifi", interface: "wlan0", network: "Barn", signalDbm: signalAt(sent.length) }),
      podCount: () => 0,
      intervalMs: 30_000,
    },
    ending.signal,
  );
  await passTime(clock, 30 * 30_000, 10_000);
  const rounds = Object.fromEntries([...sent.entries()].filter(([, signalDbm]) => signalDbm !== undefined));
  expect(rounds).toEqual({ 0: -60, 1: -60, 2: -60, 3: -60, 10: -80, 20: -80 });
});
