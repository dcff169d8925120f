/**
 * When a certificate may be ordered again after failures. This is kept in the store, because certificate authorities limit
 * failed orders, and the next leader must respect that, too.
 */

import { formatTime, parseTime } from "#api/meta/time.ts";
import { doublingMs } from "#lib/backoff.ts";
import { issuerNamespace } from "./read-issuer.ts";

/** The ConfigMap with the failed orders. */
export const failedOrdersMap = { namespace: issuerNamespace, name: "certificate-orders" };
type Entries = Readonly<Record<string, string>> | undefined;

/** The reason of a failure is free text, so it has a key of its own. */
const reasonSuffix = "_reason";
const reasonLengthMax = 600;
const keyLengthMax = 253;

export interface FailedOrders {
  /** The number of failures since the last issued certificate. */
  readonly count: number;
  readonly retryAtMs: number;
  /** A digest of the issuer and the hosts of the failed order. */
  readonly asked: string;
}

/** The backoff after failed orders. Let's Encrypt allows 5 failures per host and hour. */
const delays = { delayMsMin: 15 * 60_000, delayMsMax: 24 * 60 * 60_000 };
/** Up to this many failures, changed settings are tried at once, so that users see the effect of a correction. */
const correctionsMax = 3;
/** The limits of authorities last a week at most. A later retry was dated by a clock that was ahead. */
const plausibleDelayMsMax = 8 * 24 * 60 * 60_000;

export function addFailedOrder(
  before: FailedOrders | undefined,
  asked: string,
  nowMs: number,
  notBeforeMs = 0,
): FailedOrders {
  const count = (before?.count ?? 0) + 1;
  const delayMs = doublingMs(delays, count - 1);
  return { count, retryAtMs: Math.max(nowMs + delayMs, notBeforeMs), asked };
}

/** The delay until the certificate may be ordered again; 0 for now. */
export function delayBeforeRetry(failed: FailedOrders | undefined, asked: string, nowMs: number): number {
  if (failed === undefined || (failed.asked !== asked && failed.count <= correctionsMax)) return 0;
  const delayMs = failed.retryAtMs - nowMs;
  return delayMs > plausibleDelayMsMax ? 0 : Math.max(0, delayMs);
}

/** Parses a text such as `3 2026-01-01T00:00:00Z bcdfghjk`. Returns undefined for any other form. */
export function parseFailedOrders(text: string | undefined): FailedOrders | undefined {
  const [, count, time = "", asked = ""] = /^(\d{1,6}) (\S+) (\S+)$/.exec(text ?? "") ?? [];
  const retryAtMs = parseTime(time);
  return count === undefined || retryAtMs === undefined ? undefined : { count: Number(count), retryAtMs, asked };
}

export function formatFailedOrders({ count, retryAtMs, asked }: FailedOrders): string {
  return `${count} ${formatTime(retryAtMs)} ${asked}`;
}

/** `key` is `<namespace>/<name>` of the certificate's Secret. */
export function readFailedOrders(entries: Entries, key: string): FailedOrders | undefined {
  return parseFailedOrders(entries?.[entryKey(key)]);
}

export function readFailureReason(entries: Entries, key: string): string | undefined {
  return entries?.[`${entryKey(key)}${reasonSuffix}`];
}

/** Returns the merge patch of the entries that records a failure, or that deletes the record. */
export function patchFailedOrders(
  key: string,
  failure: { readonly failed: FailedOrders; readonly reason: string } | undefined,
): Record<string, string | null> {
  const reasonKey = `${entryKey(key)}${reasonSuffix}`;
  return {
    [entryKey(key)]: failure === undefined ? null : formatFailedOrders(failure.failed),
    ...(reasonKey.length <= keyLengthMax && { [reasonKey]: failure?.reason.slice(0, reasonLengthMax) ?? null }),
  };
}

/** Lists the Secrets that no Ingress orders any more, and whose records delay no order. */
export function listForgottenOrders(entries: Entries, wanted: readonly string[], nowMs: number): readonly string[] {
  return Object.keys(entries ?? {})
    .map((entry) => entry.replace(".", "/"))
    .filter((key) => !wanted.includes(key) && (readFailedOrders(entries, key)?.retryAtMs ?? nowMs) < nowMs);
}

/** `<namespace>.<name>`, which is unambiguous because a namespace has no dot. */
function entryKey(key: string): string {
  return key.replace("/", ".");
}
