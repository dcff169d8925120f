/** Sends one message to a receiver. */

import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import type { AlertReceiver } from "../../contract/alert-receiver.ts";
import { allowedUrlSchemes, type ReceiverType } from "../../contract/receiver-types.ts";
import { type DestinationContext, withTimeout } from "../destinations/destination-work.ts";
import { findDestination } from "../destinations/find-destination.ts";
import type { Destination } from "../ports.ts";
import { type Outcome, readOutcome } from "./answers.ts";
import { buildDiscordRequest, buildSlackRequest, buildTelegramRequest, postJson } from "./chat-messages.ts";
import { buildAlertmanagerRequest, buildJsonMessage, buildNtfyRequest } from "./messages.ts";
import type { Batch } from "./plan.ts";
import type { MessageSetting } from "./wording.ts";

const answerMsMax = 10_000;
const alertmanagerPath = "/api/v2/alerts";

/** Sends a batch of alerts, or a heartbeat without them. Never rejects. */
export async function deliverBatch(
  context: DestinationContext,
  { spec }: AlertReceiver,
  batch: Batch,
  setting: MessageSetting,
  signal: AbortSignal,
): Promise<Outcome> {
  try {
    const destination = toEndpoint(spec.type, findDestination(spec, allowedUrlSchemes(spec.type), context));
    return await withTimeout(context.clock, answerMsMax, signal, (bounded) =>
      sendToDestination(context, spec, destination, { batch, setting }, bounded),
    );
  } catch (thrown) {
    return { cause: messageOf(thrown) };
  }
}

async function sendToDestination(
  { carrier, clock, random }: DestinationContext,
  { type, topic = "", chat = "" }: AlertReceiver["spec"],
  destination: Destination,
  { batch, setting }: { readonly batch: Batch; readonly setting: MessageSetting },
  signal: AbortSignal,
): Promise<Outcome> {
  if (type === "mqtt") {
    const payload = JSON.stringify(buildJsonMessage(batch, setting));
    const clientId = `bramble-${random.below(2 ** 32).toString(16)}`;
    const session = await carrier.connect(destination, { clientId }, signal);
    await session.publishAcknowledged(topic, payload, false).finally(() => session.close());
    return {};
  }
  const request = {
    ntfy: () => buildNtfyRequest(batch, setting),
    discord: () => buildDiscordRequest(batch, setting),
    slack: () => buildSlackRequest(batch, setting),
    telegram: () => buildTelegramRequest(batch, setting, chat),
    webhook: () => postJson(buildJsonMessage(batch, setting)),
    alertmanager: () => buildAlertmanagerRequest(batch, setting),
    heartbeat: () => ({ method: "GET" }) as const,
  }[type]();
  return readOutcome(type, destination, await carrier.request(destination, request, signal), epochMs(clock.now()));
}

/** Completes the receiver's address to the one that takes its messages. */
function toEndpoint(type: ReceiverType, destination: Destination): Destination {
  const url = new URL(destination.url);
  const path = url.pathname.replace(/\/$/, "");
  switch (type) {
    case "alertmanager":
      url.pathname = path.endsWith(alertmanagerPath) ? path : path + alertmanagerPath;
      return { ...destination, url: url.href };
    case "discord":
      // Without `wait`, Discord reports success even for a message that it has not saved.
      url.searchParams.set("wait", "true");
      return { ...destination, url: url.href };
    case "telegram":
      url.pathname = buildTelegramPath(path, destination.token);
      return { ...destination, url: url.href, token: undefined };
    default:
      return destination;
  }
}

/** Telegram takes the bot's token in the path. The token comes from the Secret, or is part of the address already. */
function buildTelegramPath(path: string, given: string | undefined): string {
  const [, base = path, inPath] = /^(.*)\/bot(\d[^/]*)(?:\/sendMessage)?$/.exec(path) ?? [];
  const token = given ?? inPath ?? "";
  if (!/^\d+:[\w-]+$/.test(token))
    throw new Error('the bot\'s token is missing, or is not like 123456:ABC-def: put it into the Secret, as "token"');
  return `${base}/bot${token}/sendMessage`;
}
