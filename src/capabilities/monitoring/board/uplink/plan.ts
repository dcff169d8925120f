/** Divides the bytes that have crossed a board's uplink among their purposes. Pure. */
import type { UplinkUse } from "#protocol/telemetry/node-telemetry.ts";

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

/** Adds bytes to the month's total, which starts at 0. Bytes from before the clock was set go to the new month. */
export function addToMonthlyUse(use: UplinkUse, more: UplinkBytes, nowMs: number, moreSavedBytes = 0): UplinkUse {
  const { month } = use;
  const now = new Date(nowMs).toISOString().slice(0, 7);
  const isOther = now !== month && now > earliestMonth;
  const { bytes: before, savedBytes = 0 } = isOther && month > earliestMonth ? { bytes: noBytes } : use;
  const sum = (purpose: keyof UplinkBytes) => (before[purpose] ?? 0) + (more[purpose] ?? 0);
  return {
    month: isOther || month === "" ? now : month,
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
