/** Requests about the certificates of administrators and people. */
import { z } from "zod";

/** GET: the administrator lists the certificates that the fleet has recorded and still accepts. */
export const certificatesPath = "/bramble/v1/certificates";
/** POST: the administrator revokes one certificate, or all that a user has now. */
export const revokeCertificatesPath = "/bramble/v1/certificates/revoke";
/** POST: renews the administrator's certificate of the connection, even an expired one. The answer is as for a board. */
export const renewAdministratorPath = "/bramble/v1/certificates/renew";

/** The remedy for an administrator's kubeconfig that cannot be renewed. */
export const replaceKubeconfigAdvice =
  "replace the file with what `bramble kubeconfig` prints as root on a voter, or with the admin.kubeconfig on that voter's card";

const clientCertificateSchema = z.object({
  /** The SHA-256 of the certificate's public key, in hex. */
  key: z.string(),
  user: z.string(),
  groups: z.array(z.string()),
  /** When the certificate was issued, or first used if its issue was not recorded. */
  since: z.string(),
  expires: z.string(),
  /** The voter whose `admin.kubeconfig` has or had the certificate. */
  voter: z.string().optional(),
  /** Whether the fleet renews the certificate, also after it has expired. */
  renews: z.boolean().optional(),
  /** Whether this request was made with the certificate. */
  isCaller: z.boolean(),
});
export type ClientCertificate = z.infer<typeof clientCertificateSchema>;

export const certificateListSchema = z.object({
  certificates: z.array(clientCertificateSchema),
  /** The boards that have recorded an `admin.kubeconfig` of the present CA, even a revoked one. They had the CA's key. */
  voters: z.array(z.string()),
});
export type CertificateList = z.infer<typeof certificateListSchema>;

export const revocationSchema = z.union([
  z.object({ key: z.string().regex(/^[0-9a-f]{64}$/) }),
  z.object({ user: z.string().min(1).max(1024) }),
]);
export type Revocation = z.infer<typeof revocationSchema>;
