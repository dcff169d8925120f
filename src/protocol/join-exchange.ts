/** The request of a board that joins, and the voter's answer: `POST /bramble/v1/join`. */
import { z } from "zod";
import { defaultPorts } from "#api/services/kept-ports.ts";
import { voterIdPattern } from "#lib/voter-id.ts";

export const joinPath = "/bramble/v1/join";

/** Default port of the telemetry broker. */
export const defaultTelemetryPort = defaultPorts.telemetry;

/** A Node's name must be a DNS label. */
export const nodeNamePattern = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
const csrLengthMax = 4096;

export const askerLengthMax = 64;

const asBoard = z.object({
  role: z.literal("board"),
  /** With a token for approval: what the board says of itself. */
  asker: z.object({ serial: z.string().max(askerLengthMax), model: z.string().max(askerLengthMax) }).optional(),
});
const asVoter = z.object({
  role: z.literal("voter"),
  voterId: z.string().regex(voterIdPattern, "must be <node>.<8 hex digits>"),
});

export const joinRequestSchema = z
  .object({
    /** The join token, `<id>.<secret>`. The board sends it only after it has verified the server's CA. */
    token: z.string().regex(/^[a-z0-9]{6}\.[a-z0-9]{16}$/, "must be <6 characters>.<16 characters>"),
    node: z.string().regex(nodeNamePattern, "must be a DNS label: lower-case letters, digits and hyphens"),
    /** A certificate signing request (PKCS #10). Only its public key is used. */
    csrPem: z.string().max(csrLengthMax),
    /** The board's address for the other boards. */
    address: z.ipv4(),
  })
  .and(z.discriminatedUnion("role", [asBoard, asVoter]));
export type JoinRequest = z.infer<typeof joinRequestSchema>;

const memberSchema = z.object({
  id: z.string(),
  node: z.string(),
  address: z.string(),
  role: z.enum(["voter", "learner"]),
});

/** The one broker that the whole fleet uses, where the voters have none of their own. */
export const sharedBrokerSchema = z.object({
  /** The broker's URL, such as `mqtts://broker.home:8883`. */
  url: z.string().regex(/^mqtts:\/\/[A-Za-z0-9.-]+:\d{1,5}$/, "must be mqtts://<host>:<port>"),
  /** The CA of the broker's certificate, if it is not the fleet's. */
  caPem: z.string().optional(),
});
export type SharedBroker = z.infer<typeof sharedBrokerSchema>;

export const joinAnswerSchema = z.object({
  fleet: z.string(),
  node: z.string(),
  caPem: z.string(),
  /** The board's certificate, without the CA's. */
  certificatePem: z.string(),
  /** The fleet's range of pod addresses. */
  podCidr: z.cidrv4().optional(),
  /** The fleet's range of Service addresses, if it is not the default. */
  serviceCidr: z.cidrv4().optional(),
  /** Control brokers, `10.99.0.1:8883`. */
  voters: z.array(z.string()),
  /** API servers, `10.99.0.1:6443`. */
  apiServers: z.array(z.string()),
  sharedBroker: sharedBrokerSchema.optional(),
  /** The voters of the fleet, for a board that becomes one. */
  members: z.array(memberSchema),
  /** The keys that encrypt the fleet's secrets, for a board that becomes a voter. */
  encryptionKeys: z.string().optional(),
});
export type JoinAnswer = z.infer<typeof joinAnswerSchema>;

/**
 * All that a board hears before it is admitted. `blocked`: it is approved, but its place is not free. `full`: it is not
 * on the list. `needsNewKey`: its ID is another key's, or was that of a board which has been removed.
 */
export const pendingAnswerSchema = z.object({
  pending: z.enum(["waiting", "blocked", "full", "denied", "needsNewKey"]),
});
export type PendingAnswer = z.infer<typeof pendingAnswerSchema>;

/** The ID of a board that asks for approval, from the SHA-256 of its public key. */
export function toBoardId(publicKeySha256: string): string {
  return publicKeySha256.slice(0, 12);
}

/** The file in the data directory of a board that waits for approval. `boards add` reads it too. */
export const waitingRecordFile = "waiting.json";
export const waitingRecordSchema = z.object({
  id: z.string(),
  serial: z.string(),
  /** The ID of its token. */
  token: z.string(),
  /** Whether the fleet's list had the board when it last asked. */
  isListed: z.boolean(),
  message: z.string(),
});
export type WaitingRecord = z.infer<typeof waitingRecordSchema>;
