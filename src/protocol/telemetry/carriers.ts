/**
 * The transport for measurements from boards to their home voter, and from there to the other voters. It may lose
 * messages; the next one replaces them.
 */
import { z } from "zod";
import { nodeMeshSchema, nodeMetricsSchema, uplinkUseSchema } from "./node-telemetry.ts";
import { downloadSchema } from "./workload-telemetry.ts";

const volumeUseSchema = z.object({
  /** The PersistentVolume's name. */
  volume: z.string().max(253),
  usedBytes: z.number().nonnegative(),
  /** The free space of the volume's file system. */
  freeBytes: z.number().nonnegative(),
});
export type VolumeUse = z.infer<typeof volumeUseSchema>;

const podDownloadSchema = downloadSchema.extend({ namespace: z.string().max(63), pod: z.string().max(253) });
export type PodDownload = z.infer<typeof podDownloadSchema>;

const copyAgeSchema = z.object({
  volume: z.string().max(253),
  /** The copy has everything up to this time, by the clock of the volume's board. */
  time: z.number(),
  /** By the keeper's monotonic clock. Absent if no pass ran since its start: the copy may be newer than `time`. */
  ageMs: z.number().nonnegative().optional(),
});
export type CopyAge = z.infer<typeof copyAgeSchema>;

/** `up/telemetry`, at most once. */
export const boardTelemetrySchema = z.object({
  metrics: nodeMetricsSchema.optional(),
  mesh: nodeMeshSchema.optional(),
  /** Sent with `metrics`; absent on a board without volumes. */
  volumes: z.array(volumeUseSchema).max(10_000).optional(),
  uplink: uplinkUseSchema.optional(),
  /** Sent alone, while pods wait for images; the last such message is empty. */
  downloads: z.array(podDownloadSchema).max(1_000).optional(),
  /** Sent alone, by a board that keeps copies of volumes. */
  copies: z.array(copyAgeSchema).max(10_000).optional(),
});
export type BoardTelemetry = z.infer<typeof boardTelemetrySchema>;

/** The board's end. */
export interface HomeTelemetryCarrier {
  /** Sends at once or not at all. */
  sendTelemetry(payload: Uint8Array): void;
}

/** The voter's end, beside its links to boards. */
export interface BoardTelemetryCarrier {
  /** `node` is proven by its certificate. */
  onTelemetry(handler: (node: string, payload: Uint8Array) => void): void;
  /** A board's connection ended without a goodbye, and left its last will. */
  onWill(handler: (node: string) => void): void;
  /** Told of every new connection of a board, in place of an older one or not. */
  onArrival(handler: (node: string) => void): void;
  onPresence(handler: (node: string, connected: boolean) => void): void;
  /** Boards connected to this voter now. */
  readonly connected: ReadonlySet<string>;
}

/** Between voters. */
export interface VoterTelemetryCarrier {
  /** To every other voter; what cannot be sent now is lost. */
  sendToOthers(payload: Uint8Array): void;
  /** `from` is the voter's id, proven by its certificate. */
  onMessage(handler: (from: string, payload: Uint8Array) => void): void;
  /** The process of another voter seems to have ended. A mere hint. */
  onEnded(handler: (id: string) => void): void;
}
