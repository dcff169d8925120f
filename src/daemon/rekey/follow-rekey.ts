/** Prepares a running board for the fleet's new CA, and asks it to restart its services. */

import { createPrivateKey, X509Certificate } from "node:crypto";
import pLimit from "p-limit";
import { messageOf, OperationalError } from "#lib/errors.ts";
import type { Board } from "#platform/board/board.ts";
import { listApiWays } from "#platform/host/api-ways.ts";
import { createCsrForKey, isCertificateOf } from "#platform/pki/board-key.ts";
import { verifiedRekey } from "#platform/pki/succession.ts";
import { renewAnswerSchema, renewPath } from "#protocol/operations-exchange.ts";
import type { Succession } from "#protocol/rekey-exchange.ts";
import { askVoters } from "../board/ask-voters.ts";
import { savePendingRekey } from "./board-rekeys.ts";
import { fetchSuccession, type SuccessionAnswer } from "./fetch-succession.ts";

/** The pause after a failed attempt doubles between these limits, because the server may belong to another fleet. */
const pauseMsMin = 1_000;
const pauseMsMax = 60_000;

/** The retry state, by voter's host. `nextMs` is infinite while an attempt is running. */
const attempts = new Map<string, { readonly nextMs: number; readonly pauseMs: number }>();
/** Preparations run one after the other, because they write the same file. */
const preparations = pLimit(1);

/** Asks a voter with an unknown CA whether the fleet was rekeyed, and switches to the new CA if so. Never rejects. */
export async function followVoter(board: Board, host: string): Promise<void> {
  const { clock, log } = board.environment;
  const { nextMs, pauseMs } = attempts.get(host) ?? { nextMs: 0, pauseMs: pauseMsMin };
  if (clock.monotonicMs() < nextMs) return;
  attempts.set(host, { nextMs: Number.POSITIVE_INFINITY, pauseMs });
  try {
    const broker = `${host}:${board.identity.ports.mqtt}`;
    const { succession } = await fetchByAnyWay(board, broker);
    if (!succession) throw new OperationalError("it belongs to another fleet");
    await followRekey(board, succession, [broker]);
    attempts.clear();
  } catch (error) {
    log.warn("a voter has another CA, and this board cannot follow it", { voter: host, reason: messageOf(error) });
    attempts.set(host, { nextMs: clock.monotonicMs() + pauseMs, pauseMs: Math.min(2 * pauseMs, pauseMsMax) });
  }
}

async function fetchByAnyWay({ directory, identity }: Board, broker: string): Promise<SuccessionAnswer> {
  let failure: unknown;
  for (const { server, kind } of listApiWays([broker], await directory.readVoterNames(), identity.ports.api)) {
    try {
      return await fetchSuccession(server, { isProxied: kind === "proxy" });
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}

/** Switches to the newest CA of `succession`. If that has no certificate for this board, requests one from `brokers`. */
export function followRekey(board: Board, succession: Succession, brokers: readonly string[]): Promise<void> {
  return preparations(() => prepareRekey(board, succession, brokers));
}

async function prepareRekey(board: Board, succession: Succession, brokers: readonly string[]): Promise<void> {
  const { credentials, directory, environment } = board;
  if (credentials.superseded.aborted) return;
  const rekey = verifiedRekey(succession, credentials.current.caPem);
  if (rekey === undefined)
    throw new OperationalError("its CA is not a signed replacement of the one that this board trusts");
  const { caPem, voters } = rekey;
  const { keyPem } = credentials.current;
  const key = createPrivateKey(keyPem);
  const own = voters.find(({ certificatePem }) => new X509Certificate(certificatePem).checkPrivateKey(key));
  const certificatePem = own?.certificatePem ?? (await requestCertificate(board, caPem, brokers));
  if (!isCertificateOf(certificatePem, { caPem, keyPem })) {
    throw new OperationalError("the new certificate is not this board's");
  }
  await savePendingRekey(directory, { succession, certificatePem, sealedKey: own?.sealedKey });
  environment.log.warn("the fleet has a new CA: the board restarts its services; its pods keep running");
  credentials.markSuperseded();
}

/** Requests a certificate from the new CA. Authenticates with the old certificate, of which only the key is checked. */
async function requestCertificate(
  { identity, credentials, directory }: Board,
  caPem: string,
  brokers: readonly string[],
) {
  const current = { ...credentials.current, caPem };
  const body = { address: identity.address, csrPem: await createCsrForKey(identity.node, current.keyPem) };
  const answer = await askVoters(
    { identity, credentials: { current }, directory },
    brokers,
    { path: renewPath, body },
    credentials.superseded,
  );
  return renewAnswerSchema.parse(answer).certificatePem;
}
