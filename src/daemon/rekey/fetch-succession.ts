import type { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { TLSSocket } from "node:tls";
import { OperationalError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { TunnelAgent } from "#platform/host/clients/voter-agent.ts";
import { type Succession, successionPath, successionSchema } from "#protocol/rekey-exchange.ts";

const answerMsMax = 10_000;
/** The size limit of the response, enough for a hundred rekeys. */
const answerBytesMax = 1024 * 1024;

export interface SuccessionAnswer {
  /** The server has proved that it holds this certificate's key. Its signature has not been checked. */
  readonly certificate: X509Certificate;
  /** The unverified chain of the fleet's CAs. Null if the fleet was never rekeyed; undefined if the server sends none. */
  readonly succession: Succession | null | undefined;
}

/** Fetches the chain of CAs from `server`, such as `10.99.0.1:6443`, without TLS verification or credentials. */
export async function fetchSuccession(
  server: string,
  { timeoutMs = answerMsMax, isProxied = false } = {},
): Promise<SuccessionAnswer> {
  const options = {
    agent: new TunnelAgent(isProxied),
    rejectUnauthorized: false,
    signal: AbortSignal.timeout(timeoutMs),
  };
  const sent = get(`https://${server}${successionPath}`, options);
  const [response]: IncomingMessage[] = await once(sent, "response").catch((cause: unknown) => {
    throw options.signal.aborted ? new OperationalError(`no answer within ${timeoutMs / 1_000} s`) : cause;
  });
  const certificate = response?.socket instanceof TLSSocket ? response.socket.getPeerX509Certificate() : undefined;
  if (response === undefined || certificate === undefined) throw new OperationalError("it has no certificate");
  let text = "";
  for await (const chunk of response.setEncoding("utf8")) {
    text += chunk;
    if (text.length > answerBytesMax) throw new OperationalError(`its answer is longer than ${answerBytesMax} bytes`);
  }
  if (response.statusCode === 503) throw new OperationalError("it is still starting");
  return { certificate, succession: jsonAs(successionSchema.nullable(), text) };
}
