/** Announcements of voters and boards on a shared broker: retained, and withdrawn by their last will. */
import { X509Certificate } from "node:crypto";
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import type { VoterId } from "#replication/ports.ts";
import { identityOf } from "../../pki/peer-identity.ts";

const voterSchema = z.object({
  /** Proves that the node is a voter, and which one. The broker ensures that only the node itself can publish this. */
  certificatePem: z.string().max(8_192),
  /** The voter's address in the list of voters that boards receive, such as `10.99.0.1:8883`. */
  address: z.string().max(300),
  /** Random at each start, so that boards notice a restarted voter and begin a new session. */
  start: z.string().max(64),
  /** Whether the voter already accepts boards. */
  servesBoards: z.boolean(),
  /** The tags of the keys that the fleet refuses. The broker knows only names, which a replaced card shares with its successor. */
  removedKeys: z.array(z.string()).optional(),
});
type VoterAnnouncement = z.infer<typeof voterSchema>;

const boardSchema = z.object({
  /** The id of the board's home voter. */
  home: z.string().max(80),
});
type BoardAnnouncement = z.infer<typeof boardSchema>;

export interface PresentVoter extends Omit<VoterAnnouncement, "certificatePem"> {
  readonly id: VoterId;
  readonly node: string;
}

export function encodeAnnouncement(announcement: VoterAnnouncement | BoardAnnouncement): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(announcement));
}

/** Parses a voter's announcement. Undefined if its certificate is not the fleet's, has expired, or is another node's. */
export function readVoter(
  payload: Uint8Array,
  node: string,
  authority: X509Certificate,
  nowMs: number,
): PresentVoter | undefined {
  const announced = jsonAs(voterSchema, payload);
  if (announced === undefined) return undefined;
  const { certificatePem, ...rest } = announced;
  const certificate = parseCertificate(certificatePem);
  if (certificate?.verify(authority.publicKey) !== true) return undefined;
  if (Date.parse(certificate.validTo) < nowMs) return undefined;
  const identity = identityOf(certificate.toLegacyObject());
  if (identity?.voterId === undefined || identity.node !== node) return undefined;
  return { id: identity.voterId, node, ...rest };
}

/** Shortens the SHA-256 of a key for an announcement. */
export function toKeyTag(keySha256: string): string {
  return keySha256.slice(0, 16);
}

/** Reads the id of the home voter from a board's announcement. */
export function readHome(payload: Uint8Array): string | undefined {
  return jsonAs(boardSchema, payload)?.home;
}

function parseCertificate(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}
