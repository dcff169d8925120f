/** Obtains the next certificate of a board, and of a voter's administrator. */

import { createPublicKey } from "node:crypto";
import { hostOf } from "#lib/endpoint.ts";
import { messageOf } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Board } from "#platform/board/board.ts";
import { writeKubeconfig } from "#platform/host/clients/kubeconfig.ts";
import { readKubeconfig, votersOfKubeconfig } from "#platform/host/clients/read-kubeconfig.ts";
import { homeOrder } from "#platform/mqtt/home-order.ts";
import { createCsrForKey } from "#platform/pki/board-key.ts";
import { isSignedBy } from "#platform/pki/succession.ts";
import { renewAnswerSchema, renewPath } from "#protocol/operations-exchange.ts";
import type { VoterMembership } from "../voter/voter-membership.ts";
import { askVoters } from "./ask-voters.ts";

export interface CertificateOptions {
  readonly board: Pick<Board, "credentials" | "directory" | "environment">;
  readonly membership: Pick<VoterMembership, "identity" | "openAuthority" | "members"> &
    Partial<Pick<VoterMembership, "certificates">>;
  /** Returns the addresses of the voters' control brokers. */
  readonly voters: () => readonly string[];
  /** Further names for the certificate of a voter. */
  readonly serverNames?: readonly string[];
}

/** Returns a new board certificate, without the CA chain. This board signs if it has the CA key; else a voter does. */
export async function nextCertificate(
  { board, membership, voters, serverNames = [] }: CertificateOptions,
  signal: AbortSignal,
): Promise<string> {
  const { identity } = membership;
  const { fleet, node, address, voterId } = identity;
  const csrPem = await createCsrForKey(node, board.credentials.current.keyPem);
  const authority = await findLocalAuthority({ board, membership });
  if (authority !== undefined) {
    const ofVoter = voterId !== undefined && { voter: voterId, serverNames };
    return authority.signBoard({ csrPem, fleet, node, address, ...ofVoter });
  }
  const brokers = homeOrder(node, voters());
  const answer = await askVoters(
    { ...board, identity },
    brokers,
    { path: renewPath, body: { address, csrPem } },
    signal,
  );
  return renewAnswerSchema.parse(answer).certificatePem;
}

/** Returns the CA if this board has its key. A voter without state does not, and asks other voters instead. */
async function findLocalAuthority({ board, membership }: Pick<CertificateOptions, "board" | "membership">) {
  try {
    return await membership.openAuthority();
  } catch (error) {
    board.environment.log.debug("the CA's key is not available", { reason: messageOf(error) });
    return undefined;
  }
}

/**
 * Writes the administrator's kubeconfig on a voter if it is missing, revoked, about to expire, of a former CA or from
 * before a restore, or lists outdated voters. A renewal keeps the key, so that one revocation ends all copies that were
 * ever made of the file. Returns whether it is now up to date and recorded.
 */
export async function refreshAdminKubeconfig(
  { board, membership }: CertificateOptions,
  isDue: (certificatePem: string) => boolean,
): Promise<boolean> {
  const { directory } = board;
  const { certificates } = membership;
  const { fleet, node, address, ports } = membership.identity;
  const text = await directory.readAdminKubeconfig();
  const path = directory.adminKubeconfigPath;
  const present = text === undefined ? undefined : readKubeconfig(text, path);
  // A user has replaced the certificate with a token, so leave the file alone.
  if (present !== undefined && present.certificatePem === undefined) return true;
  const voters = membership.members
    .map((member) => ({
      node: member.node,
      server: `https://${hostOf(member.address)}:${ports.api}`,
    }))
    .sort((one, other) => (one.node < other.node ? -1 : 1));
  const { caPem } = board.credentials.current;
  const { certificatePem, keyPem } = present ?? {};
  const keepsKey =
    certificatePem !== undefined &&
    keyPem !== undefined &&
    isSignedBy(certificatePem, caPem) &&
    !certificates?.isRevoked(certificatePem) &&
    !certificates?.isFromBeforeRestore(certificatePem);
  const isGood = keepsKey && !isDue(certificatePem);
  const record = async (pem: string) => (await certificates?.recordOwn(pem, node)) ?? true;
  if (isGood && text !== undefined && sameJson(votersOfKubeconfig(text, path), voters)) return record(certificatePem);
  const place = {
    fleet: present?.fleet ?? fleet,
    server: present?.server ?? `https://${address}:${ports.api}`,
    caPem,
    voters,
  };
  const credentials = isGood
    ? { certificatePem, keyPem }
    : await signAdministrator({ board, membership }, keepsKey ? keyPem : undefined);
  if (credentials === undefined) return false;
  if (!keepsKey) certificates?.trustOwn(credentials.certificatePem);
  await directory.replaceAdminKubeconfig(writeKubeconfig({ ...place, ...credentials }));
  return record(credentials.certificatePem);
}

/** Certifies the given key, or a new one. Undefined if this board lacks the CA's key. */
async function signAdministrator(
  options: Pick<CertificateOptions, "board" | "membership">,
  keyPem: string | undefined,
) {
  const authority = await findLocalAuthority(options);
  if (authority === undefined || keyPem === undefined) return authority?.signAdmin();
  return { keyPem, certificatePem: await authority.signAdminKey(createPublicKey(keyPem)) };
}
