/** The state of the fleet as a whole. */
import { z } from "zod";

export const upgradeSummarySchema = z.object({
  version: z.string(),
  target: z.string().meta({ description: "`program` or `system`." }),
  phase: z
    .string()
    .meta({ description: "Checking, Refused, Running, Paused, Stopped, Complete, GoingBack or Undone." }),
  done: z.int().nonnegative().meta({ description: "The number of boards that have finished." }),
  total: z.int().nonnegative().meta({ description: "The number of boards, not counting skipped ones." }),
  message: z.string().meta({ description: "What it waits for, or why it has ended." }),
});
export type UpgradeSummary = z.infer<typeof upgradeSummarySchema>;

export const fleetSummarySchema = z.object({
  name: z.string().meta({ description: "The fleet's name." }),
  version: z.string().meta({ description: "The Bramble version of the voter that sends this." }),
  leader: z.string().optional().meta({ description: "The leading node; absent while there is no leader." }),
  term: z.int().nonnegative().meta({ description: "Increases with every election." }),
  voters: z
    .array(
      z.object({
        node: z.string(),
        address: z.string().meta({ description: "The board's address, without a port." }),
        role: z.enum(["voter", "learner"]),
      }),
    )
    .meta({ description: "The voters, sorted by node." }),
  nodes: z.object({
    total: z.int().nonnegative(),
    ready: z.int().nonnegative(),
    offline: z.int().nonnegative(),
  }),
  pods: z.object({
    total: z.int().nonnegative(),
    ready: z.int().nonnegative().meta({ description: "The number of ready pods on boards that are online." }),
    failed: z.int().nonnegative(),
  }),
  problems: z.int().nonnegative().meta({ description: "The number of entries of `attention`." }),
  upgrade: upgradeSummarySchema.optional().meta({ description: "The fleet's last upgrade, if it has had one." }),
});
export type FleetSummary = z.infer<typeof fleetSummarySchema>;
