/** Explains a server that answers with a certificate which the client's CA has not signed. */
import { FleetUnreachableError, hasErrorCode } from "../../../lib/errors.ts";

const codes = [
  "SELF_SIGNED_CERT_IN_CHAIN",
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
  "CERT_SIGNATURE_FAILURE",
];

/** Creates the error for a server with an unknown CA; undefined if the connection failed for another reason. */
export function unknownCaError(server: string, cause: unknown): FleetUnreachableError | undefined {
  if (!codes.some((code) => hasErrorCode(cause, code))) return undefined;
  return new FleetUnreachableError(
    `${server} has a certificate of an unknown CA, so it belongs to another fleet, or the fleet was rekeyed: check the address, or get a new kubeconfig from \`bramble access grant\` on a voter`,
    { cause },
  );
}
