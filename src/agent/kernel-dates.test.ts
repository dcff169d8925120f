/** Dates of files and of WireGuard, on a board whose kernel's clock is a day behind the fleet's. */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { kernelDate } from "#lib/dates.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { boardTelemetrySchema } from "#protocol/telemetry/carriers.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { passTime, passTimeUntil } from "#test/support/lib/pass-time.ts";
import { SettableClock } from "#test/support/lib/settable-clock.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { PodLogs } from "./logs/pod-logs.ts";
import { MeasurementSender } from "./telemetry/send-measurements.ts";

const hourMs = 3_600_000;

function makeClocks(): { readonly kernel: VirtualClock; readonly clock: FleetClock } {
  const kernel = new VirtualClock(Date.now());
  return { kernel, clock: new FleetClock(kernel, kernel.nowMs() + 24 * hourMs) };
}

/** A board whose one removed container's log is to be kept for three hours. */
async function keepLog(clock: FleetClock): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "bramble-kept-"));
  const path = join(directory, "kept/home/deployments/web/web-1/main_0123456789ab_1_2_0_1.log");
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, "a line");
  const logs = new PodLogs({
    ...partContext(clock),
    runtime: new SimulatedRuntime({ clock, images: [] }),
    linkDirectory: join(directory, "links"),
    findKeptDirectory: async () => join(directory, "kept"),
    budget: { bytesMax: 1e6, ageMsMax: 3 * hourMs },
  });
  onTestFinished(() => logs.stop().then(() => rm(directory, { recursive: true })));
  return path;
}

it("keeps a removed container's log for its whole time", async () => {
  const { kernel, clock } = makeClocks();
  const path = await keepLog(clock);
  await passTime(kernel, 2 * hourMs, hourMs);
  expect(existsSync(path)).toBe(true);
  await passTimeUntil(kernel, hourMs, "the log is removed", () => !existsSync(path));
});

it("keeps a log on a board that starts in 2099", async () => {
  const kernel = new SettableClock(Date.UTC(2099, 0));
  const path = await keepLog(new FleetClock(kernel, Date.now()));
  await passTime(kernel.time, 2 * hourMs, hourMs);
  expect(existsSync(path)).toBe(true);
});

it("keeps a log for its whole time when the clock jumps a month ahead", async () => {
  const kernel = new SettableClock(Date.now());
  const path = await keepLog(new FleetClock(kernel, Date.now()));
  await passTime(kernel.time, hourMs, hourMs);
  kernel.set(kernel.nowMs() + 720 * hourMs);
  await passTime(kernel.time, 1.5 * hourMs, hourMs / 2);
  expect(existsSync(path)).toBe(true);
  await passTimeUntil(kernel.time, hourMs, "the log is removed", () => !existsSync(path));
});

it("reports how far the kernel's clock is behind, and the true age of a handshake", async () => {
  const { kernel, clock } = makeClocks();
  const amount = { usedBytes: 1, totalBytes: 2 };
  const link = { receivedBytes: 0, sentBytes: 0 };
  const reading = { cpu: { busyMs: 0, totalMs: 0 }, uptimeSeconds: 1, load1: 0, memory: amount, disk: amount, link };
  const peer = { ...link, node: "b2", handshakeMs: kernelDate(kernel.nowMs()) };
  const sent = Promise.withResolvers<Uint8Array>();
  const options = {
    clock,
    random: seededRandom(1),
    log: silentLogger,
    carrier: {
      sendTelemetry(payload: Uint8Array) {
        sent.resolve(payload);
        return payload.length;
      },
    },
    gauge: { read: async () => reading },
    mesh: { peers: async () => [peer] },
    podCount: () => 0,
    intervalMs: 15_000,
  };
  new MeasurementSender(options, new AbortController().signal);
  kernel.advance(10_000);
  expect(boardTelemetrySchema.parse(JSON.parse(new TextDecoder().decode(await sent.promise)))).toMatchObject({
    metrics: { clockBehindSeconds: 86_400 },
    mesh: { peers: [{ handshakeAgeSeconds: 10 }] },
  });
});
