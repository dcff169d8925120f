/** What a board has decided about going back, as it saves it. */

import { z } from "zod";
import { wentBackInVainReason, wentBackReason } from "../contract/trial.ts";

const verdictSchema = z.object({
  /** The uid of the new pod that was rolled back. */
  uid: z.string(),
  /** The uids of the other new pods, which end with it. */
  siblings: z.array(z.string()).optional(),
  /** Why the board stopped the pod. */
  cause: z.string(),
  /** The pod's `status.reason`. Absent until it is known whether stopping the pod has restored the connection. */
  reason: z.enum([wentBackReason, wentBackInVainReason]).optional(),
  brokeLink: z.boolean().optional(),
});
export type Verdict = z.infer<typeof verdictSchema>;

/**
 * The board's rollback state for one DaemonSet, which it saves before acting on it. Apart from the stand-in, all
 * DaemonSets of a group have the same.
 */
export const standingSchema = z.object({
  /** Whether a replacement pod is expected: the group's last pods here were still being tested, or were outdated. */
  expectsSuccessor: z.boolean(),
  hasStandIn: z.boolean(),
  /** The number of fallback pods started so far. It gives each of them a different uid. */
  standIns: z.number(),
  verdict: verdictSchema.optional(),
  /** The version whose end has once brought the link back. It stays on trial here, even if it passes its rollout. */
  suspect: z.string().optional(),
  /** The services that did not work, or had no pod, beside the good pods. They say nothing against a new version. */
  broken: z.array(z.string()).optional(),
});
export type Standing = z.infer<typeof standingSchema>;

export const firstStanding: Standing = { expectsSuccessor: false, hasStandIn: false, standIns: 0 };
