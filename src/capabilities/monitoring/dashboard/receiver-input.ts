/** Converts between a receiver and the fields of its form. Pure. */

import type { PlannedChange } from "#dashboard/link/planned-change.ts";
import { readTimeZone } from "#dashboard/state/read-time-zone.ts";
import { UsageError } from "#lib/errors.ts";
import type { AlertReceiver } from "../contract/alert-receiver.ts";
import { buildMatch, buildReceiver, type ReceiverOptions } from "../contract/receiver-settings.ts";
import { type AlertSubject, isChatType, type ReceiverType } from "../contract/receiver-types.ts";
import { telegramApi } from "./receiver-services.ts";

export type ReceiverInput = ReturnType<typeof readReceiverInput>;

/** The fields for a receiver with these options. They never have a saved address or saved credentials. */
export function readReceiverInput(options: ReceiverOptions, isNew: boolean) {
  const { type, topic = "", chat = "", timeZone = "", dashboardUrl = "", logLines = false, match = {} } = options;
  return {
    type,
    name: "",
    hasNewAddress: isNew,
    url: "",
    token: "",
    username: "",
    password: "",
    authority: "",
    topic,
    chat,
    interval: String(options.intervalSeconds ?? ""),
    timeZone,
    dashboardUrl,
    logLines,
    isCriticalOnly: match.severity === "critical",
    about: (match.about ?? []) as readonly AlertSubject[],
    namespaces: match.namespaces?.join(", ") ?? "",
    boards: (match.nodes ?? []) as readonly string[],
  };
}

/**
 * Returns the page's address for links in alerts, such as that of a proxy. Returns an empty text, with which links lead to
 * a voter that is online, if the address works only on this machine, or may be that of one voter.
 */
export function suggestDashboardUrl(
  { hostname, origin }: { readonly hostname: string; readonly origin: string },
  voters: readonly { readonly node: string; readonly address: string }[],
): string {
  const isLocal = /^(127\.[\d.]+|\[::1\]|(.+\.)?localhost)$/.test(hostname);
  const isVoter = voters.some(
    ({ node, address }) => [address, `[${address}]`].includes(hostname) || `${hostname}.`.startsWith(`${node}.`),
  );
  return isLocal || isVoter || voters.length === 0 ? "" : `${origin}/dashboard/`;
}

/** Returns the type, with a number if a receiver has that name already. */
export function suggestName(type: ReceiverType, receivers: readonly AlertReceiver[]): string {
  const taken = new Set(receivers.map(({ metadata }) => metadata.name));
  let name: string = type;
  for (let number = 2; taken.has(name); number += 1) name = `${type}-${number}`;
  return name;
}

/** Plans the changes that add the receiver, or change the `existing` one. Throws `UsageError`. */
export function planReceiver(name: string, input: ReceiverInput, existing: AlertReceiver | undefined): PlannedChange[] {
  const options = readOptions(input);
  const objects = input.hasNewAddress ? buildReceiver({ name, ...readAddress(input) }, options) : undefined;
  const secret = objects?.secret === undefined ? [] : [{ type: "put", object: objects.secret } as const];
  if (existing === undefined && objects !== undefined) return [...secret, { type: "create", object: objects.object }];
  const target = { apiVersion: "bramble.io/v1", kind: "AlertReceiver", name };
  const change = (current: object) => {
    const { url, secretName, silencedUntil } = (current as AlertReceiver).spec;
    return { ...current, spec: { url, secretName, silencedUntil, ...options, ...objects?.object.spec } };
  };
  return [...secret, { type: "update", target, change }];
}

/** Leaves out what the user has typed for another type of service. */
function readAddress({ type, url, token, username, password, authority }: ReceiverInput) {
  const address = url.trim() || (type === "telegram" ? telegramApi : "");
  if (address === "") throw new UsageError("Enter the address.");
  if (type === "telegram" && token.trim() === "" && !address.includes("/bot"))
    throw new UsageError("Enter the bot's token.");
  const credentials = {
    ...(hasToken(type) && { token: token.trim() }),
    ...(!isChatType(type) && { username: username.trim(), password }),
    "ca.crt": authority.trim(),
  };
  return { url: address, credentials };
}

export function hasToken(type: ReceiverType): boolean {
  return type === "telegram" || (!isChatType(type) && type !== "mqtt");
}

function readOptions(input: ReceiverInput): ReceiverOptions {
  const { type, interval } = input;
  if (type === "heartbeat") {
    if (!/^\s*\d{0,9}\s*$/.test(interval)) throw new UsageError("Enter the interval as a number of seconds.");
    return { type, intervalSeconds: interval.trim() === "" ? undefined : Number(interval) };
  }
  return {
    type,
    topic: type === "mqtt" ? requireText(input.topic, "Enter the topic.") : undefined,
    chat: type === "telegram" ? requireText(input.chat, "Enter the chat's id.") : undefined,
    timeZone: readTimeZone(input.timeZone),
    dashboardUrl: input.dashboardUrl.trim() || undefined,
    logLines: input.logLines || undefined,
    match: buildMatch({
      severity: input.isCriticalOnly ? "critical" : undefined,
      about: [...input.about],
      namespaces: input.namespaces.split(/[\s,]+/).filter(Boolean),
      nodes: [...input.boards],
    }),
  };
}

function requireText(text: string, request: string): string {
  if (text.trim() === "") throw new UsageError(request);
  return text.trim();
}
