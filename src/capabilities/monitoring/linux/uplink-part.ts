/** Counts the bytes that cross the board's uplink, for `bramble uplink`. A board without a default route starts no process for it. */

import { readFile } from "node:fs/promises";
import { isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { bridgeDestinationFeed, streamServersList, trafficFeed, uplinkUseService } from "#agent/agent-services.ts";
import { textServer } from "#agent/streams/stream-servers.ts";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { type Endpoint, formatEndpoint } from "#lib/endpoint.ts";
import { messageOf } from "#lib/errors.ts";
import { forgetOldest } from "#lib/forget-oldest.ts";
import { formatPrefix } from "#lib/ipv4.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type ContextFor, definePart, startLoop } from "#platform/board/board-part.ts";
import { readKernelFile } from "#platform/host/measurements/kernel-text.ts";
import { defaultLink } from "#platform/host/network/default-link.ts";
import { lanLinks } from "#platform/host/network/own-address.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import { type UplinkRecord, type UplinkUse, uplinkRecordSchema } from "#protocol/telemetry/node-telemetry.ts";
import {
  addToMonthlyUse,
  noBytes,
  noPayload,
  noWireBytes,
  type PayloadBytes,
  splitBytesByPurpose,
  totalBytes,
} from "../board/uplink/plan.ts";
import { renderUplinkTable, takeUplinkCounts } from "./uplink-counters.ts";

/** How often the default route is checked. It may appear late, so this is more often than the counters are read. */
const routeCheckMs = 15 * pulseMs;
const countMs = 225 * pulseMs;
/** The most bytes that a power cut can lose from the count. An idle board needs days to reach this. */
const unsavedBytesMax = 20e6;
const brokersMax = 32;

const notSaved: Fault = {
  reason: "UplinkNotSaved",
  message: "the board cannot save the traffic counters of its uplink",
  remedy: "free space on its disk, or replace the card; see bramble doctor on the board",
  condition: "Degraded",
};

const needs = { traffic: trafficFeed, brokers: bridgeDestinationFeed };
type Context = ContextFor<typeof needs>;

export const uplinkPart = definePart({
  name: "uplink",
  needs,
  gives: { last: uplinkUseService, streams: streamServersList },
  start: startUplink,
});

async function startUplink(context: Context) {
  const { board, clock, services } = context;
  const path = join(board.directory.path, "uplink.json");
  const isOwnHome = board.identity.voterId !== undefined && board.identity.sharedBroker === undefined;
  let use = addToMonthlyUse(await readSavedUsage(path), noBytes, epochMs(clock.now()));
  let payload: Record<keyof PayloadBytes, number> = { ...noPayload };
  const brokers = new Map<string, Endpoint>();
  let sparedBytes = 0;
  let unsavedBytes = 0;
  let dueAtMs = 0;
  let applied: string | undefined;
  let problem: string | undefined;

  async function collectCounters(table: string | undefined): Promise<void> {
    let wire = noWireBytes;
    try {
      const counted = (table ?? applied) === undefined ? undefined : await takeUplinkCounts(runCommand);
      wire = counted ?? wire;
      if (table !== undefined && (table !== applied || counted === undefined))
        await runCommand(["nft", "-f", "-"], table);
      problem = undefined;
    } catch (thrown) {
      problem = `the kernel does not count packets: ${messageOf(thrown)}`.slice(0, 1_000);
    }
    applied = table;
    const more = splitBytesByPurpose(wire, payload, isOwnHome);
    payload = { ...noPayload };
    unsavedBytes += totalBytes(more) + sparedBytes;
    use = addToMonthlyUse(use, more, epochMs(clock.now()), sparedBytes);
    sparedBytes = 0;
    dueAtMs = clock.monotonicMs() + countMs;
  }

  async function saveUsage(): Promise<void> {
    await writeDurably(path, JSON.stringify(use));
    unsavedBytes = 0;
  }

  const reconcile = async () => {
    const table = desiredCounterTable(context, [...brokers.values()]);
    if (table !== applied || clock.monotonicMs() >= dueAtMs || payload.registry + sparedBytes > unsavedBytesMax)
      await collectCounters(table);
    if (unsavedBytes > unsavedBytesMax) await saveUsage();
    return { againMs: msUntilNextInterval(clock, routeCheckMs) };
  };
  const loop = startLoop({ name: "uplink", failure: notSaved, reconcile }, context);
  const last = (): UplinkUse => {
    const { otherMonths: _, ...current } = use;
    return { ...current, ...(problem !== undefined && { problem }) };
  };
  services.traffic.subscribe(({ kind, bytes }) => {
    if (kind === "saved") sparedBytes += bytes;
    else payload[kind] += bytes;
  });
  services.brokers.subscribe((broker) => {
    if (!isIPv4(broker.host) || brokers.has(formatEndpoint(broker))) return;
    brokers.set(formatEndpoint(broker), broker);
    forgetOldest(brokers, brokersMax);
    loop.wake();
  });
  return {
    last,
    streams: {
      uplink: textServer(async () => {
        dueAtMs = 0;
        loop.wake();
        await loop.whenIdle();
        return JSON.stringify({ ...use, problem });
      }),
    },
    async stop() {
      await loop.stop();
      // Reads the kernel's counters one last time, because a reboot loses them.
      await collectCounters(applied);
      if (unsavedBytes > 0)
        await saveUsage().catch((thrown: unknown) => context.log.warn(notSaved.message, { error: messageOf(thrown) }));
    },
  };
}

/** Reads the saved monthly usage, or starts at zero if the file is unreadable. */
async function readSavedUsage(path: string): Promise<UplinkRecord> {
  return jsonAs(uplinkRecordSchema, await readFile(path, "utf8").catch(() => "")) ?? { month: "", bytes: noBytes };
}

function desiredCounterTable({ board: { identity } }: Context, brokers: readonly Endpoint[]): string | undefined {
  const link = defaultLink(readKernelFile("/proc/self/net/route"));
  if (link === undefined) return undefined;
  const { api, mqtt, telemetry, wireguard } = identity.ports;
  const shared = Number(URL.parse(identity.sharedBroker?.url ?? "")?.port || mqtt);
  const lans = lanLinks(networkInterfaces()).map(({ prefix }) => formatPrefix(prefix));
  return renderUplinkTable({ link, lans, meshPort: wireguard, controlPorts: [api, mqtt, telemetry, shared], brokers });
}
