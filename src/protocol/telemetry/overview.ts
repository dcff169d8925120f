/** The fleet's applications and problems in one answer, for commands that do not subscribe to topics. */

import { z } from "zod";
import { upgradeSummarySchema } from "./fleet-summary.ts";
import { attentionSchema } from "./news.ts";
import { verdictSchema } from "./verdict.ts";
import { claimCopySchema } from "./workload-telemetry.ts";

/** GET: administrators and voters get everything; another board gets the applications that it runs pods of. */
export const overviewPath = "/bramble/v1/overview";

const claimSchema = z.object({
  namespace: z.string(),
  name: z.string(),
  /** The board with the volume; absent for a volume that a person has made. */
  node: z.string().optional(),
  /** For how long that board has been offline or removed; 0 if that is unknown. */
  offlineMs: z.number().optional(),
  /** The board no longer has the volume's directory, or cannot reach it. */
  isMissing: z.boolean().optional(),
  copies: z.array(claimCopySchema.omit({ time: true }).extend({ ageMs: z.number().optional(), isOnline: z.boolean() })),
  /** Of its newest backup that would outlive the board. */
  backupAgeMs: z.number().optional(),
});
export type ClaimOverview = z.infer<typeof claimSchema>;

/** A writable `hostPath` on one board. */
const pathSchema = claimSchema.pick({ offlineMs: true, backupAgeMs: true }).extend({
  /** Of the pods that write to it. */
  namespaces: z.array(z.string()),
  path: z.string(),
  node: z.string(),
});
export type PathOverview = z.infer<typeof pathSchema>;

export const overviewSchema = z.object({
  applications: z.array(
    z.object({
      namespace: z.string(),
      resource: z.string(),
      name: z.string(),
      verdict: verdictSchema,
      ready: z.int(),
      desired: z.int(),
      addresses: z.array(z.string()),
    }),
  ),
  attention: z.array(attentionSchema.extend({ id: z.string() })),
  /** Those with a volume on a board's disk. Absent from a voter of an earlier release. */
  claims: z.array(claimSchema).optional(),
  /** Absent from a voter of 0.6.0. */
  paths: z.array(pathSchema).optional(),
  upgrade: upgradeSummarySchema.optional(),
});
export type Overview = z.infer<typeof overviewSchema>;
