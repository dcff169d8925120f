/** The fleet's certificate authority, created by `bramble init`. Only it certifies boards. */

import { createPrivateKey, type KeyObject, randomBytes, type webcrypto, X509Certificate } from "node:crypto";
import { defaultServiceRange } from "#api/services/service-range.ts";
import { TerminalError } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { memoizeByText } from "#lib/memoize-by-text.ts";
import { exportKeyPem } from "./board-key.ts";
import {
  type AlternativeName,
  administratorSubject,
  type BoardNames,
  boardAlternativeNames,
  boardSubject,
  frontProxySubject,
  type Subject,
} from "./certificate-names.ts";
import { derSha256 } from "./fingerprint.ts";
import { parseClientRequest } from "./requested-client.ts";
import { authorityDays, boardDays, type Validity, validityFrom } from "./validity.ts";
import { keyAlgorithm, loadX509, signingAlgorithm, type X509 } from "./x509.ts";

const daySeconds = 24 * 60 * 60;

export interface AuthorityPems {
  readonly caPem: string;
  readonly caKeyPem: string;
}

export interface SignBoardRequest extends BoardNames {
  readonly csrPem: string;
}

export interface SignClientRequest {
  readonly csrPem: string;
  /** The certificate's lifetime. The default and the maximum is one year. */
  readonly lifetimeSeconds?: number | undefined;
}

export interface KeyPair {
  readonly keyPem: string;
  readonly certificatePem: string;
}

export interface FleetAuthority {
  readonly caPem: string;
  /**
   * Signs a board certificate for the request's key, ignoring the requested names. Throws `TerminalError` if the
   * request is malformed, is not signed by its own key, or the key is not P-256.
   */
  signBoard(request: SignBoardRequest): Promise<string>;
  /** Certifies a key that the caller has identified as the board's. */
  signBoardKey(publicKey: KeyObject, names: BoardNames): Promise<string>;
  /**
   * Signs a client-only certificate for the requested user and groups. Throws `TerminalError` if the request is
   * malformed, is not signed by its own key, or asks for a name reserved for the fleet.
   */
  signClient(request: SignClientRequest): Promise<string>;
  /** A key and certificate that may do everything (`system:masters`). */
  signAdmin(): Promise<KeyPair>;
  /** Signs an administrator certificate for a request's key, ignoring the requested names. Throws like `signBoard`. */
  signAdminRequest(csrPem: string): Promise<string>;
  /** Certifies a key that the caller has identified as an administrator's. */
  signAdminKey(publicKey: KeyObject): Promise<string>;
  /** A key and certificate by which extensions recognize the API server. */
  signFrontProxy(): Promise<KeyPair>;
}

/** Makes a new self-signed authority, valid for 20 years. */
export async function createFleetAuthority(fleet: string, nowMs = Date.now()): Promise<AuthorityPems> {
  const x509 = await loadX509();
  const keys = await crypto.subtle.generateKey(keyAlgorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [`bramble ${fleet}`] }],
    keys,
    signingAlgorithm,
    serialNumber: newSerial(),
    ...validityFrom(nowMs, authorityDays),
    extensions: [
      // No intermediates: a stolen board key must not be able to certify further boards.
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { caPem: certificate.toString("pem"), caKeyPem: await exportKeyPem(x509.PemConverter, keys.privateKey) };
}

/**
 * Opens the CA for signing; throws `TerminalError` if its key does not match. `lifeDays` is the lifetime of board
 * certificates. `apiAddress` is the API's address for pods, which voter certificates include.
 */
export function openFleetAuthority(
  { caPem, caKeyPem }: AuthorityPems,
  nowMs: () => number = Date.now,
  lifeDays = boardDays,
  apiAddress = defaultServiceRange.apiAddress,
): FleetAuthority {
  const caKey = createPrivateKey(caKeyPem);
  if (!new X509Certificate(caPem).checkPrivateKey(caKey)) {
    throw new TerminalError("the fleet's CA key does not belong to its certificate: restore both from one backup");
  }

  const sign = async (
    x509: X509,
    publicKey: webcrypto.CryptoKey,
    subject: Subject,
    names: readonly AlternativeName[],
    { usages, days } = boardCertificateOptions(x509, lifeDays),
  ) => {
    const ca = await readIssuerFields(caPem, x509);
    const certificate = await x509.X509CertificateGenerator.create({
      subject: toName(x509, subject),
      issuer: ca.subjectName,
      publicKey,
      signingKey: caKey.toCryptoKey(keyAlgorithm, false, ["sign"]),
      signingAlgorithm,
      serialNumber: newSerial(),
      ...limitToCaValidity(validityFrom(nowMs(), days), ca.notAfter),
      extensions: [
        new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
        new x509.ExtendedKeyUsageExtension([...usages]),
        await x509.SubjectKeyIdentifierExtension.create(publicKey),
        ca.keyIdentifier,
        ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension([...names])]),
      ],
    });
    return certificate.toString("pem");
  };

  return {
    caPem,
    async signBoard({ csrPem, ...names }) {
      const x509 = await loadX509();
      const publicKey = await verifiedPublicKey(x509, csrPem);
      return sign(x509, publicKey, boardSubject(names), boardAlternativeNames(names, apiAddress));
    },
    async signBoardKey(publicKey, names) {
      const key = publicKey.toCryptoKey(keyAlgorithm, true, ["verify"]);
      return sign(await loadX509(), key, boardSubject(names), boardAlternativeNames(names, apiAddress));
    },
    async signClient({ csrPem, lifetimeSeconds = Number.POSITIVE_INFINITY }) {
      const x509 = await loadX509();
      const { publicKey, subject } = await parseClientRequest(x509, csrPem);
      const days = Math.min(lifetimeSeconds, lifetimes.personCertificate.lifeMs / 1_000) / daySeconds;
      return sign(x509, publicKey, subject, [], { usages: [x509.ExtendedKeyUsage.clientAuth], days });
    },
    signAdmin: () => createSignedKeyPair((x509, publicKey) => sign(x509, publicKey, administratorSubject, [])),
    async signAdminRequest(csrPem) {
      const x509 = await loadX509();
      return sign(x509, await verifiedPublicKey(x509, csrPem), administratorSubject, []);
    },
    async signAdminKey(publicKey) {
      return sign(await loadX509(), publicKey.toCryptoKey(keyAlgorithm, true, ["verify"]), administratorSubject, []);
    },
    signFrontProxy: () =>
      createSignedKeyPair((x509, publicKey) =>
        sign(x509, publicKey, frontProxySubject, [], { usages: [x509.ExtendedKeyUsage.clientAuth], days: boardDays }),
      ),
  };
}

/** In a plain string, the library would decode quotes, `\` and `#`, and so sign other names than those that were checked. */
function toName({ Name }: X509, { commonName, organizations }: Subject) {
  const groups = organizations.map((group) => ({ O: [{ utf8String: group }] }));
  return new Name([{ CN: [{ utf8String: commonName }] }, ...groups]);
}

/** The issuer fields from the CA certificate. They are cached, because parsing takes a third of the signing time. */
const readIssuerFields = memoizeByText(
  async (caPem, x509: X509) => {
    const ca = new x509.X509Certificate(caPem);
    const keyIdentifier = await x509.AuthorityKeyIdentifierExtension.create(ca);
    return { subjectName: ca.subjectName, notAfter: ca.notAfter, keyIdentifier };
  },
  { keptMax: 1 },
);

/** Generates a key pair and signs a certificate for it. */
async function createSignedKeyPair(
  sign: (x509: X509, publicKey: webcrypto.CryptoKey) => Promise<string>,
): Promise<KeyPair> {
  const x509 = await loadX509();
  const keys = await crypto.subtle.generateKey(keyAlgorithm, true, ["sign", "verify"]);
  const keyPem = await exportKeyPem(x509.PemConverter, keys.privateKey);
  return { keyPem, certificatePem: await sign(x509, keys.publicKey) };
}

/** Returns the usages and lifetime of a board's certificate, which serves as both client and server certificate. */
function boardCertificateOptions({ ExtendedKeyUsage }: X509, days: number) {
  return { usages: [ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth], days };
}

/** The SHA-256 of a certificate request's key, as in a board's record. Throws like `signBoard`. */
export async function hashCsrKey(csrPem: string): Promise<string> {
  const key = await verifiedPublicKey(await loadX509(), csrPem);
  return derSha256(new Uint8Array(await crypto.subtle.exportKey("spki", key)));
}

/** Returns a certificate request's public key, after verifying the request's signature. */
async function verifiedPublicKey(x509: X509, csrPem: string): Promise<webcrypto.CryptoKey> {
  try {
    const csr = new x509.Pkcs10CertificateRequest(csrPem);
    const key = await csr.publicKey.export(keyAlgorithm, ["verify"]);
    if (await csr.verify()) return key;
  } catch (cause) {
    throw new TerminalError("the certificate request is not a PKCS #10 request for a P-256 key", { cause });
  }
  throw new TerminalError("the certificate request is not signed by its own key");
}

function limitToCaValidity(validity: Validity, caNotAfter: Date): Validity {
  return caNotAfter < validity.notAfter ? { ...validity, notAfter: caNotAfter } : validity;
}

/** Creates a random 16-byte serial number. The top bit is clear, so it is positive without padding (RFC 5280 §4.1.2.2). */
function newSerial(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return bytes.toString("hex");
}
