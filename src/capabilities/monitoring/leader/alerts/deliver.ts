/** Sends one message to a receiver, and explains a failed delivery. */

import { messageOf } from "../../../../lib/errors.ts";
import { type AlertReceiver, allowedUrlSchemes } from "../../contract/alert-receiver.ts";
import { type DestinationContext, withTimeout } from "../destinations/destination-work.ts";
import { findDestination } from "../destinations/find-destination.ts";
import type { Destination, WebAnswer } from "../ports.ts";
import { alertmanagerRequest, formatJsonMessage, ntfyRequest, webhookRequest } from "./messages.ts";
import type { Batch } from "./plan.ts";

export interface Failure {
  readonly cause: string;
  /** The delay from the receiver's `Retry-After` header. */
  readonly pauseMs?: number;
}

const answerMsMax = 10_000;
const pauseMsMax = 60 * 60_000;
const alertmanagerPath = "/api/v2/alerts";

/** Sends a batch of alerts, or a heartbeat without them. Returns the failure, or undefined on success. */
export async function deliverBatch(
  context: DestinationContext,
  { spec }: AlertReceiver,
  batch: Batch,
  signal: AbortSignal,
): Promise<Failure | undefined> {
  try {
    const destination = findDestination(spec, allowedUrlSchemes(spec.type), context);
    return await withTimeout(context.clock, answerMsMax, signal, (bounded) =>
      sendToDestination(context, spec, destination, batch, bounded),
    );
  } catch (thrown) {
    return { cause: messageOf(thrown) };
  }
}

async function sendToDestination(
  { carrier, fleet, clock, random }: DestinationContext,
  { type, topic = "" }: AlertReceiver["spec"],
  destination: Destination,
  batch: Batch,
  signal: AbortSignal,
): Promise<Failure | undefined> {
  if (type === "mqtt") {
    const session = await carrier.connect(
      destination,
      { clientId: `bramble-${random.below(2 ** 32).toString(16)}` },
      signal,
    );
    await session.publishAcknowledged(topic, formatJsonMessage(fleet, batch), false).finally(() => session.close());
    return undefined;
  }
  const request = {
    ntfy: () => ntfyRequest(fleet, batch),
    webhook: () => webhookRequest(fleet, batch),
    alertmanager: () => alertmanagerRequest(fleet, batch, clock.nowMs()),
    heartbeat: () => ({ method: "GET" }) as const,
  }[type]();
  const url = type === "alertmanager" ? withAlertsPath(destination.url) : destination.url;
  return failureFromResponse(await carrier.request({ ...destination, url }, request, signal), clock.nowMs());
}

function withAlertsPath(text: string): string {
  const url = new URL(text);
  const path = url.pathname.replace(/\/$/, "");
  url.pathname = path.endsWith(alertmanagerPath) ? path : path + alertmanagerPath;
  return url.href;
}

function failureFromResponse({ status, location, retryAfter }: WebAnswer, nowMs: number): Failure | undefined {
  if (status >= 200 && status < 300) return undefined;
  if (status >= 300 && status < 400) {
    // Show only the origin, because the redirect's path may contain a secret.
    const host = URL.parse(location ?? "")?.origin ?? "another path";
    return { cause: `it redirects to ${host}, which is not followed: name the final address` };
  }
  const hint =
    status === 401 || status === 403 ? ": check the credentials" : status === 404 ? ": check the address" : "";
  const askedMs = /^\d+$/.test(retryAfter ?? "") ? Number(retryAfter) * 1000 : Date.parse(retryAfter ?? "") - nowMs;
  return { cause: `it answers ${status}${hint}`, ...(askedMs > 0 && { pauseMs: Math.min(askedMs, pauseMsMax) }) };
}
