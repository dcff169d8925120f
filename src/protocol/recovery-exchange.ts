/** Requests about a lost majority. Voters answer them without a leader. See `docs/design/recovery.md`. */
import { z } from "zod";
import { voterIdPattern } from "#lib/voter-id.ts";

/** GET: what a recovery on this voter would do. POST: carries it out. Both need the voter's own key. */
export const recoveryPath = "/bramble/v1/recovery";
/** GET: a voter asks how far another one's log reaches. */
export const voterLogPath = "/bramble/v1/recovery/log";
/** POST: the leader of a recovered fleet describes that fleet to a voter outside it. */
export const rivalPath = "/bramble/v1/recovery/rival";
/** POST: a board of a recovered fleet shows a former voter that it has lost its vote. */
export const dismissalPath = "/bramble/v1/recovery/dismissal";

export const recoveryPlanSchema = z.object({
  fleet: z.string(),
  node: z.string(),
  /** The other voters that do not answer, and those that do. All of them lose their vote. */
  silent: z.array(z.string()),
  answering: z.array(z.string()),
  /** How long this voter has had no leader. Absent if it has had none since its start. */
  leaderlessMs: z.number().optional(),
});
export type RecoveryPlan = z.infer<typeof recoveryPlanSchema>;

export const voterLogSchema = z.object({
  /** The term and the index of the last entry. */
  term: z.int(),
  index: z.int(),
  /** The voters that do not answer, if the others are no majority; otherwise empty. */
  missing: z.array(z.string()),
});
export type VoterLog = z.infer<typeof voterLogSchema>;

export const namedVoterSchema = z.object({
  id: z.string().regex(voterIdPattern),
  node: z.string(),
  /** The address of its control broker. */
  address: z.string(),
});
export type NamedVoter = z.infer<typeof namedVoterSchema>;

/** One of two groups of voters that both claim to be the fleet. */
export const rivalSchema = z.object({
  fleet: z.string(),
  revision: z.int(),
  voters: z.array(namedVoterSchema),
});
export type Rival = z.infer<typeof rivalSchema>;

export const rivalAnswerSchema = rivalSchema.extend({
  /** Whether the answering voter gives up its vote. */
  yields: z.boolean(),
});
export type RivalAnswer = z.infer<typeof rivalAnswerSchema>;

/** A voter that has lost its vote in a recovery, and may not know it yet. */
export const dismissedVoterSchema = z.object({
  id: z.string(),
  /** The last known address of its control broker. */
  address: z.string(),
  /** The CA's signature of that loss. */
  proof: z.string(),
});
export type DismissedVoter = z.infer<typeof dismissedVoterSchema>;

/** What boards learn of the recoveries of their fleet. */
export interface FormerVoters {
  /** The voters that boards must no longer accept. */
  readonly ids: readonly string[];
  readonly dismissed: readonly DismissedVoter[];
}

export const dismissalSchema = z.object({
  proof: z.string(),
  /** The control brokers of the recovered fleet. */
  brokers: z.array(z.string()).min(1),
});
