/** Reads the identity of a TLS peer from its certificate, which the fleet's CA has signed. */
import type { VoterId } from "#replication/ports.ts";
import { nodeOfUser, nodesGroup, votersGroup } from "./certificate-names.ts";

/** The name fields of Node's `tls.PeerCertificate`. The object is empty if the peer sent no certificate. */
export interface PeerCertificateNames {
  readonly subject?: unknown;
  /** The alternative names, such as `DNS:b1, IP Address:10.99.0.1, URI:bramble://home/voter/b1.0a1b2c3d`. */
  readonly subjectaltname?: string | undefined;
}

export interface PeerIdentity {
  readonly node: string;
  /** Only for a board that is a voter. */
  readonly voterId?: VoterId;
  readonly groups: readonly string[];
}

const nodePattern = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
const voterUriPattern = /^URI:bramble:\/\/[a-z0-9-]+\/voter\/([a-z0-9-]+)\.([0-9a-f]{8})$/;

/**
 * Reads a board's identity from a certificate; undefined for any other certificate. Does not check signatures: the
 * caller must have verified the chain.
 */
export function identityOf(certificate: PeerCertificateNames): PeerIdentity | undefined {
  const commonNames = readSubjectAttribute(certificate.subject, "CN");
  const groups = readSubjectAttribute(certificate.subject, "O");
  const [user] = commonNames;
  if (user === undefined || commonNames.length !== 1 || !groups.includes(nodesGroup)) return undefined;
  const node = nodeOfUser(user);
  if (node === undefined || !nodePattern.test(node)) return undefined;
  if (!groups.includes(votersGroup)) return { node, groups };
  const voterId = parseVoterId(certificate.subjectaltname ?? "", node);
  return voterId === undefined ? undefined : { node, voterId, groups };
}

/** Reads the voter id. Requires exactly one URI, which must name this node, so that the identity is unambiguous. */
function parseVoterId(alternativeNames: string, node: string): VoterId | undefined {
  const uris = alternativeNames.split(", ").filter((name) => name.startsWith("URI:"));
  const [uri] = uris;
  if (uri === undefined || uris.length !== 1) return undefined;
  const [, voterNode, suffix] = voterUriPattern.exec(uri) ?? [];
  return voterNode === node && suffix !== undefined ? (`${node}.${suffix}` as VoterId) : undefined;
}

/** Reads a subject attribute as a list. Node gives a string, or an array if the attribute occurs several times. */
function readSubjectAttribute(subject: unknown, name: string): readonly string[] {
  if (typeof subject !== "object" || subject === null || !Object.hasOwn(subject, name)) return [];
  const value: unknown = Object.getOwnPropertyDescriptor(subject, name)?.value;
  if (typeof value === "string") return [value];
  return Array.isArray(value) && value.every((item) => typeof item === "string") ? value : [];
}
