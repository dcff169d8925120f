/** The fleet's applications and problems in one answer, for commands that do not subscribe to topics. */

import { z } from "zod";
import { restoreUnknownVerdict } from "#previous-release/contract/unknown-verdict.ts";
import { bridgeOverviewSchema } from "./bridge-telemetry.ts";
import { upgradeSummarySchema } from "./fleet-summary.ts";
import { attentionSchema } from "./news.ts";
import { diskWritesSchema } from "./node-telemetry.ts";
import { siteOverviewSchema } from "./site-overview.ts";
import { verdictSchema } from "./verdict.ts";
import { applicationGroupSchema, claimCopySchema, revisionSchema, runningVersionSchema } from "./workload-telemetry.ts";

/** GET: voters, and users who may look at all namespaces, get everything; any other board gets only the applications with pods on it. */
export const overviewPath = "/bramble/v1/overview";

const claimSchema = z.object({
  namespace: z.string(),
  name: z.string(),
  /** The board with the volume; absent for a volume that a person has made. */
  node: z.string().optional(),
  /** How long the volume's board has been offline or removed; 0 if the duration is unknown. */
  offlineMs: z.number().optional(),
  /** The board no longer has the volume's directory, or cannot reach it. */
  isMissing: z.boolean().optional(),
  copies: z.array(claimCopySchema.omit({ time: true }).extend({ ageMs: z.number().optional(), isOnline: z.boolean() })),
  /** The age of the newest backup that would survive the loss of the board. */
  backupAgeMs: z.number().optional(),
});
export type ClaimOverview = z.infer<typeof claimSchema>;

/** A writable `hostPath` on one board. */
const pathSchema = claimSchema.pick({ offlineMs: true, backupAgeMs: true }).extend({
  /** The namespaces of the pods that write to the path. */
  namespaces: z.array(z.string()),
  path: z.string(),
  node: z.string(),
});
export type PathOverview = z.infer<typeof pathSchema>;

/** A directory with users' data that `claims` does not assign to its board, such as a retained volume or the trash. */
const directorySchema = z.object({
  node: z.string(),
  /** The directory's name; for one in the trash, its ID. */
  key: z.string(),
  /** For example `Trashed data of shop/notes`. */
  subject: z.string(),
  /** An online board has the same data, or newer data. */
  isElsewhere: z.boolean().optional(),
});
export type DirectoryOverview = z.infer<typeof directorySchema>;

const workloadSchema = z.object({
  namespace: z.string(),
  resource: z.string(),
  name: z.string(),
  /** Absent for a workload that is an application by itself. */
  application: applicationGroupSchema.optional(),
  /** The Project of a global Compose service. */
  project: z.string().optional(),
  /** Only for a Project. */
  revision: revisionSchema.optional(),
  verdict: verdictSchema.transform(restoreUnknownVerdict),
  ready: z.int(),
  /** For a DaemonSet or a Project, its boards, also the offline ones. */
  desired: z.int(),
  addresses: z.array(z.string()),
  images: z.array(z.string()).optional(),
  versions: z.array(runningVersionSchema).optional(),
  /** The offline boards that have pods of it. */
  offlineBoards: z.array(z.string()),
});
export type WorkloadOverview = z.infer<typeof workloadSchema>;

export const overviewSchema = z.object({
  applications: z.array(workloadSchema),
  projects: z.array(workloadSchema).optional(),
  attention: z.array(attentionSchema.extend({ id: z.string() })),
  /** The claims with a volume on a board's disk. */
  claims: z.array(claimSchema),
  /** The writable host paths of pods. */
  paths: z.array(pathSchema).optional(),
  /** Not for the users of a namespace. */
  directories: z.array(directorySchema).optional(),
  /** What each online board writes. Not for the users of a namespace. */
  writes: z.array(diskWritesSchema.extend({ node: z.string() })).optional(),
  /** Each MqttBridge on each of its boards. */
  bridges: z.array(bridgeOverviewSchema).optional(),
  upgrade: upgradeSummarySchema.optional(),
  /** Not for the users of a namespace. */
  sites: z.array(siteOverviewSchema).optional(),
  /** Set if the overview is limited to this namespace. */
  namespace: z.string().optional(),
});
export type Overview = z.infer<typeof overviewSchema>;

export function overviewOfNamespace(overview: Overview, namespace: string): Overview {
  const { applications, projects, attention, claims, paths, bridges } = overview;
  const isOwn = (entry: { readonly namespace?: string | undefined }) => entry.namespace === namespace;
  return {
    namespace,
    applications: applications.filter(isOwn),
    projects: projects?.filter(isOwn),
    attention: attention.filter(isOwn),
    claims: claims.filter(isOwn),
    bridges: bridges?.filter(isOwn),
    paths: paths
      ?.filter((path) => path.namespaces.includes(namespace))
      .map((path) => ({ ...path, namespaces: [namespace] })),
  };
}
