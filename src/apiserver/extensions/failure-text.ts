/** Failed connections in the words of Go's network packages, which people know from Kubernetes and search for. */
import { messageOf } from "#lib/errors.ts";

const connectFailures: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connection refused",
  EHOSTUNREACH: "no route to host",
  ENETUNREACH: "network is unreachable",
  ETIMEDOUT: "connection timed out",
};

const unknownAuthority = new Set([
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);

export function failureText(error: unknown): string {
  const code = getStringProperty(error, "code");
  const refusal = connectFailures[code];
  if (refusal !== undefined) return `dial tcp ${failedAddress(error)}: connect: ${refusal}`;
  if (code === "ENOTFOUND") return `dial tcp: lookup ${getStringProperty(error, "hostname")}: no such host`;
  if (unknownAuthority.has(code)) return certificateText("certificate signed by unknown authority");
  switch (code) {
    case "CERT_HAS_EXPIRED":
    case "CERT_NOT_YET_VALID":
      return certificateText("certificate has expired or is not yet valid");
    case "ERR_TLS_CERT_ALTNAME_INVALID":
      return certificateText(
        `certificate is valid for ${certificateNames(error)}, not ${getStringProperty(error, "host")}`,
      );
    case "ECONNRESET":
      return "EOF";
    default:
      return /wrong version number|packet length too long/u.test(messageOf(error))
        ? "http: server gave HTTP response to HTTPS client"
        : messageOf(error);
  }
}

function certificateText(text: string): string {
  return `tls: failed to verify certificate: x509: ${text}`;
}

function certificateNames(error: unknown): string {
  const certificate = error instanceof Error && "cert" in error ? error.cert : undefined;
  const names = getStringProperty(certificate, "subjectaltname").replaceAll(/(DNS|IP Address):/gu, "");
  return names === "" ? "no names" : names;
}

/** The address of the first failed attempt, such as `10.42.1.7:8443`. */
function failedAddress(error: unknown): string {
  const [failed] = error instanceof AggregateError ? error.errors : [error];
  const port = failed instanceof Error && "port" in failed ? failed.port : "";
  return `${getStringProperty(failed, "address")}:${port}`;
}

function getStringProperty(value: unknown, key: string): string {
  const found = typeof value === "object" && value !== null ? Reflect.get(value, key) : undefined;
  return typeof found === "string" ? found : "";
}
