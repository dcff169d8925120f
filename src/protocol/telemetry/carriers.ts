/**
 * The transport for measurements from boards to their home voter, and from there to the other voters. It may lose
 * messages; the next one replaces them.
 */

import { z } from "zod";
import { nodeBridgesSchema } from "./bridge-telemetry.ts";
import { boardConnectionSchema, nodeMeshSchema, nodeMetricsSchema, uplinkUseSchema } from "./node-telemetry.ts";
import { podPortsSchema } from "./open-ports.ts";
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
  /** The copy's age on a monotonic clock. Absent after a restart until the next copy; `time` may then be too old. */
  ageMs: z.number().nonnegative().optional(),
});
export type CopyAge = z.infer<typeof copyAgeSchema>;

/** A pod's uid, its CPU use in thousandths of a core, and its memory in KiB. A tuple saves bytes on metered links. */
const podUsageSchema = z.tuple([z.string().max(64), z.number().nonnegative(), z.number().nonnegative()]);
export type PodUsage = z.infer<typeof podUsageSchema>;

/** The message `up/telemetry`, with a board's measurements. It is delivered at most once. */
export const boardTelemetrySchema = z.object({
  metrics: nodeMetricsSchema.optional(),
  mesh: nodeMeshSchema.optional(),
  /** The disk usage of volumes. Sent as seldom as `connection`. */
  volumes: z.array(volumeUseSchema).max(10_000).optional(),
  uplink: uplinkUseSchema.optional(),
  /** Sent with `metrics` when it has changed, and seldom otherwise. Voters add the latest one to each `metrics`. */
  connection: boardConnectionSchema.optional(),
  /** Sent with `metrics`; absent on a board where no MqttBridge runs. */
  bridges: nodeBridgesSchema.optional(),
  /** Sent with `mesh`, and when they have changed. The ports of a pod that is not listed are unknown. */
  ports: z.array(podPortsSchema).max(10_000).optional(),
  /** Sent with `metrics`, for the pods that run. */
  usage: z.array(podUsageSchema).max(10_000).optional(),
  /** Sent with `metrics` by a board with BoardJobs. A voter that has another mark asks for its runs. */
  jobsMark: z.string().max(64).optional(),
  /** The progress of image downloads, sent in a message of its own. An empty list means that all have ended. */
  downloads: z.array(podDownloadSchema).max(1_000).optional(),
  /** The ages of the volume copies that the board keeps, sent in a message of its own. */
  copies: z.array(copyAgeSchema).max(10_000).optional(),
});
export type BoardTelemetry = z.infer<typeof boardTelemetrySchema>;

/** Sends a board's measurements to its home voter. */
export interface HomeTelemetryCarrier {
  /** Sends the payload, or drops it if it cannot be sent now. Returns its size on the link, which may compress it. */
  sendTelemetry(payload: Uint8Array): number;
}

/** Receives the measurements and connection events of a voter's boards. */
export interface BoardTelemetryCarrier {
  /** Registers the handler for measurements. The board's name is verified by its certificate. */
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
  /** Registers the handler for other voters' messages. The sender's ID is verified by its certificate. */
  onMessage(handler: (from: string, payload: Uint8Array) => void): void;
  /** `handler` is called for every message of another voter, on any channel. Raft's are far more frequent. */
  onHeard?(handler: (id: string) => void): void;
  /** `handler` is called when another voter's process seems to have exited. This is only a hint. */
  onEnded(handler: (id: string) => void): void;
}
