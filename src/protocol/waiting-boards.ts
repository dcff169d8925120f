/** The waiting list of boards that ask with a token for approval, and an administrator's requests about it. */
import { z } from "zod";
import { isSystemLabel } from "#api/board-labels.ts";
import { labelKey, labelValue } from "#api/validation/names.ts";
import { nodeNamePattern } from "./join-exchange.ts";

export const waitingListPath = "/bramble/v1/waiting/list";
export const approvePath = "/bramble/v1/waiting/approve";
export const denyPath = "/bramble/v1/waiting/deny";

const labelsMax = 32;
const nameSchema = z.string().regex(nodeNamePattern, "must have up to 63 lower-case letters, digits and hyphens");

/** Validates a label that an administrator gives to a new board. Returns the error message, if any. */
export function findApprovedLabelProblem(key: string, value: string): string | undefined {
  return labelKey(key) ?? labelValue(value) ?? (isSystemLabel(key) ? "Bramble sets this label itself" : undefined);
}

/** The name and the labels with which a board is to join. */
const approvalSchema = z.object({
  node: z.string(),
  labels: z.record(z.string(), z.string()),
  /** Whether the board takes the place of the one that has this name. */
  replaces: z.boolean(),
  /** When that board had gone offline. The approval holds for this outage alone. */
  offlineSince: z.string().optional(),
});
export type Approval = z.infer<typeof approvalSchema>;

/** One board's request. Its serial number, model, address and name are the board's own words, which nothing proves. */
export const boardRequestSchema = z.object({
  /** SHA-256 of the board's public key, in hex. */
  key: z.string(),
  serial: z.string(),
  model: z.string(),
  address: z.string(),
  name: z.string(),
  sinceMs: z.number(),
  /** When the board's words were last saved. */
  updatedMs: z.number(),
  decision: z.union([z.literal("denied"), approvalSchema]).optional(),
});
export type BoardRequest = z.infer<typeof boardRequestSchema>;

const waitingBoardSchema = boardRequestSchema.omit({ key: true, updatedMs: true }).extend({
  id: z.string(),
  /** The ID of the token with which it asks. */
  token: z.string(),
  /** Whether another board on the list, which is not denied, gives the same serial number. */
  hasTwin: z.boolean(),
  /** The board of the fleet that has reported this serial number. */
  knownAs: z.string().optional(),
  /** Why an approved board cannot join now. */
  obstacle: z.string().optional(),
});
export type WaitingBoard = z.infer<typeof waitingBoardSchema>;

export const waitingListSchema = z.object({
  boards: z.array(waitingBoardSchema),
  /** The IDs of the tokens whose lists take no further board. */
  fullTokens: z.array(z.string()),
});
export type WaitingList = z.infer<typeof waitingListSchema>;

/** A board's ID, or its serial number. */
const referenceSchema = z.string().min(1).max(100);

export const approveRequestSchema = z.object({
  board: referenceSchema,
  name: nameSchema.optional(),
  labels: z
    .record(z.string(), z.string())
    .refine((labels) => Object.keys(labels).length <= labelsMax, `must be at most ${labelsMax}`)
    .optional(),
  replaces: nameSchema.optional(),
});
export type ApproveRequest = z.infer<typeof approveRequestSchema>;

export const approveAnswerSchema = z.object({
  id: z.string(),
  node: z.string(),
  hasJoined: z.boolean(),
  /** The number of claims that the replaced board had. */
  claims: z.number(),
  /** Whether the replaced board is a voter. */
  isVoter: z.boolean(),
  /** Whether the fleet's broker is a shared one, which knows the replaced board only by its name. */
  staysOnBroker: z.boolean(),
});
export type ApproveAnswer = z.infer<typeof approveAnswerSchema>;

/** `all` stands for the boards without a decision. */
export const denyRequestSchema = z.object({ boards: z.union([z.literal("all"), z.array(referenceSchema).min(1)]) });
export const denyAnswerSchema = z.object({ ids: z.array(z.string()) });

/** What the state of a listed board is, in a few words. */
export function describeDecision({ decision }: Pick<WaitingBoard, "decision">): string {
  if (decision === undefined) return "waits";
  if (decision === "denied") return "denied";
  return decision.replaces ? `replaces ${decision.node}` : `approved as ${decision.node}`;
}

/** What an administrator should know about a listed board. */
export function listRemarks({ hasTwin, knownAs, obstacle }: WaitingBoard): readonly string[] {
  return [
    ...(hasTwin ? ["another board gives the same serial number, so compare the ID with the board's own"] : []),
    ...(knownAs === undefined ? [] : [`it gives the serial number of the board ${knownAs}`]),
    ...(obstacle === undefined ? [] : [`it cannot join yet, because ${obstacle}`]),
  ];
}

export function describeFullList(token: string): string {
  return `the waiting list of the token ${token} is full, and takes no further board. Approve the boards that you know, and deny the others with \`bramble boards deny --all\`. If it fills again, somebody else has the token: \`bramble token delete ${token}\``;
}

export const staysOnBrokerWarning =
  "The fleet's shared broker cannot tell the old card from the new one, and would send it the board's Secrets: erase the old card, or revoke its certificate in that broker.";
