/**
 * Sends a request to a server that may take minutes to answer: an on-demand cache first copies the image. To tell such a
 * server from a dead link, small probes are sent meanwhile. The wait goes on only while the server answers them.
 */
import type { IncomingMessage } from "node:http";
import { FetchError } from "#agent/ports/images.ts";
import { delay, startDeadline } from "#lib/clock.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { discardBody, type Exchange, sendHttpRequest, timeoutError } from "#platform/http/http-exchange.ts";

const answerMinutesMax = 10;
const probeEveryMs = 4_000;
/** A server that has answered a probe may be silent for this long, so that one lost probe does not end the wait. */
const silenceMsMax = 30_000;
/** After this time the request is sent a second time, in case only its connection is stuck. The first answer counts. */
const repeatAfterMs = 30_000;

/** Like `sendHttpRequest`, but `stallMs` limits only the time until the server's first answer to any request. */
export async function sendToSlowServer(url: URL, options: Exchange): Promise<IncomingMessage> {
  const { who, signal } = options;
  const waiting = new AbortController();
  const sent = [new AbortController(), new AbortController()];
  const answers = sent.map(async (ending, at) => {
    if (at > 0) await delay(systemClock, repeatAfterMs, waiting.signal);
    const stallMs = 2 * answerMinutesMax * 60_000;
    const response = await sendHttpRequest(url, {
      ...options,
      stallMs,
      signal: AbortSignal.any([signal, ending.signal]),
    });
    return { response, ending };
  });
  let used: AbortController | undefined;
  try {
    const { response, ending } = await Promise.race([
      ...answers,
      rejectWhenSilent(url, { ...options, signal: waiting.signal }),
      delay(systemClock, answerMinutesMax * 60_000, waiting.signal).then(() => {
        throw new FetchError(
          "unreachable",
          `${who} is running, but has not answered within ${answerMinutesMax} minutes`,
        );
      }),
    ]);
    used = ending;
    return response;
  } finally {
    for (const ending of [waiting, ...sent]) if (ending !== used) ending.abort();
  }
}

/** Probes the server until the signal aborts. A response with any status shows that the server is reachable. */
async function rejectWhenSilent(url: URL, options: Exchange): Promise<never> {
  const { who, stallMs, signal } = options;
  const silent = Promise.withResolvers<never>();
  const startWatch = (limitMs: number) => startDeadline(systemClock, limitMs, () => silent.reject(timeoutError(who)));
  let cancel = startWatch(stallMs);
  const probe = async (): Promise<never> => {
    for (;;) {
      await delay(systemClock, probeEveryMs, signal);
      const plain = { ...options, method: "GET", headers: { "user-agent": "bramble" } };
      const response = await sendHttpRequest(new URL("/v2/", url), plain).catch(() => undefined);
      if (response === undefined) continue;
      discardBody(response);
      cancel();
      if (!signal.aborted) cancel = startWatch(silenceMsMax);
    }
  };
  return Promise.race([silent.promise, probe()]).finally(() => cancel());
}
