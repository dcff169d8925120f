/** The port through which the leader orders certificates (RFC 8555). */
import type { Secret } from "#api/kinds/secret.ts";

export interface Issuer {
  /** The URL of the certificate authority's directory. */
  readonly directory: string;
  readonly email: string;
  /** CA certificates in PEM for verifying the authority's server, if the board's own are not enough. */
  readonly caBundle: string | undefined;
  readonly externalAccount: { readonly keyId: string; readonly hmacKey: string } | undefined;
}

export interface CertificateOrder {
  readonly issuer: Issuer;
  /** The ACME account's private key, in PEM format. */
  readonly accountKey: string;
  readonly hosts: readonly string[];
  /** Addresses of the boards that serve these hosts. */
  readonly boards: readonly string[];
}

/** A certificate with its chain, and its private key, both in PEM format. */
export interface IssuedCertificate {
  readonly certificate: string;
  readonly key: string;
}

export interface CertificateFacts {
  readonly hosts: readonly string[];
  readonly validFromMs: number;
  readonly validUntilMs: number;
}

export interface CertificateAuthority {
  /** Generates a private key for an ACME account, in PEM format. */
  makeAccountKey(): string;
  /** The SHA-256 hash of the public key (RFC 7638). Undefined if the text is no usable key. */
  thumbprintOf(accountKey: string): string | undefined;
  /** Decodes base64 into text. */
  textOf(base64: string): string;
  /** Reads the hosts and validity of a Secret's certificate; undefined if it is unusable. */
  factsOf(secret: Secret): CertificateFacts | undefined;
  /** Orders a certificate. Rejects with an `OrderError` if the user can fix the cause. */
  order(order: CertificateOrder, signal: AbortSignal): Promise<IssuedCertificate>;
}

/** A failed certificate order. Its message completes the sentence "there is no new certificate, because". */
export class OrderError extends Error {
  override readonly name = "OrderError";
  /** Before this time the authority refuses further orders. */
  readonly notBeforeMs: number | undefined;

  constructor(message: string, notBeforeMs?: number) {
    super(message);
    this.notBeforeMs = notBeforeMs;
  }
}
