import { expect, it, onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { type BoardTelemetry, boardTelemetrySchema } from "#protocol/telemetry/carriers.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { MeasurementSender, type MeasurementSenderOptions } from "./send-measurements.ts";

const amount = { usedBytes: 1, totalBytes: 2 };
const link = { receivedBytes: 0, sentBytes: 0 };
const reading = { cpu: { busyMs: 0, totalMs: 0 }, uptimeSeconds: 1, load1: 0, memory: amount, disk: amount, link };

/** Returns what `pick` finds in 30 measurements, by their rounds. */
async function measure(
  gauges: (round: () => number) => Partial<MeasurementSenderOptions>,
  pick: (telemetry: BoardTelemetry) => number | undefined,
) {
  const clock = new VirtualClock();
  const ending = new AbortController();
  onTestFinished(() => ending.abort(new Error("the test is over")));
  const sent: (number | undefined)[] = [];
  new MeasurementSender(
    {
      clock,
      random: seededRandom(1),
      log: silentLogger,
      carrier: {
        sendTelemetry: (bytes) => sent.push(pick(boardTelemetrySchema.parse(JSON.parse(`${Buffer.from(bytes)}`)))),
      },
      gauge: { read: async () => reading },
      mesh: { peers: async () => [] },
      podCount: () => 0,
      intervalMs: 30_000,
      ...gauges(() => sent.length),
    },
    ending.signal,
  );
  await passTime(clock, 30 * 30_000, 10_000);
  return Object.fromEntries([...sent.entries()].filter(([, value]) => value !== undefined));
}

it("sends the connection at first, when its signal has really changed, and with every 20th measurement", async () => {
  const signalAt = (round: number) => (round < 10 ? -61 : -78) - 3 * (round % 2);
  const rounds = await measure(
    (round) => ({
      connection: async () => ({ kind: "wifi", interface: "wlan0", network: "Barn", signalDbm: signalAt(round()) }),
    }),
    ({ connection }) => connection?.signalDbm,
  );
  expect(rounds).toEqual({ 0: -60, 1: -60, 2: -60, 3: -60, 10: -80, 20: -80 });
});

it("sends the use of volumes as seldom, and says once that the last volume is gone", async () => {
  const useAt = (round: number) => ({ volume: "a", usedBytes: round < 10 ? 1_000 : 2_000, freeBytes: 9_000 - round });
  const rounds = await measure(
    (round) => ({ volumes: async () => (round() < 25 ? [useAt(round())] : []) }),
    ({ volumes }) => volumes && (volumes[0]?.usedBytes ?? 0),
  );
  expect(rounds).toEqual({ 0: 1_000, 1: 1_000, 2: 1_000, 3: 1_000, 10: 2_000, 20: 2_000, 25: 0 });
});
