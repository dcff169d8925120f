/**
 * The port to extensions: programs that the API server calls over HTTPS, such as admission webhooks and aggregated
 * APIs. The adapter reuses its connections. It refuses loopback, link-local and metadata addresses unless `isAnywhere`
 * is set.
 */
import type { ClientRequest, OutgoingHttpHeaders } from "node:http";

export interface ExtensionRequest {
  /** A pod's address, or the host of a URL: a name or an address. */
  readonly host: string;
  readonly port: number;
  /** The pod that has the address `host`. Adapters outside the pod network need it to connect. */
  readonly pod?: { readonly board: string; readonly namespace: string; readonly pod: string; readonly uid: string };
  /** The name that the certificate must be valid for; `host` unless given. */
  readonly serverName?: string;
  /** The authorities that may have signed the certificate, as PEM; the system's unless given. */
  readonly caPem?: string;
  /** Accepts any certificate. */
  readonly isInsecure?: boolean;
  /** Whether `host` may resolve to a loopback, link-local or metadata address. */
  readonly isAnywhere?: boolean;
  /** Sent if the extension asks for a certificate. */
  readonly client?: { readonly certificatePem: string; readonly keyPem: string };
  readonly method: string;
  /** The path, including the query. */
  readonly path: string;
  readonly headers: OutgoingHttpHeaders;
  readonly signal: AbortSignal;
}

export interface ExtensionTransport {
  /**
   * Starts a request; the caller writes the body. Failures come as its `error` event. Throws if the request cannot be
   * made at all: for a forbidden address, or an unreadable certificate.
   */
  request(request: ExtensionRequest): ClientRequest;
}
