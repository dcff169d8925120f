/** The topics of pods, of workloads with their rollouts, and of persistent volume claims. */
import { z } from "zod";
import { verdictSchema } from "./verdict.ts";

export const downloadSchema = z.object({
  image: z.string().max(512),
  bytes: z.number().nonnegative(),
  totalBytes: z.number().nonnegative().meta({ description: "The compressed size of the layers that the board lacks." }),
  source: z.string().max(253).meta({ description: "A registry, or another board." }),
  problem: z.string().max(1_024).optional().meta({ description: "Why no bytes arrive at the moment." }),
});

const podVersionSchema = z.object({
  hash: z.string().meta({ description: "The hash of the pod template, as in the pod's labels." }),
  images: z.array(z.string()).meta({ description: "The image of each container." }),
  builds: z.array(z.string()).meta({ description: "The digest of each of these images; empty if it is unknown." }),
});
export type PodVersion = z.infer<typeof podVersionSchema>;

const revisionNumberSchema = z.int().positive();

export const revisionSchema = z.object({
  number: revisionNumberSchema,
  name: z.string().meta({ description: 'Such as `revision 3 "Larger buttons"`.' }),
  description: z.string().optional().meta({ description: "The git commit, or the text of `--message`." }),
  changed: z.array(z.string()).meta({ description: "The services that it has changed, added or removed." }),
});
export type RevisionTelemetry = z.infer<typeof revisionSchema>;

export const runningVersionSchema = z.object({
  name: z.string().meta({ description: "Such as `kiosk:2`, with a note if only its build or its settings differ." }),
  revision: revisionNumberSchema.optional().meta({ description: "For a Project: the number of the revision." }),
  ...podVersionSchema.shape,
  current: z.boolean().meta({ description: "Whether it is the version that the workload asks for." }),
  boards: z.int().nonnegative().meta({ description: "The number of boards that run it." }),
  offline: z.int().nonnegative().meta({ description: "How many of them are offline, and ran it when last seen." }),
  pinned: z.int().positive().optional().meta({ description: "How many of them are pinned to it." }),
  pinnedSince: z.iso.datetime().optional().meta({ description: "When the first of these was pinned." }),
});
export type RunningVersion = z.infer<typeof runningVersionSchema>;

export const podTelemetrySchema = z.object({
  uid: z.string(),
  phase: z.enum(["Pending", "Running", "Succeeded", "Failed", "Unknown"]),
  status: z
    .string()
    .meta({ description: "The status that `kubectl get pods` shows, such as Running or CrashLoopBackOff." }),
  message: z.string().optional().meta({ description: "The error, if there is one." }),
  crashed: z.string().optional().meta({ description: "The container whose crashes `message` describes." }),
  node: z.string().optional(),
  address: z.string().optional(),
  containers: z.array(z.object({ name: z.string(), image: z.string() })),
  otherImages: z.array(z.string()).optional().meta({ description: "Those of its init containers and volumes." }),
  version: podVersionSchema
    .optional()
    .meta({ description: "What it runs; absent before a container has started, and after the pod has ended." }),
  ready: z
    .int()
    .nonnegative()
    .meta({ description: "The number of ready containers, as its board has last reported it." }),
  restarts: z.int().nonnegative(),
  download: downloadSchema.optional().meta({ description: "The image that the pod is waiting for." }),
  owner: z.object({ resource: z.string(), name: z.string() }).optional().meta({
    description: "The workload that the pod belongs to, such as daemonsets and hello.",
  }),
  hostPaths: z
    .array(z.object({ path: z.string(), backupTime: z.iso.datetime().optional() }))
    .optional()
    .meta({ description: "The paths of its board that it may write data to, with the times of their newest backups." }),
  created: z.iso.datetime(),
});
export type PodTelemetry = z.infer<typeof podTelemetrySchema>;

/** The steps of a rollout on one board. `owed`: the board is offline, and gets the current version when it returns. */
const boardStepNames = ["gone back", "switching", "fetching", "waiting", "owed", "pinned", "done"] as const;
export type BoardStep = (typeof boardStepNames)[number];

/** The progress of a rollout on one board. */
const boardProgressSchema = z.object({
  node: z.string(),
  state: z.enum(["updated", "updating", "outdated", "offline", "failed"]).meta({
    description: "`offline`: the board is away. It is updated when it returns, and does not delay the rollout.",
  }),
  revision: revisionNumberSchema.optional().meta({ description: "For a Project: the revision that the board runs." }),
  step: z.enum(boardStepNames).optional().meta({ description: "What the board does for the rollout." }),
  stage: z.string().optional().meta({ description: "The board's stage, once that has begun." }),
  why: z.string().optional().meta({ description: "What the board waits for, or why it has gone back." }),
  leftBehind: z
    .string()
    .optional()
    .meta({ description: "Why the rollout has gone past the board, such as `DidNotWork` or `LacksValue`." }),
  pinnedSince: z.iso.datetime().optional().meta({ description: "When the board was pinned, if it is." }),
});
export type BoardProgress = z.infer<typeof boardProgressSchema>;

const stagingSchema = z.object({
  phase: z.enum(["Progressing", "Complete", "Stopped", "Undone"]),
  stage: z.string().optional().meta({ description: "The name of the current stage." }),
  stages: z
    .array(z.object({ name: z.string(), passed: z.boolean() }))
    .optional()
    .meta({ description: "The stages that have begun, while a new version is on its way through them." }),
  message: z.string().optional().meta({ description: "What the rollout waits for, or why it has failed." }),
  approval: z.string().optional().meta({
    description: "While a stage waits for a person: the value for the annotation `bramble.io/rollout-approved`.",
  }),
  paused: z.boolean().optional(),
});

const outcomeSchema = z.object({
  result: z.enum(["Succeeded", "Stopped", "Undoing", "Undone"]),
  id: z.string().meta({ description: "Tells this rollout from others." }),
  revision: revisionNumberSchema.optional().meta({ description: "The revision that has failed, if that is known." }),
  message: z.string().optional().meta({ description: "Where and why it has failed." }),
  seen: z.boolean().meta({ description: "Whether somebody has dismissed it." }),
});

const containerUpdateSchema = z.object({
  container: z.string(),
  installed: z.string().meta({ description: "The tag that runs; with its digest if the tag has moved." }),
  latest: z
    .string()
    .meta({ description: "The highest usable version; equal to `installed` if there is no newer one." }),
  newer: z.array(
    z.object({
      tag: z.string(),
      level: z.enum(["digest", "patch", "minor", "major"]),
      digest: z.string(),
      state: z.enum(["Available", "Waiting", "Reported", "Undone", "NoBuild"]),
      message: z.string().optional().meta({ description: "Why the fleet does not take it now." }),
      advisesWithoutData: z.boolean().optional().meta({ description: "It can be taken without keeping the data." }),
    }),
  ),
  note: z.string().optional().meta({ description: "Why the image is not looked up, or which tags are left out." }),
  problem: z.string().optional().meta({ description: "Why the last look has failed, or an invalid setting." }),
});
export type ContainerUpdateTelemetry = z.infer<typeof containerUpdateSchema>;

const scheduleSchema = z.object({
  cron: z.string().meta({ description: "The schedule as in the CronJob, such as `*/5 * * * *`." }),
  timeZone: z.string().optional().meta({ description: "The schedule's time zone; UTC if absent." }),
  lastRun: z.iso.datetime().optional().meta({ description: "The scheduled time of the last Job." }),
  lastSuccess: z.iso.datetime().optional().meta({ description: "The time when a Job last completed." }),
  nextRun: z.iso
    .datetime()
    .optional()
    .meta({ description: "The next scheduled time, as of this message; absent while the CronJob is suspended." }),
});

const autoscalerSchema = z.object({
  name: z.string(),
  min: z.int().nonnegative(),
  max: z.int().nonnegative(),
  metrics: z.string().meta({ description: "Current and desired values, as in `kubectl get hpa`: `cpu: 12%/80%`." }),
  reason: z.string().optional().meta({ description: "Why it cannot scale the workload." }),
});

export const applicationGroupSchema = z.object({ type: z.enum(["compose", "helm"]), name: z.string() });

export const workloadTelemetrySchema = z.object({
  uid: z.string(),
  application: applicationGroupSchema
    .optional()
    .meta({ description: "The Compose project or Helm release that the workload belongs to." }),
  project: z
    .string()
    .optional()
    .meta({ description: "For a global Compose service: the name of its Project, whose topic has the rollout." }),
  revision: revisionSchema.optional().meta({ description: "For a Project: the revision that the boards should get." }),
  verdict: verdictSchema.meta({ description: "Whether it works. For a Project: whether the whole application does." }),
  desired: z.int().nonnegative().meta({ description: "The desired number of pods. For CronJobs: of running Jobs." }),
  updated: z.int().nonnegative(),
  ready: z.int().nonnegative().meta({ description: "The number of ready pods on boards that are online." }),
  available: z.int().nonnegative(),
  complete: z.boolean().meta({ description: "Whether every reachable board runs the newest revision." }),
  reason: z.string().optional().meta({ description: "Why the rollout makes no progress, in a sentence." }),
  images: z.array(z.string()).meta({ description: "The images that it asks for." }),
  versions: z.array(runningVersionSchema).optional().meta({
    description: "What the boards run, with the current version last. Absent for Jobs and CronJobs.",
  }),
  addresses: z.array(z.string()).optional().meta({
    description: "Where it answers outside the fleet, such as `http://192.168.1.240` or `tcp://192.168.1.11:31883`.",
  }),
  takenPorts: z.array(z.string()).optional().meta({
    description: "Its published ports that other programs have, such as `8200/TCP`.",
  }),
  boards: z
    .array(boardProgressSchema)
    .optional()
    .meta({ description: "The progress on each board, for DaemonSets, and Projects with global services." }),
  staging: stagingSchema.optional().meta({
    description: "For Projects, workloads with a RolloutPolicy or `bramble.io/auto-rollback`, and paused ones.",
  }),
  outcome: outcomeSchema
    .optional()
    .meta({ description: "With `staging`: how the last rollout has ended. Absent while a new one is under way." }),
  updates: z.array(containerUpdateSchema).optional().meta({
    description: "[Newer images](guides/image-updates.md), for workloads with `bramble.io/updates`.",
  }),
  suspended: z.boolean().optional().meta({
    description: "Whether a Job or CronJob is suspended, or a Deployment paused. Absent for other workloads.",
  }),
  owner: z
    .object({ resource: z.string(), name: z.string() })
    .optional()
    .meta({ description: "The CronJob that a Job belongs to." }),
  schedule: scheduleSchema.optional().meta({ description: "When a CronJob runs." }),
  autoscaler: autoscalerSchema
    .optional()
    .meta({ description: "The HorizontalPodAutoscaler that scales the workload." }),
  created: z.iso.datetime(),
});
export type WorkloadTelemetry = z.infer<typeof workloadTelemetrySchema>;

/** The fields that are derived from the workload object alone. */
export type RolloutTelemetry = Omit<WorkloadTelemetry, "verdict" | "addresses" | "takenPorts" | "versions">;

export const claimCopySchema = z.object({
  node: z.string().meta({ description: "The board that keeps the copy." }),
  state: z.enum(["Copying", "Complete", "Stale"]).meta({ description: "`Copying` until the first copy is complete." }),
  time: z.iso.datetime().optional().meta({ description: "The copy has everything up to this time." }),
  damage: z.string().optional().meta({ description: "What is wrong with the copy's files, until they are repaired." }),
});
export type ClaimCopy = z.infer<typeof claimCopySchema>;

export const claimTelemetrySchema = z.object({
  phase: z.enum(["Pending", "Bound", "Lost"]),
  reason: z.string().optional().meta({ description: "Why the claim is `Pending`." }),
  volume: z.string().optional(),
  requestedBytes: z.number().nonnegative().optional(),
  capacityBytes: z
    .number()
    .nonnegative()
    .optional()
    .meta({ description: "The volume's capacity, once there is a volume." }),
  usedBytes: z
    .number()
    .nonnegative()
    .optional()
    .meta({ description: "The size of the volume's files, as its board has last counted them." }),
  storageClass: z.string().optional(),
  node: z.string().optional().meta({ description: "The board with the volume." }),
  isMissing: z.boolean().optional().meta({ description: "Its data is gone, or waits for a person's choice." }),
  copies: z.array(claimCopySchema).optional().meta({ description: "Its copies on other boards." }),
  backupTime: z.iso.datetime().optional().meta({ description: "Its newest backup has everything up to this time." }),
  created: z.iso.datetime(),
});
export type ClaimTelemetry = z.infer<typeof claimTelemetrySchema>;
