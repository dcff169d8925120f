/** Parses the certificate request of a person or a program, and refuses names that are reserved for the fleet. */
import type { webcrypto } from "node:crypto";
import { TerminalError } from "#lib/errors.ts";
import { isFleetSubject, type Subject } from "./certificate-names.ts";
import type { X509 } from "./x509.ts";

const rsaBitsMin = 2048;

export interface RequestedClient {
  readonly publicKey: webcrypto.CryptoKey;
  readonly subject: Subject;
}

/** Validates a user's certificate request. Allows RSA, since users have their own tools. Throws `TerminalError`. */
export async function parseClientRequest(x509: X509, csrPem: string): Promise<RequestedClient> {
  const { publicKey, commonNames, organizations } = await readVerifiedCsr(x509, csrPem);
  const [commonName] = commonNames;
  if (commonName === undefined || commonName === "" || commonNames.length !== 1) {
    throw new TerminalError("the certificate request must name one user, as its common name (CN)");
  }
  const subject = { commonName, organizations };
  if (isFleetSubject(subject)) {
    throw new TerminalError(
      `the certificate request is for "${commonName}" in "${organizations.join('", "')}", which only the fleet itself may use: request another user and other groups`,
    );
  }
  return { publicKey, subject };
}

async function readVerifiedCsr(x509: X509, csrPem: string) {
  let request: InstanceType<X509["Pkcs10CertificateRequest"]>;
  let publicKey: webcrypto.CryptoKey;
  let isOwn: boolean;
  try {
    request = new x509.Pkcs10CertificateRequest(csrPem);
    publicKey = await request.publicKey.export();
    isOwn = await request.verify();
  } catch (cause) {
    throw new TerminalError("the certificate request is not a PKCS #10 request for an RSA or elliptic curve key", {
      cause,
    });
  }
  if (!isOwn) throw new TerminalError("the certificate request is not signed by its own key");
  if (rsaKeyBits(publicKey) < rsaBitsMin) throw new TerminalError(`an RSA key must have at least ${rsaBitsMin} bits`);
  const { subjectName } = request;
  return { publicKey, commonNames: subjectName.getField("CN"), organizations: subjectName.getField("O") };
}

/** Returns an RSA key's size in bits, or Infinity for an elliptic curve key, which needs no size check. */
function rsaKeyBits({ algorithm }: webcrypto.CryptoKey): number {
  return "modulusLength" in algorithm && typeof algorithm.modulusLength === "number"
    ? algorithm.modulusLength
    : Number.POSITIVE_INFINITY;
}
