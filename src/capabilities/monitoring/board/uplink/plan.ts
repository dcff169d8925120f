/** Divides the bytes that have crossed a board's uplink among their purposes. Pure. */
import type { UplinkRecord, UplinkUse } from "#protocol/telemetry/node-telemetry.ts";

export type UplinkBytes = UplinkUse["bytes"];

/** The kernel's counts of traffic beyond the LAN, including headers. `mesh`, `control` and `readings` are parts of `own`. */
export interface WireBytes {
  readonly own: number;
  readonly mesh: number;
  readonly control: number;
  readonly readings: number;
  readonly forwarded: number;
}

/** This process's payload counts for the same period, for all destinations. */
export interface PayloadBytes {
  readonly registry: number;
  readonly otherSite: number;
  readonly upload: number;
  readonly telemetry: number;
  /** The bytes of all streams, including uploads. */
  readonly streams: number;
}

export const noWireBytes: WireBytes = { own: 0, mesh: 0, control: 0, readings: 0, forwarded: 0 };
export const noPayload: PayloadBytes = { registry: 0, otherSite: 0, upload: 0, telemetry: 0, streams: 0 };
export const noBytes: UplinkBytes = { images: 0, fleet: 0, telemetry: 0, logs: 0, readings: 0, pods: 0, other: 0 };

/** Divides traffic by purpose. `isOwnHome`: the board runs its own broker, so telemetry and logs stay local. */
export function splitBytesByPurpose(wire: WireBytes, payload: PayloadBytes, isOwnHome: boolean): UplinkBytes {
  // Blobs that the mesh has not carried went through a voter: at its API port, or else at a forwarded port or a proxy's.
  const relayed = Math.max(0, payload.otherSite - wire.mesh);
  const relayedAtApiPort = relayed <= wire.control ? relayed : 0;
  const control = wire.control - relayedAtApiPort;
  const upload = Math.min(control, payload.upload);
  const logs = isOwnHome ? 0 : Math.min(control - upload, Math.max(0, payload.streams - payload.upload));
  const telemetry = isOwnHome ? 0 : Math.min(control - upload - logs, payload.telemetry);
  return {
    images: payload.registry + payload.otherSite + upload,
    fleet: control - upload - logs - telemetry,
    telemetry,
    logs,
    readings: wire.readings,
    pods: wire.forwarded + Math.max(0, wire.mesh - payload.otherSite),
    other: Math.max(0, wire.own - wire.mesh - control - relayed - wire.readings - payload.registry),
  };
}

export function totalBytes(bytes: UplinkBytes): number {
  return Object.values(bytes).reduce<number>((sum, each = 0) => sum + each, 0);
}

/** An earlier date means that the clock has not been set yet. */
const earliestMonth = "2025";

/** More than the last month, so that a clock that is wrong for a while does not push that one out. */
const otherMonthsMax = 3;

/** Sets the count aside if another month has begun, and goes on with that month's. */
function turnToMonth(record: UplinkRecord, now: string): UplinkRecord {
  const { otherMonths = [], ...current } = record;
  if (now === current.month) return record;
  // Bytes from before the clock was set go to the new month.
  if (current.month < earliestMonth) return { ...record, month: now };
  if (now < earliestMonth) return record;
  return {
    ...(otherMonths.find(({ month }) => month === now) ?? { month: now, bytes: noBytes }),
    otherMonths: [current, ...otherMonths.filter(({ month }) => month !== now)].slice(0, otherMonthsMax),
  };
}

/** Adds bytes to the month's total, which starts at 0. */
export function addToMonthlyUse(
  record: UplinkRecord,
  more: UplinkBytes,
  nowMs: number,
  moreSavedBytes = 0,
): UplinkRecord {
  const { bytes: before, savedBytes = 0, ...rest } = turnToMonth(record, new Date(nowMs).toISOString().slice(0, 7));
  const sum = (purpose: keyof UplinkBytes) => (before[purpose] ?? 0) + (more[purpose] ?? 0);
  return {
    ...rest,
    bytes: {
      images: sum("images"),
      fleet: sum("fleet"),
      telemetry: sum("telemetry"),
      logs: sum("logs"),
      readings: sum("readings"),
      pods: sum("pods"),
      other: sum("other"),
    },
    ...(savedBytes + moreSavedBytes > 0 && { savedBytes: savedBytes + moreSavedBytes }),
  };
}
