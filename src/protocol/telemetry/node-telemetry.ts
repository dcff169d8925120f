/** The topics of one board: availability, status, measurements, and the boards that it reaches. */

import { z } from "zod";
import { linkWaySchema } from "#api/link-way.ts";
import { healthRowSchema } from "#api/rules/health-row.ts";

/** Whether a board is online. It is sent as plain text, not JSON, so that the simplest tools can use it. */
export const availabilitySchema = z.enum(["online", "offline"]);
export type Availability = z.infer<typeof availabilitySchema>;

export const nodeStatusSchema = z.object({
  state: availabilitySchema.meta({ description: "Whether the board is connected to the fleet." }),
  since: z.iso
    .datetime()
    .optional()
    .meta({ description: "The time of the last change of `state`, by the voters' clock." }),
  ready: z.boolean().meta({ description: "Whether the Node is Ready: the board is online and its engine responds." }),
  reason: z.string().optional().meta({ description: "Why the board is not ready, in a sentence." }),
  health: z.array(healthRowSchema).optional().meta({
    description:
      "The faults of the board's parts, the oldest first. Absent while there are none, and while it is offline.",
  }),
  way: linkWaySchema.optional().meta({ description: "How the board reaches its voter. Absent for the MQTT port." }),
  cordoned: z.boolean().meta({ description: "Whether the board gets no new pods." }),
  voter: z.boolean(),
  leader: z.boolean(),
  address: z.string().optional(),
  site: z.string().optional().meta({ description: "The label `bramble.io/site`, or else the LAN of the board." }),
  model: z
    .string()
    .optional()
    .meta({ description: "The hardware's name for itself, such as Raspberry Pi 4 Model B Rev 1.4." }),
  arch: z.string().meta({ description: "The architecture in Go's notation, such as amd64 or arm64." }),
  os: z.string(),
  kernel: z.string(),
  engine: z.string().meta({ description: "The container engine and its version, such as docker://20.10.24." }),
  version: z.string().meta({ description: "The version of Bramble, in the form of a kubelet version." }),
  cpus: z.number().nonnegative(),
  memoryBytes: z.number().nonnegative(),
  labels: z.record(z.string(), z.string()),
});
export type NodeStatus = z.infer<typeof nodeStatusSchema>;

const usedOf = z.object({ usedBytes: z.number().nonnegative(), totalBytes: z.number().nonnegative() });

export const diskWritesSchema = z.object({
  disk: z.string().max(64).meta({ description: "The kernel's name of the disk, such as mmcblk0." }),
  bytesPerDay: z.number().nonnegative().meta({ description: "By all programs, as the disk itself counts them." }),
  measuredSeconds: z
    .number()
    .nonnegative()
    .meta({ description: "The time of that average: a day, or less after a boot." }),
});
export type DiskWrites = z.infer<typeof diskWritesSchema>;

export const boardConnectionSchema = z.object({
  kind: z.enum(["cable", "wifi", "other"]).meta({ description: "`other` is a modem or a VPN." }),
  interface: z.string().max(32),
  network: z.string().max(64).optional().meta({ description: "The Wi-Fi network's name." }),
  signalDbm: z.int().optional().meta({ description: "In steps of 5. Weak from -75 down." }),
  problem: z.string().max(256).optional().meta({ description: "Why name and signal are unknown." }),
});
export type BoardConnection = z.infer<typeof boardConnectionSchema>;

export const nodeMetricsSchema = z.object({
  measured: z.iso.datetime().meta({ description: "The time of the measurement, by the board's clock." }),
  clockBehindSeconds: z.number().optional().meta({
    description:
      "How far the kernel's clock is behind that time, which Bramble has corrected; negative if it is ahead, and absent if they agree.",
  }),
  uptimeSeconds: z.number().nonnegative(),
  cpuShare: z.number().min(0).max(1).optional().meta({
    description: "The used share of all CPUs, on average since the last measurement; absent in the first one.",
  }),
  load1: z.number().nonnegative().meta({ description: "The load average over one minute." }),
  memory: usedOf,
  disk: usedOf.meta({ description: "The file system with Bramble's data." }),
  diskLifeUsedPercent: z.number().nonnegative().optional().meta({
    description:
      "How much of its expected life that disk has used, in percent, as eMMCs, SSDs and NVMe disks report it; over 100 when it has outlived that. Absent if unknown.",
  }),
  diskWrites: diskWritesSchema.optional().meta({
    description:
      "The writes to that disk, or to the system's if only that is a card. Absent in the first 10 minutes after a boot.",
  }),
  temperatureCelsius: z.number().optional(),
  underVoltage: z
    .boolean()
    .optional()
    .meta({ description: "Whether the supply voltage is too low now; absent if unknown." }),
  throttled: z.boolean().optional().meta({ description: "Whether the CPU is slowed down to protect itself." }),
  link: z.object({ receivedBytes: z.number().nonnegative(), sentBytes: z.number().nonnegative() }).meta({
    description:
      "Traffic since the board started, on the interface of the default route, or of the LAN if there is no such route.",
  }),
  connection: boardConnectionSchema.optional().meta({ description: "What that interface is." }),
  pods: z.int().nonnegative().meta({ description: "The number of pods on the board." }),
});
export type NodeMetrics = z.infer<typeof nodeMetricsSchema>;

export const nodeHistorySchema = z.object({
  samples: z.array(z.tuple([z.int(), z.number().nullable(), z.number(), z.number().nullable()])).meta({
    description:
      "Oldest first. Each sample has four values: seconds since 1970 by the voters' clock, CPU in %, memory in %, and °C.",
  }),
});
export type NodeHistory = z.infer<typeof nodeHistorySchema>;

export const nodeMeshSchema = z.object({
  measured: z.iso.datetime(),
  peers: z.array(
    z.object({
      node: z.string(),
      endpoint: z.string().optional().meta({ description: "The peer's last known endpoint, such as 10.0.0.7:51820." }),
      handshakeAgeSeconds: z
        .number()
        .nonnegative()
        .optional()
        .meta({ description: "The time since the last handshake; absent while the tunnel is idle." }),
      receivedBytes: z.number().nonnegative().meta({ description: "Since the tunnel was last idle." }),
      sentBytes: z.number().nonnegative().meta({ description: "Since the tunnel was last idle." }),
    }),
  ),
});
export type NodeMesh = z.infer<typeof nodeMeshSchema>;

const uplinkBytes = (description: string) => z.number().nonnegative().meta({ description });

export const uplinkUseSchema = z.object({
  month: z.string().max(16).meta({ description: "The calendar month in UTC, such as 2026-12." }),
  bytes: z
    .object({
      images: uplinkBytes("From registries, from and to boards of other sites, and from `bramble image load`."),
      fleet: uplinkBytes("The link to the voters; on a voter, also consensus and the API."),
      telemetry: uplinkBytes("Measurements."),
      logs: uplinkBytes("Logs, commands, forwarded ports and copies of volumes."),
      readings: uplinkBytes("MqttBridges, to and from brokers outside the fleet.").optional(),
      pods: uplinkBytes("Pods' traffic with the internet, and with boards of other sites."),
      other: uplinkBytes("The board's other programs, and pods on its own network."),
    })
    .meta({ description: "Sent and received beyond the board's LAN since the month began." }),
  savedBytes: uplinkBytes("What images' differences have saved in that time. Absent if nothing.").optional(),
  problem: z.string().max(1_024).optional().meta({ description: "Why only images are counted." }),
});
export type UplinkUse = z.infer<typeof uplinkUseSchema>;

/** What a board stores, and answers when it is asked. Its regular measurements leave out the other months. */
export const uplinkRecordSchema = uplinkUseSchema.extend({
  otherMonths: z
    .array(uplinkUseSchema.omit({ problem: true }))
    .max(12)
    .optional(),
});
export type UplinkRecord = z.infer<typeof uplinkRecordSchema>;
