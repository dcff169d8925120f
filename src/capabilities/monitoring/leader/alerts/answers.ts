/** Reads a receiver's answer: whether the message arrived, why not, and when the next one may be sent. Pure. */

import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import { isChatType, type ReceiverType } from "../../contract/receiver-types.ts";
import type { Destination, WebAnswer } from "../ports.ts";

export interface Outcome {
  /** Why the message was not delivered; absent if it was. */
  readonly cause?: string;
  /** The time that the receiver's rate limit demands before the next request. */
  readonly pauseMs?: number;
  /** Whether an early retry would be refused again, and could get the sender locked out. */
  readonly isRefusal?: boolean;
}

const pauseMsMax = 24 * 60 * 60_000;
/** Slack and Telegram allow about one message a second in a chat. */
const chatPauseMs = 1_000;
/** A part of an address or a token that is at least this long may be a secret. */
const secretLengthMin = 6;

const credentialsHint = "check the credentials";
const addressHint = "check the address";
const hints: ReadonlyMap<number, string> = new Map([
  [401, credentialsHint],
  [403, credentialsHint],
  [404, addressHint],
  [410, addressHint],
]);

/** How the body of a success begins, if it has one. A captive portal answers every request with 200 and a page. */
const successForms: Partial<Record<ReceiverType, RegExp>> = {
  ntfy: /^\{.*"(id|event)"\s*:/s,
  discord: /^\{.*"id"\s*:/s,
  slack: /^(ok$|\{\s*"ok"\s*:\s*true)/,
  telegram: /^\{\s*"ok"\s*:\s*true/,
  alertmanager: /^\{\s*"status"\s*:\s*"success"/,
};

/** The errors of Discord (`message`, `retry_after`) and of Telegram (the rest). Slack's error is a plain word. */
const chatErrorSchema = z.object({
  message: z.string().optional(),
  retry_after: z.number().optional(),
  description: z.string().optional(),
  parameters: z.object({ retry_after: z.number().optional(), migrate_to_chat_id: z.int().optional() }).optional(),
});
type ChatError = z.infer<typeof chatErrorSchema>;

export function readOutcome(type: ReceiverType, destination: Destination, answer: WebAnswer, nowMs: number): Outcome {
  const { status, location, resetAfter } = answer;
  const isChat = isChatType(type);
  if (status >= 200 && status < 300) {
    const body = answer.body?.trim() ?? "";
    if (body !== "" && successForms[type]?.test(body) === false)
      return { cause: `its answer is not that of ${type}, and may be a network's sign-in page: ${addressHint}` };
    return isChat ? { pauseMs: Math.max(chatPauseMs, toPauseMs(Number(resetAfter)) ?? 0) } : {};
  }
  if (status >= 300 && status < 400) {
    // Show only the origin, because the redirect's path may contain a secret.
    const host = URL.parse(location ?? "")?.origin ?? "another path";
    return { cause: `it redirects to ${host}, which is not followed: name the final address` };
  }
  const error = isChat ? (jsonAs(chatErrorSchema, answer.body) ?? { message: answer.body?.trim() }) : {};
  const cause = describeFailure(status, error, destination);
  const pauseMs = findAskedPauseMs(answer, error, nowMs);
  if (pauseMs !== undefined) return { cause, pauseMs };
  // A chat's 404 or 410 means that the webhook is gone. Another server may only be restarting behind its proxy.
  return { cause, isRefusal: [401, 403, 429, ...(isChat ? [404, 410] : [])].includes(status) };
}

function findAskedPauseMs({ retryAfter = "" }: WebAnswer, error: ChatError, nowMs: number): number | undefined {
  const seconds = /^[\d.]+$/.test(retryAfter) ? Number(retryAfter) : (Date.parse(retryAfter) - nowMs) / 1000;
  return toPauseMs(seconds) ?? toPauseMs(error.retry_after ?? error.parameters?.retry_after ?? 0);
}

function toPauseMs(seconds: number): number | undefined {
  return seconds > 0 ? Math.min(Math.ceil(seconds * 1000), pauseMsMax) : undefined;
}

function describeFailure(status: number, error: ChatError, destination: Destination): string {
  const newChat = error.parameters?.migrate_to_chat_id;
  const hint = newChat === undefined ? hints.get(status) : `change the receiver's chat to ${newChat}`;
  // The text of a 429 counts seconds, and each new text would cause a write.
  const words = status === 429 ? "" : (error.description ?? error.message ?? "");
  return `it answers ${status}${isSafeToQuote(words, destination) ? ` (${words})` : ""}${hint ? `: ${hint}` : ""}`;
}

/** Whether the text is a short sentence without any part of the address or the token. */
function isSafeToQuote(words: string, { url }: Destination): boolean {
  const { pathname, search } = new URL(url);
  const secrets = (pathname + search).split(/[/:?&=]/).filter(({ length }) => length >= secretLengthMin);
  return /^[\w :',.-]{1,120}$/.test(words) && !secrets.some((secret) => words.includes(secret));
}
