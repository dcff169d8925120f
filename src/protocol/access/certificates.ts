/** Lists and revokes the certificates of administrators and people. */
import type { SendRequest } from "#api/send-request.ts";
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

export async function fetchCertificates(send: SendRequest): Promise<CertificateList> {
  return certificateListSchema.parse(await send({ method: "GET", path: certificatesPath }));
}

export async function revokeCertificates(send: SendRequest, body: Revocation): Promise<void> {
  await send({ method: "POST", path: revokeCertificatesPath, body });
}
