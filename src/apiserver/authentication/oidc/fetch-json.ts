/** Gets a provider's JSON documents over HTTPS. */
import { messageOf } from "#lib/errors.ts";
import { ExtensionError } from "../../extensions/extension.ts";
import type { ExtensionAnswer, Extensions } from "../../extensions/extensions.ts";

const timeoutMs = 5_000;
const answerBytesMax = 256 * 1024;

/** A document could not be fetched. The message has the reason and, if known, the remedy. */
export class DocumentError extends Error {
  override readonly name = "DocumentError";
}

export type Caller = Pick<Extensions, "call">;

/** GETs JSON without following redirects. `ca` (PEM) replaces Node's default CAs. Throws `DocumentError`. */
export async function fetchJson(caller: Caller, url: string, ca: string | undefined, nowMs: number): Promise<unknown> {
  const { status, headers, body } = await getDocument(caller, url, ca, nowMs);
  if (status !== 200) {
    const target = headers.location === undefined ? "" : `, which redirects to ${headers.location}`;
    throw new DocumentError(`${url} answered with status ${status}${target}: check the address`);
  }
  try {
    return JSON.parse(body.toString());
  } catch {
    throw new DocumentError(`${url} did not answer with JSON: check the address`);
  }
}

async function getDocument(
  caller: Caller,
  url: string,
  ca: string | undefined,
  nowMs: number,
): Promise<ExtensionAnswer> {
  const { origin, pathname, search } = new URL(url);
  const caBundle = ca === undefined ? undefined : Buffer.from(ca).toString("base64");
  // Any address is allowed, even on a voter: the author of the settings can already impersonate any user.
  const provider = { place: { type: "url", url: origin }, caBundle, isAnywhere: true } as const;
  const headers = { accept: "application/json" };
  try {
    return await caller.call(provider, {
      method: "GET",
      path: `${pathname}${search}`,
      headers,
      timeoutMs,
      answerBytesMax,
    });
  } catch (thrown) {
    if (!(thrown instanceof ExtensionError)) throw thrown;
    if (thrown.reason === "tooLarge") throw new DocumentError(`${url} answered with more than ${answerBytesMax} bytes`);
    throw new DocumentError(`${url} cannot be read: ${explainFetchError(thrown, nowMs)}`, { cause: thrown });
  }
}

const untrusted = "its certificate is not signed by a known CA: set issuer.certificateAuthority to the provider's CA";
const reasons: Readonly<Record<string, string>> = {
  ECONNREFUSED: "the connection was refused",
  ECONNRESET: "the connection was closed",
  EHOSTUNREACH: "this board has no route to it",
  ENETUNREACH: "this board has no route to it",
  ENOTFOUND: "its name is unknown to this board's DNS server",
  EAI_AGAIN: "this board's DNS server does not answer",
  CERT_HAS_EXPIRED: "its certificate has expired",
  ERR_TLS_CERT_ALTNAME_INVALID: "its certificate is for another name",
  DEPTH_ZERO_SELF_SIGNED_CERT: untrusted,
  SELF_SIGNED_CERT_IN_CHAIN: untrusted,
  UNABLE_TO_GET_ISSUER_CERT: untrusted,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrusted,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrusted,
};

function explainFetchError({ reason, message, cause }: ExtensionError, nowMs: number): string {
  if (reason === "timeout") return `no answer within ${timeoutMs / 1000} s`;
  const code = cause instanceof Error && "code" in cause ? String(cause.code) : "";
  if (code === "CERT_NOT_YET_VALID") {
    const time = new Date(nowMs).toISOString();
    return `its certificate is not valid yet. This board's clock may be wrong (it shows ${time}): set the clock`;
  }
  return reasons[code] ?? (cause === undefined ? message : messageOf(cause));
}
