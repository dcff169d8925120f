/**
 * Renews the board's certificate, without a restart, in the last third of its lifetime or for a new address or name.
 * A voter signs its own with the CA key, so a fleet that was off for years recovers by itself. Other boards ask a voter.
 */

import { X509Certificate } from "node:crypto";
import { epochMs } from "#lib/dates.ts";
import { messageOf, OperationalError } from "#lib/errors.ts";
import { formatDay } from "#lib/format-day.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { type Fault, FaultError } from "#lib/parts/fault.ts";
import type { Part } from "#lib/parts/part-loop.ts";
import type { Board } from "#platform/board/board.ts";
import { combineParts, definePart, startLoop } from "#platform/board/board-part.ts";
import { isCertificateOf } from "#platform/pki/board-key.ts";
import { listServerNames } from "#platform/pki/certificate-names.ts";
import { renewalDueMs } from "#platform/pki/renewal.ts";
import { membershipService, namedVotersFeed, votersFeed, votersOnLanFeed } from "../board-services.ts";
import { CertificateDoubts } from "../certificate-doubts.ts";
import type { CertificateOptions } from "../renew-certificate.ts";

/** Expiry is polled, because the clock may jump by years, which a timer would not notice. */
const checkEveryMs = 60_000;
/** The retry interval while a new voter has not received the fleet's state yet. */
const checkAgainMs = 3_000;
/** The time for a renewal that may be needless. Voters that are away must not make the part seem stuck. */
const doubtMsMax = 45_000;

const notRenewed: Fault = {
  reason: "CertificateNotRenewed",
  message: "the board's certificate cannot be renewed",
  remedy: "let the board reach the API port of a voter",
  condition: "Degraded",
};

export const boardCertificatesPart = definePart({
  name: "certificates",
  needs: { membership: membershipService, known: votersFeed, onLan: votersOnLanFeed, named: namedVotersFeed },
  start(context) {
    const { board } = context;
    const { membership, known, onLan, named } = context.services;
    const voters = () => [...known.value, ...onLan.value, ...named.value];
    const isCutOff = () => membership.identity.voterId === undefined && !context.isConnected.value;
    const doubts = new CertificateDoubts({ clock: board.time, isCutOff });
    const loop = startLoop(
      certificatesPart({ board, membership, voters, serverNames: board.telemetry.serverNames }, doubts),
      context,
    );
    context.isConnected.subscribe((connected) => connected && loop.wake());
    membership.onRevocation = () => loop.wake();
    return combineParts(loop, { stop: board.time.onChange(() => loop.wake()) });
  },
});

export function certificatesPart(options: CertificateOptions, doubts?: CertificateDoubts): Part {
  const { credentials, environment } = options.board;
  return {
    name: "certificates",
    failure: notRenewed,
    // The longest pause between retries. Each new connection also triggers a retry.
    retryMsMax: 15 * 60_000,
    async reconcile(_, signal) {
      await doubts?.renewIfDoubtful(credentials.current.certificatePem, () =>
        renewBoardCertificate(options, AbortSignal.any([signal, AbortSignal.timeout(doubtMsMax)])),
      );
      try {
        return { againMs: (await renewDueCertificates(options, signal)) ? checkEveryMs : checkAgainMs };
      } catch (cause) {
        const endMs = Date.parse(new X509Certificate(credentials.current.certificatePem).validTo);
        if (endMs - epochMs(environment.clock.now()) > lifetimes.boardCertificate.warnMs) throw cause;
        const day = formatDay(endMs);
        const message = `the board's certificate is valid until ${day}, and cannot be renewed: ${messageOf(cause)}`;
        throw new FaultError({ ...notRenewed, reason: "CertificateEnding", message }, { cause });
      }
    },
  };
}

/**
 * Lets a voter sign the certificate for a new address before the board's parts start, which takes long on a busy board.
 * Until then, kubectl refuses its API. Never rejects: after a failure, the part tries again and reports the cause.
 */
export async function certifyVoterAddress(
  board: Board,
  membership: CertificateOptions["membership"],
  signal: AbortSignal,
): Promise<void> {
  const options = { board, membership, voters: () => [], serverNames: board.telemetry.serverNames };
  if (membership.members.length > 0 && lacksAddress(options))
    await renewBoardCertificate(options, signal).catch(() => {});
}

/** Renews the certificates that are due. Returns false if that must be tried again soon. */
async function renewDueCertificates(options: CertificateOptions, signal: AbortSignal): Promise<boolean> {
  const { board, membership } = options;
  const { credentials, environment } = board;
  const { node, voterId } = membership.identity;
  const isDue = (certificatePem: string) => {
    const endMs = Date.parse(new X509Certificate(certificatePem).validTo);
    // No certificate outlasts the CA, so in its last months a renewal would gain nothing.
    const gainsTime = () => endMs < Date.parse(new X509Certificate(credentials.current.caPem).validTo);
    return renewalDueMs(endMs, node) <= epochMs(environment.clock.now()) && gainsTime();
  };

  const { certificatePem: present } = credentials.current;
  if (isDue(present) || lacksAddress(options) || lacksServerName(present, options))
    await renewBoardCertificate(options, signal);
  if (voterId === undefined) return true;
  // This voter has not received the Raft log yet.
  if (membership.members.length === 0) return false;
  const { refreshAdminKubeconfig: keepAdministrator } = await import("../renew-certificate.ts");
  return keepAdministrator(options, isDue);
}

async function renewBoardCertificate(options: CertificateOptions, signal: AbortSignal): Promise<void> {
  const { board, membership } = options;
  const { credentials, directory, environment } = board;
  const { voterId } = membership.identity;
  const pki = credentials.current;
  // Imported late, because this module is large and rarely needed.
  const { nextCertificate } = await import("../renew-certificate.ts");
  const certificatePem = await nextCertificate(options, signal);
  if (membership.identity.voterId !== voterId)
    throw new OperationalError("the board's voter id has changed in the meantime");
  if (!isCertificateOf(certificatePem, pki)) throw new OperationalError("the new certificate is not this board's");
  const renewed = { ...pki, certificatePem: `${certificatePem.trim()}\n${pki.caPem}` };
  // Save the certificate before using it, so that the one in use survives a power cut.
  await directory.replaceCertificate(renewed.certificatePem);
  credentials.replace(renewed);
  const until = new Date(new X509Certificate(certificatePem).validTo).toISOString();
  environment.log.info("certificate renewed", { until });
}

function lacksAddress({ board, membership }: CertificateOptions): boolean {
  const certificate = new X509Certificate(board.credentials.current.certificatePem);
  return certificate.checkIP(membership.identity.address) === undefined;
}

/** Only a voter with the fleet's state can add names to its certificate, because it signs that itself. */
function lacksServerName(certificatePem: string, { membership, serverNames = [] }: CertificateOptions): boolean {
  if (membership.identity.voterId === undefined || membership.members.length === 0) return false;
  const present = new X509Certificate(certificatePem).subjectAltName?.split(", ") ?? [];
  return listServerNames(serverNames).some(
    ({ type, value }) => !present.includes(`${type === "ip" ? "IP Address" : "DNS"}:${value}`),
  );
}
