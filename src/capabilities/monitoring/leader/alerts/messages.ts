/** The messages for ntfy, webhooks, MQTT and Alertmanager. Pure. */

import { base64OfText } from "#api/meta/base64.ts";
import { formatTime } from "#api/meta/time.ts";
import type { Alert } from "../../contract/alert-receiver.ts";
import type { WebRequest } from "../ports.ts";
import { formatSlackText, postJson } from "./chat-messages.ts";
import type { Batch } from "./plan.ts";
import { composeMessage, formatAlertLink, type Message, type MessageSetting, testProblem } from "./wording.ts";

/** ntfy turns a message of more than 4,096 bytes into an attachment. */
const bodyBytesMax = 4_000;
/** How far ahead `endsAt` is set, so that Alertmanager does not end an open alert while the uplink is down. */
const alertmanagerKeepsMs = 7 * 24 * 60 * 60_000;
/** How long a test alert lasts, so that Alertmanager has time to forward it. */
const alertmanagerTestMs = 5 * 60_000;
/** Ends are dated back by this much: Alertmanager ignores an earlier end that is still ahead by its own clock. */
const alertmanagerSkewMs = 60_000;

/** The message for webhooks and MQTT. Its `text` serves the chats that take Slack's format. */
export function buildJsonMessage(batch: Batch, setting: MessageSetting): object {
  const { title, body, link } = composeMessage(batch, setting, bodyBytesMax, (message) => message.body);
  const alerts = batch.alerts.map((alert) => {
    const { isSent: _, page: __, log: ___, ...fields } = alert;
    return { ...fields, advice: formatAdviceWithLog(alert), url: formatAlertLink(alert, setting) };
  });
  const text = formatSlackText(batch, setting);
  return { fleet: setting.fleet, status: batch.status, title, message: body, text, url: link, alerts };
}

export function buildNtfyRequest(batch: Batch, setting: MessageSetting): WebRequest {
  const isOver = batch.status === "resolved";
  const isCritical = batch.alerts.some(({ severity }) => severity === "critical");
  const [first] = batch.alerts;
  const render = ({ body, link }: Message) => `${body}\n${link}`;
  const message = composeMessage(batch, setting, bodyBytesMax, render);
  const headers = {
    "content-type": "text/plain; charset=utf-8",
    title: encodeHeaderValue(`${setting.fleet}: ${message.title}`),
    priority: isOver ? "default" : isCritical ? "urgent" : "high",
    tags: `${isOver ? "white_check_mark" : isCritical ? "rotating_light" : "warning"},${first?.id}`,
    click: encodeHeaderValue(message.link),
  };
  return { method: "POST", headers, body: render(message) };
}

/** Builds the request for `/api/v2/alerts`. Alertmanager identifies an alert by its labels. */
export function buildAlertmanagerRequest({ status, alerts }: Batch, setting: MessageSetting): WebRequest {
  const { fleet, nowMs } = setting;
  const body = alerts.map((alert) => {
    const { id, problem, severity, node, namespace, title, impact, startsAt } = alert;
    return {
      labels: { alertname: "BrambleProblem", fleet, id, problem, severity, node, namespace },
      annotations: { summary: title, description: [impact, formatAdviceWithLog(alert)].filter(Boolean).join("\n") },
      generatorURL: formatAlertLink(alert, setting),
      startsAt,
      endsAt: formatTime(chooseAlertmanagerEndMs(status, alert, nowMs)),
    };
  });
  return postJson(body);
}

function chooseAlertmanagerEndMs(status: Batch["status"], alert: Alert, nowMs: number): number {
  const { problem, startsAt, endsAt = startsAt } = alert;
  if (status === "firing") return nowMs + (problem === testProblem ? alertmanagerTestMs : alertmanagerKeepsMs);
  return Math.max(Date.parse(startsAt), Math.min(Date.parse(endsAt), nowMs - alertmanagerSkewMs));
}

function formatAdviceWithLog({ advice, log }: Alert): string | undefined {
  return log === undefined ? advice : [advice, "Its last log lines:", log].join("\n");
}

/** Encodes text by RFC 2047 if it is not plain ASCII, or could be mistaken for that encoding. */
function encodeHeaderValue(text: string): string {
  if (/^[ -~]*$/.test(text) && !text.includes("=?")) return text;
  return `=?UTF-8?B?${base64OfText(text)}?=`;
}
