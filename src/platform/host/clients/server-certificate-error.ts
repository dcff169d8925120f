/** Explains a server that answers with a certificate which the client does not accept. */
import { FleetUnreachableError, hasErrorCode } from "#lib/errors.ts";

const codes = [
  "SELF_SIGNED_CERT_IN_CHAIN",
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "CERT_SIGNATURE_FAILURE",
];

export function isForeignCertificate(thrown: unknown): boolean {
  return codes.some((code) => hasErrorCode(thrown, code));
}

/** Creates the error for an unknown CA or an expired certificate; undefined if the connection failed for another reason. */
export function serverCertificateError(server: string, cause: unknown): FleetUnreachableError | undefined {
  if (hasErrorCode(cause, "CERT_HAS_EXPIRED")) {
    return new FleetUnreachableError(
      `${server} answers, but its certificate has expired by this machine's date. A voter renews it within a minute of knowing the date: let it reach a time server, and check the date here`,
      { cause },
    );
  }
  if (!isForeignCertificate(cause)) return undefined;
  return new FleetUnreachableError(
    `${server} has a certificate of an unknown CA, so it belongs to another fleet, or the fleet was rekeyed: check the address, or get a new kubeconfig from \`bramble access grant\` on a voter`,
    { cause },
  );
}
