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

/** The message `up/telemetry`, with a board's measurements. It is delivered at most once. */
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

/** Sends a board's measurements to its home voter. */
export interface HomeTelemetryCarrier {
  /** Sends the payload, or drops it if it cannot be sent now. */
  sendTelemetry(payload: Uint8Array): void;
}

/** Receives the measurements and connection events of a voter's boards. */
export interface BoardTelemetryCarrier {
  /** `node` is proven by its certificate. */
  onTelemetry(handler: (node: string, payload: Uint8Array) => void): void;
  /** `handler` is called when a board's connection breaks and the broker gets its last will. */
  onWill(handler: (node: string) => void): void;
  /** `handler` is called for every new connection of a board, even if it replaces an older one. */
  onArrival(handler: (node: string) => void): void;
  onPresence(handler: (node: string, connected: boolean) => void): void;
  /** Boards connected to this voter now. */
  readonly connected: ReadonlySet<string>;
}

/** Exchanges measurements between voters. */
export interface VoterTelemetryCarrier {
  /** Sends the payload to every other voter, dropping it for those that cannot be reached now. */
  sendToOthers(payload: Uint8Array): void;
  /** `from` is the voter's id, proven by its certificate. */
  onMessage(handler: (from: string, payload: Uint8Array) => void): void;
  /** `handler` is called when another voter's process seems to have exited. This is only a hint. */
  onEnded(handler: (id: string) => void): void;
}
