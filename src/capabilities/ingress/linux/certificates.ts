/** Reads the certificates of Ingresses. */

import { createPrivateKey, X509Certificate } from "node:crypto";
import { formatTime } from "#api/meta/time.ts";
import { messageOf } from "#lib/errors.ts";
import type { SecretData } from "../board/proxy-plan.ts";

export type ReadCertificate =
  | { readonly kind: "usable"; readonly pem: string }
  /** `reason` completes the sentence "the certificate of Secret x cannot be used: ". */
  | { readonly kind: "unusable"; readonly reason: string };

const certificateBlocks = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Validates a Secret's certificate chain and key, and re-encodes them as one PEM text without any other content. */
export function readCertificate(data: SecretData): ReadCertificate {
  const [certificate, key] = ["tls.crt", "tls.key"].map((name) => Buffer.from(data[name] ?? "", "base64").toString());
  if (!certificate || !key) return { kind: "unusable", reason: "it must have tls.crt and tls.key" };
  try {
    const chain = Array.from(certificate.matchAll(certificateBlocks), ([block]) => new X509Certificate(block));
    const [own] = chain;
    if (own === undefined) return { kind: "unusable", reason: "tls.crt has no certificate" };
    const privateKey = createPrivateKey(key);
    if (!own.checkPrivateKey(privateKey)) return { kind: "unusable", reason: "tls.key is not the key of tls.crt" };
    const pem = [...chain.map((each) => each.toString()), privateKey.export({ type: "pkcs8", format: "pem" })].join("");
    return { kind: "usable", pem };
  } catch (error) {
    return { kind: "unusable", reason: `it cannot be read (${messageOf(error)})` };
  }
}

/** Returns why browsers would distrust the certificate for these hosts, or undefined. Hosts may be wildcards. */
export function findCertificateFault(data: SecretData, hosts: readonly string[], nowMs: number): string | undefined {
  const read = readCertificate(data);
  if (read.kind === "unusable") return read.reason;
  const certificate = new X509Certificate(read.pem);
  const { validToDate, subjectAltName = "" } = certificate;
  if (validToDate.getTime() <= nowMs) return `it expired on ${formatTime(validToDate.getTime())}`;
  // Browsers check only the subject alternative names.
  const foreign = hosts.filter(
    (host) => certificate.checkHost(host.replace("*", "any"), { subject: "never" }) === undefined,
  );
  if (foreign.length === 0) return undefined;
  const own = subjectAltName.replaceAll("DNS:", "") || "no host, because it has no subjectAltName";
  return `it is not for ${foreign.join(", ")}, but for ${own}`;
}
