import type { KeyObject } from "node:crypto";
import { ApiError } from "#api/api-error.ts";
import { TerminalError } from "#lib/errors.ts";
import type { VoterId } from "#replication/ports.ts";

/** The fleet's certificate authority, which signs the certificates of joining boards. */
export interface CertificateAuthority {
  readonly caPem: string;
  /**
   * Signs a certificate for the CSR's key with exactly the given names, ignoring those in the CSR. Throws
   * `TerminalError` if the CSR is malformed or its signature is wrong.
   */
  signBoard(request: {
    readonly csrPem: string;
    readonly fleet: string;
    readonly node: string;
    readonly address: string;
    readonly voter?: VoterId;
  }): Promise<string>;
  /** Certifies a key that the caller has identified as an administrator's. */
  signAdminKey(publicKey: KeyObject): Promise<string>;
}

/** Runs `sign`, and reports an invalid certificate request as `ApiError` (400). */
export async function signOrRefuse(sign: () => Promise<string>): Promise<string> {
  try {
    return await sign();
  } catch (thrown) {
    if (thrown instanceof TerminalError) throw ApiError.badRequest(thrown.message);
    throw thrown;
  }
}
