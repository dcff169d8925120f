/**
 * Renews the board's certificate in its last third, and where it does not name the board's address, while everything goes
 * on under it: a voter signs its own, with the CA's key that it holds, so that a fleet that lay in a drawer for years needs
 * nobody; other boards ask a voter.
 */
import { X509Certificate } from "node:crypto";
import { backoffMs } from "../../lib/backoff.ts";
import { delay } from "../../lib/clock.ts";
import { messageOf, OperationalError } from "../../lib/errors.ts";
import { isCertificateOf } from "../../platform/pki/board-key.ts";
import { renewalDueMs } from "../../platform/pki/renewal.ts";
import type { VoterMembership } from "../voter/voter-membership.ts";
import type { Board } from "./board.ts";

/** The clock may be set by years at any moment, which no timer notices. */
const checkEveryMs = 60_000;
/** While a new voter does not hold the state yet. */
const checkAgainMs = 3_000;
/** A board that has ended its time offline should not wait long, and need not be quick. */
const retry = { delayMsMin: 2_000, delayMsMax: 15 * 60_000 };

export interface CertificateOptions {
  readonly board: Pick<Board, "credentials" | "directory" | "environment">;
  readonly membership: Pick<VoterMembership, "identity" | "authority" | "members">;
  /** Control brokers of the voters. */
  readonly voters: () => readonly string[];
}

/** Resolves when the signal aborts; never rejects. */
export async function keepCertificates(options: CertificateOptions, signal: AbortSignal): Promise<void> {
  const { clock, random, log } = options.board.environment;
  for (let failures = 0; !signal.aborted; ) {
    let waitMs = checkEveryMs;
    try {
      if (!(await renewWhatIsDue(options, signal))) waitMs = checkAgainMs;
      failures = 0;
    } catch (error) {
      if (signal.aborted) return;
      log.warn("certificate renewal failed, retrying", { reason: messageOf(error) });
      waitMs = backoffMs(retry, failures, random);
      failures += 1;
    }
    await delay(clock, waitMs, signal).catch(() => {});
  }
}

/** Returns whether all is as it should be. */
async function renewWhatIsDue(options: CertificateOptions, signal: AbortSignal): Promise<boolean> {
  const { board, membership } = options;
  const { credentials, directory, environment } = board;
  const { node, voterId } = membership.identity;
  const isDue = (certificatePem: string) =>
    renewalDueMs(Date.parse(new X509Certificate(certificatePem).validTo), node) <= environment.clock.nowMs();

  const { address } = membership.identity;
  const isElsewhere = (certificatePem: string) => new X509Certificate(certificatePem).checkIP(address) === undefined;
  const { certificatePem: present } = credentials.current;
  if (isDue(present) || isElsewhere(present)) {
    const pki = credentials.current;
    // Late: asked once a year, and large.
    const { nextCertificate } = await import("./renew-certificate.ts");
    const certificatePem = await nextCertificate(options, signal);
    if (membership.identity.voterId !== voterId)
      throw new OperationalError("the board's voter id has changed in the meantime");
    if (!isCertificateOf(certificatePem, pki)) throw new OperationalError("the new certificate is not this board's");
    const renewed = { ...pki, certificatePem: `${certificatePem.trim()}\n${pki.caPem}` };
    // To disk first: what is shown to others must still be there after a loss of power.
    await directory.replaceCertificate(renewed.certificatePem);
    credentials.replace(renewed);
    const until = new Date(new X509Certificate(certificatePem).validTo).toISOString();
    environment.log.info("certificate renewed", { until });
  }
  if (voterId === undefined) return true;
  // Its log has yet to come.
  if (membership.members.length === 0) return false;
  const { keepAdministrator } = await import("./renew-certificate.ts");
  return keepAdministrator(options, isDue);
}
