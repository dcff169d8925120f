/** One bridge as a process of its own, without a board. `BridgeProcess` starts it and gives it orders. */

import type { Route } from "#capabilities/bridges/board/forwarder.ts";
import { type OpenBridge, openBridge } from "#capabilities/bridges/linux/open-bridge.ts";
import { silentLogger } from "#lib/logger.ts";
import { v8Heap } from "#platform/host/heap-tuning.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import type { BridgeFigures } from "#protocol/telemetry/bridge-figures.ts";

export interface BridgeOpening {
  readonly directory: string;
  /** The destination's port on loopback. All topics are sent to it. */
  readonly destinationPort: number;
  readonly keptBytes: number;
  readonly send?: readonly Route[];
}

export type BridgeRequest =
  | { readonly type: "open"; readonly opening: BridgeOpening }
  | { readonly type: "fill"; readonly count: number; readonly payloadBytes: number }
  | { readonly type: "collectGarbage" | "report" };

export interface BridgeReport {
  /** The port for clients, on loopback. */
  readonly port: number;
  readonly figures: BridgeFigures;
  /** The bytes of JavaScript's objects and buffers. */
  readonly liveBytes: number;
}

const host = "127.0.0.1";
const fillStep = 1_000;
let bridge: OpenBridge;

async function open({ directory, destinationPort, keptBytes, send }: BridgeOpening): Promise<void> {
  bridge = await openBridge({
    directory,
    board: "pump",
    bridge: "farm/readings",
    settings: {
      destination: { url: `mqtt://${host}:${destinationPort}`, clientId: "pump" },
      send: send ?? [{ topic: "#", prefix: "bramble/" }],
      receive: [],
      keep: { bytes: keptBytes, ageMs: 86_400_000, inMemory: false },
      bytesPerSecond: 1e9,
    },
    isMetered: false,
    clock: systemClock,
    certainMs: Date.now,
    log: silentLogger,
    resolve: async () => ({ host, port: destinationPort }),
    findPod: () => "sensor",
    onProblem: () => {},
  });
  await bridge.listener.listen({ address: host, port: 0 });
}

async function fill(count: number, payloadBytes: number): Promise<void> {
  const message = { topic: "sensors/0", payload: Buffer.alloc(payloadBytes, "x"), qos: 1, retain: false } as const;
  for (let left = count; left > 0; left -= fillStep)
    await Promise.all(Array.from({ length: Math.min(left, fillStep) }, () => bridge.forwarder.append(message)));
}

async function serve(request: BridgeRequest): Promise<void> {
  if (request.type === "open") await open(request.opening);
  if (request.type === "fill") await fill(request.count, request.payloadBytes);
  if (request.type === "collectGarbage") v8Heap.tighten({ dropsCode: true });
  const port = bridge.listener.address?.port ?? 0;
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  const report: BridgeReport = { port, figures: bridge.forwarder.readFigures(), liveBytes: heapUsed + arrayBuffers };
  process.send?.(report);
}

process.on("message", (request: BridgeRequest) => void serve(request));
process.on("disconnect", () => process.exit());
