/** Checks a kubeconfig's certificates and key before they are used, because OpenSSL's errors name neither file nor field. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { UsageError } from "#lib/errors.ts";
import type { KubeconfigFile, KubeconfigUser } from "./read-kubeconfig.ts";

const parseCertificate = (pem: string) => new X509Certificate(pem);

/** Throws `UsageError` if the CA, the certificate or the key of `user`, who comes from `files`, is damaged. */
export function checkCredentials(user: KubeconfigUser, files: readonly KubeconfigFile[]): void {
  const fields = [
    ["certificate-authority", user.caPem, parseCertificate],
    ["client-certificate", user.certificatePem, parseCertificate],
    ["client-key", user.keyPem, createPrivateKey],
  ] as const;
  for (const [field, pem, parse] of fields) {
    try {
      if (pem !== undefined) parse(pem);
    } catch (cause) {
      const shown = files.map(({ path }) => path).join(":");
      throw new UsageError(
        `the ${field} in ${shown} is damaged or left out: copy the file again, and add --raw if you use kubectl config view`,
        { cause },
      );
    }
  }
}
