/** Computes a board's published measurements from its readings. Pure. */

import { epochMs, type FleetDate, type KernelDate, kernelDate, kernelMs, msBetween } from "#lib/dates.ts";
import { sameJson } from "#lib/same-json.ts";
import type { BoardTelemetry, VolumeUse } from "#protocol/telemetry/carriers.ts";
import type { BoardConnection, NodeMesh, NodeMetrics } from "#protocol/telemetry/node-telemetry.ts";
import type { BoardReading, PeerTraffic } from "./ports.ts";

/** The number of WireGuard peers in a report. Those with the latest handshakes are listed; beyond `min`, only those with one. */
const peersListed = { min: 7, max: 32 };
const signalStepDb = 5;
const never = kernelDate(0);

/** One moment, by the fleet's date and by the kernel's. */
interface Dates {
  readonly now: FleetDate;
  readonly kernelNow: KernelDate;
}

/** Computes the Node's metrics. `before` is the previous reading, needed for the CPU usage. */
export function nodeMetrics(
  reading: BoardReading,
  before: BoardReading | undefined,
  { pods, now, kernelNow }: Dates & { readonly pods: number },
): NodeMetrics {
  const { cpu, memory, disk, diskLifeUsedPercent, link, temperatureCelsius, underVoltage, throttled, load1 } = reading;
  const cpuShare = before === undefined ? undefined : cpuBusyShare(before.cpu, cpu);
  const clockBehindSeconds = Math.round((epochMs(now) - kernelMs(kernelNow)) / 1000);
  return {
    measured: new Date(epochMs(now)).toISOString(),
    ...(clockBehindSeconds !== 0 && { clockBehindSeconds }),
    uptimeSeconds: Math.floor(reading.uptimeSeconds),
    ...(cpuShare !== undefined && { cpuShare }),
    load1,
    memory,
    disk,
    ...(diskLifeUsedPercent !== undefined && { diskLifeUsedPercent }),
    ...(temperatureCelsius !== undefined && { temperatureCelsius: roundToDigits(temperatureCelsius, 1) }),
    ...(underVoltage !== undefined && { underVoltage }),
    ...(throttled !== undefined && { throttled }),
    link,
    pods,
  };
}

export function meshMetrics(peers: readonly PeerTraffic[], { now, kernelNow }: Dates): NodeMesh {
  const latest = [...peers]
    .sort((one, other) => msBetween(one.handshakeMs ?? never, other.handshakeMs ?? never))
    .slice(0, peersListed.max)
    .filter(({ handshakeMs }, index) => handshakeMs !== undefined || index < peersListed.min);
  return {
    measured: new Date(epochMs(now)).toISOString(),
    peers: latest
      .map(({ node, endpoint, handshakeMs, receivedBytes, sentBytes }) => ({
        node,
        ...(endpoint !== undefined && { endpoint }),
        ...(handshakeMs !== undefined && {
          handshakeAgeSeconds: Math.max(0, Math.round(msBetween(handshakeMs, kernelNow) / 1000)),
        }),
        receivedBytes,
        sentBytes,
      }))
      .sort((one, other) => (one.node < other.node ? -1 : 1)),
  };
}

/** Rounds the signal. It keeps the reported value until it is a whole step away, because it wavers all the time. */
export function steadyConnection(read: BoardConnection, reported: BoardConnection | undefined): BoardConnection {
  if (read.signalDbm === undefined) return read;
  const before = reported?.network === read.network ? reported?.signalDbm : undefined;
  const isNear = before !== undefined && Math.abs(read.signalDbm - before) < signalStepDb;
  return { ...read, signalDbm: isNear ? before : signalStepDb * Math.round(read.signalDbm / signalStepDb) };
}

/** Keeps a volume's reported figures until one of them is a hundredth away, because a disk's free space wavers all the time. */
export function steadyVolumes(read: readonly VolumeUse[], reported: readonly VolumeUse[]): VolumeUse[] {
  const known = new Map(reported.map((use) => [use.volume, use]));
  const isNear = (value: number, before: number) => Math.abs(value - before) <= before / 100;
  return read.map((use) => {
    const before = known.get(use.volume);
    return before && isNear(use.usedBytes, before.usedBytes) && isNear(use.freeBytes, before.freeBytes) ? before : use;
  });
}

export type SteadyMeasurements = Pick<BoardTelemetry, "connection" | "ports" | "volumes">;

/** Keeps what has changed, and with `isRepeatDue` all that is not empty. Voters remember the rest. */
export function pickNews(
  now: SteadyMeasurements,
  before: SteadyMeasurements,
  isRepeatDue: boolean,
): SteadyMeasurements {
  const pick = <T>(value: T, known: T) =>
    !sameJson(value, known) || (isRepeatDue && !sameJson(value, [])) ? value : undefined;
  return {
    connection: pick(now.connection, before.connection),
    ports: pick(now.ports, before.ports),
    volumes: pick(now.volumes, before.volumes),
  };
}

/** Returns the CPU's busy share between two readings; undefined if no time has passed or the counters were reset. */
function cpuBusyShare(before: BoardReading["cpu"], after: BoardReading["cpu"]): number | undefined {
  const totalMs = after.totalMs - before.totalMs;
  const busyMs = after.busyMs - before.busyMs;
  if (totalMs <= 0 || busyMs < 0) return undefined;
  return roundToDigits(Math.min(1, busyMs / totalMs), 3);
}

function roundToDigits(value: number, digits: number): number {
  return Number(value.toFixed(digits));
}
