/** Repeats a request to a registry after a momentary fault: a 429, a server error, or a lost connection. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { FetchError } from "#agent/ports/images.ts";
import { backoffMs } from "#lib/backoff.ts";
import { delay } from "#lib/clock.ts";
import { systemClock, systemRandom } from "#platform/host/system-clock.ts";
import { isConnectionLost } from "#platform/http/http-exchange.ts";

const pauses = { delayMsMin: 250, delayMsMax: 4_000 };
/** A throttled request is repeated for about six seconds. A failing server is left sooner, as another may have the image. */
const attemptsMax = { throttled: 6, failed: 3 };
/** The longest time that one request waits because of Retry-After headers. */
const waitMsMax = 60_000;

/** The registry has refused a request. */
export class StatusError extends FetchError {
  readonly status: number;

  constructor(who: string, status: number) {
    super(status === 404 ? "missing" : "unsupported", `${who} answers with status ${status}`);
    this.status = status;
  }
}

/** The registry or its token service has answered that it is overloaded or failing. */
export class BusyRegistryError extends FetchError {
  readonly isThrottled: boolean;
  readonly headers: IncomingHttpHeaders;

  constructor(who: string, { statusCode, headers }: IncomingMessage) {
    super("unreachable", `${who} answers with status ${statusCode}`);
    this.isThrottled = statusCode === 429;
    this.headers = headers;
  }
}

/** Throws `BusyRegistryError`, and drops the response, if its status is 408, 429 or a server error. */
export function rejectBusyResponse(who: string, response: IncomingMessage): void {
  const { statusCode: status = 0 } = response;
  // The status 511 comes from a network's login page.
  if (status !== 408 && status !== 429 && (status < 500 || status === 511)) return;
  response.destroy();
  throw new BusyRegistryError(who, response);
}

/** Runs `attempt` until it succeeds. Throws its last error if the fault is not momentary, or has lasted too long. */
export async function retryMomentaryFaults<T>(attempt: () => Promise<T>, signal: AbortSignal): Promise<T> {
  const counts = { throttled: 0, failed: 0 };
  let waitedMs = 0;
  for (;;) {
    try {
      return await attempt();
    } catch (thrown) {
      const busy = thrown instanceof BusyRegistryError ? thrown : undefined;
      if (busy === undefined && !isConnectionLost(thrown)) throw thrown;
      const kind = busy?.isThrottled === true ? "throttled" : "failed";
      const waitMs = choosePauseMs(busy?.headers ?? {}, counts[kind]);
      counts[kind] += 1;
      waitedMs += waitMs;
      if (counts[kind] >= attemptsMax[kind] || waitedMs > waitMsMax) throw thrown;
      await delay(systemClock, waitMs, signal);
    }
  }
}

/** The pause has a random part, because the boards of a site share one limit and are refused together. */
function choosePauseMs(headers: IncomingHttpHeaders, retries: number): number {
  const askedMs = readRetryAfterMs(headers) ?? (isQuotaUsedUp(headers) ? Number.POSITIVE_INFINITY : 0);
  return askedMs + backoffMs(pauses, retries, systemRandom);
}

export function isQuotaUsedUp(headers: IncomingHttpHeaders): boolean {
  return /^0\b/.test(String(headers["ratelimit-remaining"]));
}

/** Reads Retry-After. A date is compared with the response's own date, because the board's clock may be wrong. */
export function readRetryAfterMs({ "retry-after": text = "", date = "" }: IncomingHttpHeaders): number | undefined {
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text) * 1_000;
  const waitMs = /\d\d:\d\d:\d\d/.test(text) ? Date.parse(text) - Date.parse(date) : Number.NaN;
  return Number.isNaN(waitMs) ? undefined : Math.max(0, waitMs);
}
