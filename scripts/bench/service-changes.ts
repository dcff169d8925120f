/** What one change of an endpoint costs a voter with 200 boards, and each board, before its rules: with few Services and many. */
import { FleetHolder } from "../../src/agent/link/fleet-holder.ts";
import { ServicePublisher } from "../../src/agent/services/service-publisher.ts";
import { TestSliceStore } from "../../src/agent/testing/test-board.ts";
import { endpointSliceResource } from "../../src/api/kinds/discovery/endpoint-slice.ts";
import { FleetSender } from "../../src/boards/fleet-part/fleet-sender.ts";
import { FleetStream } from "../../src/boards/fleet-part/fleet-stream.ts";
import { endpointSliceForBoards, serviceForBoards } from "../../src/boards/fleet-part/reductions.ts";
import { makeService } from "../../src/client/testing/objects.ts";
import { VirtualClock } from "../../src/lib/testing/virtual-clock.ts";
import { sliceKey } from "../../src/protocol/board-link.ts";
import { fleetMessageSchema } from "../../src/protocol/fleet-part.ts";
import type { BenchRun } from "./bench-run.ts";
import { median } from "./statistics.ts";

const boardCount = 200;
const endpointsEach = 3;

export async function serviceChanges(bench: BenchRun): Promise<void> {
  const changes = bench.quick ? 200 : 2_000;
  // Once for nothing: code that runs for the first time is slow.
  await measure(10, changes);
  console.log(`ms for one endpoint that changes   voter, ${boardCount} boards   each board`);
  const figures: Record<string, { readonly voterMs: number; readonly boardMs: number }> = {};
  for (const services of [10, 1_000, 5_000]) {
    const { voterMs, boardMs } = await measure(services, changes);
    figures[services] = { voterMs, boardMs };
    const columns = [voterMs, boardMs].map((ms) => ms.toFixed(3).padStart(16));
    console.log(`${`${services} Services`.padEnd(30)}${columns.join("")}`);
  }
  bench.keep({ figures });
}

async function measure(services: number, changes: number) {
  const clock = new VirtualClock();
  const stream = new FleetStream("bench");
  const sent: Uint8Array[] = [];
  const send = (board: string, _kind: string, payload: Uint8Array) => {
    if (board === "b0") sent.push(payload);
  };
  const caughtUp = async () => {};
  const sender = new FleetSender({ links: { send }, stream, caughtUp, namespacesOn: () => new Set(), clock });
  const holder = new FleetHolder(new TestSliceStore(), false);
  const teller = new ServicePublisher("b0", () => {});
  teller.engineWasRead();
  const put = (object: ReturnType<typeof endpointSliceForBoards>) => {
    if (object !== undefined) stream.set(sliceKey(object), object);
  };
  const receive = () => {
    for (const payload of sent.splice(0)) {
      const message: unknown = JSON.parse(new TextDecoder().decode(payload));
      teller.fleetChanged(holder.applyMessage(fleetMessageSchema.parse(message)));
      if (holder.question !== undefined) sender.answer("b0", holder.question);
    }
  };

  for (let at = 0; at < services; at += 1) {
    put(serviceForBoards(makeService(`s${at}`), []));
    put(endpointSliceForBoards(makeSlice(at, 0)));
  }
  for (let board = 0; board < boardCount; board += 1) sender.startSession(`b${board}`, holder.stateForHello());
  await new Promise((resolve) => setImmediate(resolve));
  while (sent.length > 0) receive();

  const times: { readonly voterMs: number; readonly boardMs: number }[] = [];
  for (let change = 1; change <= changes; change += 1) {
    const slice = makeSlice(change % services, change);
    const startMs = performance.now();
    put(endpointSliceForBoards(slice));
    sender.scheduleFlush();
    clock.advance(20);
    const sentMs = performance.now();
    receive();
    times.push({ voterMs: sentMs - startMs, boardMs: performance.now() - sentMs });
  }
  return { voterMs: median(times.map((one) => one.voterMs)), boardMs: median(times.map((one) => one.boardMs)) };
}

function makeSlice(service: number, change: number) {
  return endpointSliceResource.schema.parse({
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { name: `s${service}-1`, namespace: "default", labels: { "kubernetes.io/service-name": `s${service}` } },
    addressType: "IPv4",
    ports: [{ name: "", port: 8080 }],
    endpoints: Array.from({ length: endpointsEach }, (_, board) => ({
      addresses: [board === 0 ? `10.42.${change >> 8}.${change & 255}` : `10.99.0.${board}`],
      conditions: { ready: true, serving: true, terminating: false },
      nodeName: `b${board + 1}`,
    })),
  });
}
