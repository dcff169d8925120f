/** Verifies a board's certificate outside TLS, for renewal, which also accepts an expired one. */

import { X509Certificate } from "node:crypto";
import type { ReplicatedStore, VoterId } from "#replication/ports.ts";
import { boardRecordKey, parseBoardRecord, publicKeySha256 } from "./board-record.ts";
import { successionKey } from "./stored-succession.ts";

export interface CertifiedBoard {
  readonly node: string;
  /** The voter ID in the certificate, if it has one. */
  readonly voterId?: VoterId;
  readonly certificate: X509Certificate;
  /** True if the current CA did not sign the certificate, and the board was recognized only by its key. */
  readonly isKnownByKey?: boolean;
}

const clientAuthentication = "1.3.6.1.5.5.7.3.2";
const boardPattern = /^CN=system:node:([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)$/;
const voterPattern = /^URI:bramble:\/\/[a-z0-9-]+\/voter\/([a-z0-9-]+)\.([0-9a-f]{8})$/;

/**
 * Returns the board that a certificate identifies if the CA signed it, even if it has expired; otherwise undefined.
 * There are no intermediate CAs, so one signature is checked. The TLS handshake has already proved that the peer has
 * the key.
 */
export function verifyBoardCertificate(der: Uint8Array, caPem: string): CertifiedBoard | undefined {
  const certificate = new X509Certificate(der);
  const authority = new X509Certificate(caPem);
  if (certificate.ca || !certificate.checkIssued(authority) || !certificate.verify(authority.publicKey))
    return undefined;
  if (!certificate.keyUsage?.includes(clientAuthentication)) return undefined;
  const names = certificate.subject.split("\n");
  const commonNames = names.filter((name) => name.startsWith("CN="));
  const node = boardPattern.exec(commonNames[0] ?? "")?.[1];
  if (node === undefined || commonNames.length !== 1 || !names.includes("O=system:nodes")) return undefined;
  const uris = (certificate.subjectAltName ?? "").split(", ").filter((name) => name.startsWith("URI:"));
  const [, voterNode, suffix] = voterPattern.exec(uris[0] ?? "") ?? [];
  const isVoter = uris.length === 1 && voterNode === node && names.includes("O=bramble:voters");
  return { node, certificate, ...(isVoter && { voterId: `${node}.${suffix}` as VoterId }) };
}

/**
 * After a rekey, finds the board whose recorded key is in the certificate. A thief may have the old CA's key, so the
 * signature and the role are ignored, and the name only selects the record.
 */
export async function findBoardByKey(
  der: Uint8Array,
  { reader, members }: Pick<ReplicatedStore, "reader" | "members">,
): Promise<CertifiedBoard | undefined> {
  if ((await reader.get(successionKey)) === undefined) return undefined;
  const certificate = new X509Certificate(der);
  const node = boardPattern.exec(certificate.subject.split("\n")[0] ?? "")?.[1];
  if (node === undefined) return undefined;
  const record = await reader.get(boardRecordKey(node));
  if (record === undefined || parseBoardRecord(record.value).publicKeySha256 !== publicKeySha256(certificate)) {
    return undefined;
  }
  const voterId = members.find((member) => member.node === node)?.id;
  return { node, certificate, isKnownByKey: true, ...(voterId !== undefined && { voterId }) };
}
