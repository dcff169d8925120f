/** The port through which the leader orders certificates (RFC 8555). */
import type { Secret } from "../../../../api/kinds/secret.ts";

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
  /** In PEM. */
  readonly accountKey: string;
  readonly hosts: readonly string[];
  /** Addresses of the boards that serve these hosts. */
  readonly boards: readonly string[];
}

/** Both in PEM; the certificate with its chain. */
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
  /** In PEM. */
  makeAccountKey(): string;
  /** The SHA-256 hash of the public key (RFC 7638). Undefined if the text is no usable key. */
  thumbprintOf(accountKey: string): string | undefined;
  /** Decodes base64 into text. */
  textOf(base64: string): string;
  /** Undefined if the Secret's certificate cannot be used. */
  factsOf(secret: Secret): CertificateFacts | undefined;
  /** Rejects with an `OrderError` if the cause is one that the user can fix. */
  order(order: CertificateOrder, signal: AbortSignal): Promise<IssuedCertificate>;
}

/** The message completes the sentence "there is no new certificate, because". */
export class OrderError extends Error {
  override readonly name = "OrderError";
  /** Before this time the authority refuses further orders. */
  readonly notBeforeMs: number | undefined;

  constructor(message: string, notBeforeMs?: number) {
    super(message);
    this.notBeforeMs = notBeforeMs;
  }
}
