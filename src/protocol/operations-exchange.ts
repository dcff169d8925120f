/** Requests about the voters themselves, from administrators and boards: `/bramble/v1/…`. */
import { z } from "zod";
import { voterIdPattern } from "#lib/voter-id.ts";
import { nodeNamePattern } from "./join-exchange.ts";

/** GET: the administrator lists the voters. */
export const votersPath = "/bramble/v1/voters";
/** POST: the administrator asks a board of the fleet to become a voter. */
export const inviteVoterPath = "/bramble/v1/voters/invite";
/** POST: the administrator removes a voter. */
export const removeVoterPath = "/bramble/v1/voters/remove";
/** POST: the administrator transfers leadership to another voter. */
export const transferPath = "/bramble/v1/voters/transfer";
/** POST: the administrator removes a board for good. */
export const removeBoardPath = "/bramble/v1/boards/remove";
/** POST: a board leaves the fleet for good. Its certificate is refused afterwards. */
export const leavePath = "/bramble/v1/leave";
/** POST: a board asks to become a voter, authenticated by its certificate. The response is the same as for a join. */
export const rejoinPath = "/bramble/v1/rejoin";
/** POST: a board asks whether its voter id is still a member. */
export const standingPath = "/bramble/v1/standing";
/** POST: a board renews its certificate, authenticated by the current one, even if that has expired. */
export const renewPath = "/bramble/v1/renew";
/** GET: the administrator asks for the whole state, in the form of `snapshotContentType`. */
export const snapshotPath = "/bramble/v1/snapshot";
export const snapshotContentType = "application/vnd.bramble.snapshot";

/** POST: the administrator rotates the key that encrypts the fleet's secrets. */
export const rotateKeyPath = "/bramble/v1/encryption/rotate";
/** GET: the administrator asks for the current encryption key's id, and whether all secrets use it. */
export const encryptionPath = "/bramble/v1/encryption";
/** GET: the administrator gets the encryption keys, without which a snapshot is useless. */
export const encryptionKeysPath = "/bramble/v1/encryption/keys";

/** POST: the administrator asks about the OpenID Connect providers of the fleet, and about a token of theirs. */
export const signInPath = "/bramble/v1/sign-in";

const voterId = z.string().regex(voterIdPattern, "must be <node>.<8 hex digits>");

/** Names a voter by its board, or by its id to select an earlier voter of the same board. */
export const voterReferenceSchema = z.object({
  voter: z.string().regex(/^[a-z0-9-]{1,63}(\.[0-9a-f]{8})?$/, "must be a board's name or a voter's id"),
});
export const invitationSchema = z.object({
  node: z.string().regex(nodeNamePattern, "must be a board's name"),
});
export const rejoinRequestSchema = z.object({
  /** A new voter id that has never been used. */
  voterId,
  /** The board's address for the other boards. */
  address: z.ipv4(),
  /** A certificate signing request (PKCS #10) for the key of the board's current certificate. */
  csrPem: z.string().max(4096),
});
export type RejoinRequest = z.infer<typeof rejoinRequestSchema>;

export const signInRequestSchema = z.object({ token: z.string().optional() });
export const signInReportSchema = z.object({
  /** The OIDC providers. `fault` is the reason why a provider's keys cannot be fetched. */
  providers: z.array(z.object({ issuer: z.string(), audiences: z.array(z.string()), fault: z.string().optional() })),
  /** The token's user and groups, or the reason why it is refused. */
  token: z
    .union([z.object({ user: z.string(), groups: z.array(z.string()) }), z.object({ refusal: z.string() })])
    .optional(),
});
export type SignInReport = z.infer<typeof signInReportSchema>;

export const renewRequestSchema = z.object({
  /** The board's address for the other boards. */
  address: z.ipv4(),
  /** A certificate signing request (PKCS #10) for the key of the board's current certificate. */
  csrPem: z.string().max(4096),
});
export type RenewRequest = z.infer<typeof renewRequestSchema>;

export const renewAnswerSchema = z.object({
  /** The renewed certificate, without the CA's. */
  certificatePem: z.string(),
});
export type RenewAnswer = z.infer<typeof renewAnswerSchema>;

export const standingRequestSchema = z.object({ voterId });

export const standingSchema = z.object({
  /** Whether the voter ID in the request is still a member of the fleet. */
  isMember: z.boolean(),
  /** The board may be a voter: it is one already, or it is invited. */
  hasMembership: z.boolean(),
  /** The current time in milliseconds since 1970, if the voter's clock is synchronized. */
  timeMs: z.number().nonnegative().optional(),
});
export type Standing = z.infer<typeof standingSchema>;

const voterStatusSchema = z.object({
  id: z.string(),
  node: z.string(),
  /** The address of the voter's control broker. */
  address: z.string(),
  role: z.enum(["voter", "learner"]),
  leader: z.boolean(),
  /** The Bramble version of a voter-only machine, which has no Node to show it. */
  voterOnly: z.object({ version: z.string() }).optional(),
  /** The index of the last log entry that the voter is known to have. Only the leader reports it. */
  matchIndex: z.int().optional(),
  /** How many log entries the voter is behind the leader. */
  lag: z.int().optional(),
});
export type VoterStatus = z.infer<typeof voterStatusSchema>;

export const fleetVotersSchema = z.object({
  fleet: z.string(),
  term: z.int(),
  /** The leader's API address, such as `10.99.0.1:6443`; absent without a leader. */
  leaderApi: z.string().optional(),
  voters: z.array(voterStatusSchema),
  /** Boards that were asked to become voters and have not yet. */
  invited: z.array(z.string()),
});
export type FleetVoters = z.infer<typeof fleetVotersSchema>;

export const rotationSchema = z.object({
  keyId: z.string(),
  /** The number of re-encrypted values. */
  rewritten: z.int(),
});
export type Rotation = z.infer<typeof rotationSchema>;

export const encryptionStatusSchema = z.object({
  /** The id of the key for new writes; absent if the fleet does not encrypt. */
  keyId: z.string().optional(),
  /** Whether a key rotation is in progress, or was interrupted. */
  isRotating: z.boolean(),
  /** The number of confidential values, and of those that are not encrypted with that key. */
  values: z.int(),
  outdated: z.int(),
  /** `tookOver` is the last key that each voter has adopted; absent while it has its original key. */
  voters: z.array(z.object({ id: z.string(), node: z.string(), tookOver: z.string().optional() })),
});
export type EncryptionStatus = z.infer<typeof encryptionStatusSchema>;
