/** Renews an administrator's certificate for the same key. The current certificate is the credential, even if expired. */
import { X509Certificate } from "node:crypto";
import { ApiError } from "#api/api-error.ts";
import { formatDay } from "#lib/format-day.ts";
import { replaceKubeconfigAdvice } from "#protocol/certificates-exchange.ts";
import type { RenewAnswer } from "#protocol/operations-exchange.ts";
import { publicKeySha256 } from "../joining/board-record.ts";
import type { JoinServiceOptions } from "../joining/join-service.ts";
import { removedBoardKey, revokedReason } from "../joining/removed-boards.ts";
import {
  isAdministrator,
  isRenewable,
  isUserRevoked,
  readCertificateState,
  recordCertificate,
  subjectOf,
} from "./certificate-records.ts";
import { isOtherMachine, type Peer } from "./client-certificates.ts";

type RenewOptions = Pick<JoinServiceOptions, "store" | "openAuthority" | "clock" | "log"> & { readonly caPem: string };

/** A smaller gain is not worth a write: the client's clock is ahead, or the CA ends soon. */
const gainMsMin = 24 * 60 * 60_000;
/** The certificate's first use may be recorded at the same moment. */
const attemptsMax = 3;

/** The TLS handshake has proved that the peer has the key of `der`. Throws `ApiError`. */
export async function renewAdministrator(options: RenewOptions, der: Uint8Array, peer: Peer): Promise<RenewAnswer> {
  const { store, caPem, log } = options;
  const present = new X509Certificate(der);
  // There are no intermediate CAs, so one signature is checked. After a rekey, no earlier certificate passes.
  if (!present.verify(new X509Certificate(caPem).publicKey) || !isAdministrator(subjectOf(present)))
    throw ApiError.unauthorized("only an administrator's certificate of the fleet's present CA can be renewed");
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    await requireRenewable(options, present);
    const certificatePem = await (await options.openAuthority()).signAdminKey(present.publicKey);
    const renewed = new X509Certificate(certificatePem);
    if (renewed.validToDate.getTime() - present.validToDate.getTime() < gainMsMin)
      return { certificatePem: present.toString() };
    // Record it before it leaves, so that it is listed, and can be revoked.
    if (!(await recordCertificate(options, renewed, { isNew: false, isCopy: isOtherMachine(peer, store.members) })))
      continue;
    log.info("an administrator's certificate was renewed", {
      key: publicKeySha256(present),
      formerEnd: present.validToDate.toISOString(),
      client: peer.remoteAddress,
    });
    return { certificatePem };
  }
  throw ApiError.serviceUnavailable("the certificate's record keeps changing: run the command again");
}

async function requireRenewable({ store }: RenewOptions, certificate: X509Certificate): Promise<void> {
  const key = publicKeySha256(certificate);
  const subject = subjectOf(certificate);
  // A voter that is cut off may not know of a revocation.
  await store.readBarrier();
  const state = await readCertificateState(store.reader);
  const record = state.records.get(key);
  const isOfRevokedUser = record === undefined && isUserRevoked(state, subject.user);
  if (isOfRevokedUser || (await store.reader.get(removedBoardKey(key))) !== undefined) throw refusal(revokedReason);
  if (isRenewable(record ?? subject, state)) return;
  const day = formatDay(certificate.validToDate.getTime());
  throw refusal(
    `this certificate is valid until ${day}, and is not renewed because the fleet was restored and may have lost its revocation: ${replaceKubeconfigAdvice}`,
  );
}

function refusal(why: string): ApiError {
  return ApiError.forbidden({ group: "", plural: "" }, "", why);
}
