/** Lists and revokes the certificates of administrators and people. */
import { hasStatus, httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { UsageError } from "#lib/errors.ts";
import {
  type CertificateList,
  certificateListSchema,
  certificatesPath,
  type Revocation,
  revokeCertificatesPath,
} from "../certificates-exchange.ts";

const keyDigits = 12;

/** The id by which `bramble access` names the certificates of a key. */
export function certificateId(key: string): string {
  return `certificate/${key.slice(0, keyDigits)}`;
}

/** Lists the client certificates; undefined if the voter's release is too old to record them. */
export function fetchCertificates(send: SendRequest): Promise<CertificateList | undefined> {
  return send({ method: "GET", path: certificatesPath }).then(
    (body) => certificateListSchema.parse(body),
    ignoreStatus(httpStatus.notFound),
  );
}

export async function revokeCertificates(send: SendRequest, body: Revocation): Promise<void> {
  await send({ method: "POST", path: revokeCertificatesPath, body }).catch((thrown: unknown) => {
    if (!(hasStatus(thrown, httpStatus.notFound) && "user" in body)) throw thrown;
    throw new UsageError("this voter's release cannot revoke certificates: upgrade all voters first");
  });
}
