/** Lists and revokes the certificates of administrators and people. */
import type { ApiTransport } from "../../api/exchange.ts";
import { successBody } from "../../client/reply.ts";
import { UsageError } from "../../lib/errors.ts";
import {
  type CertificateList,
  certificateListSchema,
  certificatesPath,
  type Revocation,
  revokeCertificatesPath,
} from "../../protocol/certificates-exchange.ts";

/** Lists the client certificates; undefined if the voter's release is too old to record them. */
export async function fetchCertificates(api: ApiTransport): Promise<CertificateList | undefined> {
  const reply = await api.request({ method: "GET", path: certificatesPath });
  return reply.status === 404 ? undefined : certificateListSchema.parse(successBody(reply));
}

export async function revokeCertificates(api: ApiTransport, body: Revocation): Promise<void> {
  const reply = await api.request({ method: "POST", path: revokeCertificatesPath, body });
  if (reply.status === 404 && "user" in body)
    throw new UsageError("this voter's release cannot revoke certificates: upgrade all voters first");
  successBody(reply);
}
