import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix, flag, int32, requiredText, text, textList } from "#api/meta/schema.ts";
import { time, timeValue } from "#api/meta/time.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { isTimeZone } from "#api/rules/cron-job/time-zone.ts";
import { type Cause, forbidden, invalid, required } from "#api/validation/cause.ts";
import { validateEach, validateText } from "#api/validation/checks.ts";
import { dnsLabel, dnsSubdomain } from "#api/validation/names.ts";
import {
  addressColumn,
  brambleGroup,
  deliveryColumn,
  destinationConditions,
  destinationFields,
  secretDescription,
  validateDestination,
} from "./destination.ts";
import { findUrlError } from "./destination-settings.ts";
import {
  alertSubjects,
  allowedUrlSchemes,
  defaultHeartbeatSeconds,
  isChatType,
  receiverTypes,
  testAnnotation,
} from "./receiver-types.ts";

const prefix = definitionPrefix.bramble;

const heartbeatSeconds = { min: 5, max: 86_400 };

const severity = z.enum(["warning", "critical"]);

const specSchema = define(
  `${prefix}.AlertReceiverSpec`,
  "Where alerts go, and which ones.",
  {
    type: z.enum(receiverTypes),
    ...destinationFields,
    topic: text,
    chat: text,
    intervalSeconds: int32,
    match: define(
      `${prefix}.AlertMatch`,
      "A problem must meet every condition that is given.",
      {
        severity: severity.optional(),
        about: z.array(z.enum(alertSubjects)).optional(),
        namespaces: textList,
        nodes: textList,
      },
      {
        severity: "With `critical`, no warnings are sent.",
        about: "Any of boards, applications, storage and monitoring.",
        namespaces: "Only problems of objects in these namespaces.",
        nodes: "Only problems of these boards, and of pods and claims on them.",
      },
    ).optional(),
    silencedUntil: time,
    logLines: flag,
    timeZone: text,
    dashboardUrl: text,
  },
  {
    type: "ntfy, discord, slack, telegram, webhook, alertmanager or mqtt; or heartbeat, which gets a request at intervals and no alerts.",
    url: "The address: of an ntfy topic, a webhook, Telegram's Bot API, an Alertmanager, a broker, or a heartbeat's check.",
    secretName: secretDescription,
    topic: "For `mqtt`: the topic of the messages.",
    chat: "For `telegram`: the id of the chat, or the `@name` of a channel. The bot's token is the Secret's `token`.",
    intervalSeconds: `For \`heartbeat\`: the time between two requests; ${defaultHeartbeatSeconds} by default.`,
    match: "Which problems are sent; all by default.",
    silencedUntil: "No alert begins before this time. Problems that still last then are sent.",
    logLines:
      "Whether the alert of a crash or a failed version includes its last log lines, which may contain secrets.",
    timeZone: "The zone of the times in messages, such as `Europe/Berlin`; by default that of the boards.",
    dashboardUrl:
      "The address for links in messages, such as `https://home.example.org:6443/dashboard/`; by default that of a voter that is online.",
  },
);

const alertSchema = define(
  `${prefix}.Alert`,
  "A problem that has lasted, from its beginning until its end is delivered.",
  {
    id: requiredText,
    problem: requiredText,
    severity,
    title: requiredText,
    advice: text,
    impact: text,
    node: text,
    namespace: text,
    subject: text,
    boards: text,
    page: text,
    log: text,
    startsAt: timeValue,
    endsAt: time,
    mayHaveBegunEarlier: flag,
    mayHaveEndedEarlier: flag,
    isSent: flag,
  },
  {
    id: "The same in every message about this incident, also in a repeated one.",
    problem: "What it is about, such as `node.shed.offline`; the same if it happens again.",
    subject: "The application, object or board concerned, such as `shop/web`.",
    boards: "The boards on which the problem shows, such as `shed, hall`.",
    page: "The dashboard's page for the problem, such as `#/boards/shed`.",
    log: "The last log lines, if the receiver asks for them.",
    mayHaveBegunEarlier: "The fleet could not watch when it began, so `startsAt` is the latest possible time.",
    mayHaveEndedEarlier: "The same for `endsAt`.",
    isSent: "Whether the receiver has been told of its beginning.",
  },
);
export type Alert = z.infer<typeof alertSchema>;

const testSchema = define(
  `${prefix}.AlertTest`,
  "The outcome of the last test message.",
  { id: requiredText, time, error: text },
  {
    id: `The value of the annotation \`${testAnnotation}\` that asked for it.`,
    time: "When the leader tried to send it.",
    error: "Why it was not delivered; absent if it was.",
  },
);

const alertReceiverSchema = define(
  `${prefix}.AlertReceiver`,
  "A service outside the fleet that the leader tells of lasting problems.",
  {
    ...typeMeta("bramble.io/v1", "AlertReceiver"),
    metadata: objectMetaSchema,
    spec: specSchema,
    status: define(
      `${prefix}.AlertReceiverStatus`,
      "What was sent, and what is still to be sent.",
      {
        conditions: destinationConditions,
        alerts: z.array(alertSchema).optional(),
        test: testSchema.optional(),
        lastDeliveryTime: time,
      },
      {
        lastDeliveryTime:
          "When the last alert or test arrived. Heartbeats and repetitions do not count, because an idle fleet writes nothing.",
      },
    ).default({}),
  },
  { spec: "Where alerts go, and which ones.", status: "What was sent, and what is still to be sent." },
);
export type AlertReceiver = z.infer<typeof alertReceiverSchema>;

export const alertReceiverResource: Resource<AlertReceiver> = defineResource<AlertReceiver>({
  ...brambleGroup,
  kind: "AlertReceiver",
  plural: "alertreceivers",
  usedBy: "the leader sends alerts and heartbeats to them",
  namespaced: false,
  schema: alertReceiverSchema,
  columns: [
    nameColumn,
    { name: "Type", description: "The kind of service.", cell: ({ spec }) => spec.type },
    { ...addressColumn, wide: true, cell: formatAddress },
    {
      name: "Open",
      type: "integer",
      description: "The number of alerts that have not ended.",
      cell: ({ status }) => status.alerts?.filter(({ endsAt }) => endsAt === undefined).length ?? 0,
    },
    { name: "Silenced until", description: "No alert begins before this time.", cell: formatSilenceEnd },
    ageColumn,
    deliveryColumn,
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: validateReceiver,
});

/** Leaves out the path of a chat's address, because it contains the token. */
function formatAddress(receiver: AlertReceiver, nowMs: number): ReturnType<typeof addressColumn.cell> {
  const { type, url } = receiver.spec;
  if (url === undefined || !isChatType(type)) return addressColumn.cell(receiver, nowMs);
  return url.replace(/^(\w+:\/\/[^/?#]*).+/, "$1/…");
}

function formatSilenceEnd({ spec: { silencedUntil } }: AlertReceiver, nowMs: number): string {
  return silencedUntil !== undefined && Date.parse(silencedUntil) > nowMs ? silencedUntil : "<none>";
}

function validateChat({ type, chat }: AlertReceiver["spec"]): Cause[] {
  if (type !== "telegram") return chat === undefined ? [] : [forbidden("spec.chat", "is only for the type telegram")];
  if (chat === undefined) return [required("spec.chat", "the id of the chat to which the bot writes")];
  // The value is not quoted, because it may be the bot's token in the wrong place.
  if (/^(-?\d{1,20}|@\w{1,64})$/.test(chat)) return [];
  return [forbidden("spec.chat", "must be the id of a chat, such as -1001234567890, or the @name of a channel")];
}

function validateDashboardUrl({ dashboardUrl: url }: AlertReceiver["spec"]): Cause[] {
  if (url === undefined) return [];
  // Every message contains the address, so it must be short and free of markup.
  if (findUrlError(url, ["https"]) === undefined && /^https:\/\/[\w.:/~[\]-]{1,200}$/.test(url)) return [];
  return [
    invalid(
      "spec.dashboardUrl",
      url.slice(0, 200),
      "must be an address such as https://home.example.org:6443/dashboard/",
    ),
  ];
}

function validateReceiver({ spec }: AlertReceiver): Cause[] {
  const { type, topic, intervalSeconds: seconds, match, timeZone } = spec;
  const causes = [
    ...validateDestination(spec, allowedUrlSchemes(type)),
    ...validateEach(match?.namespaces, "spec.match.namespaces", (name, path) => validateText(name, dnsLabel, path)),
    ...validateEach(match?.nodes, "spec.match.nodes", (name, path) => validateText(name, dnsSubdomain, path)),
    ...validateChat(spec),
    ...validateDashboardUrl(spec),
  ];
  if (timeZone !== undefined && !isTimeZone(timeZone))
    causes.push(invalid("spec.timeZone", timeZone.slice(0, 100), "must be a time zone, such as Europe/Berlin"));
  if (type !== "mqtt" && topic !== undefined)
    causes.push(forbidden("spec.topic", "is only for the type mqtt; an ntfy topic is the end of `url`"));
  if (type === "mqtt" && topic === undefined) causes.push(required("spec.topic"));
  if (topic !== undefined && !/^[^$+#\p{Cc}][^+#\p{Cc}]{0,255}$/u.test(topic))
    causes.push(
      invalid(
        "spec.topic",
        topic.slice(0, 256),
        "must have at most 256 characters, contain no + or #, and not begin with $",
      ),
    );
  if (type === "heartbeat" && match !== undefined) causes.push(forbidden("spec.match", "a heartbeat gets no alerts"));
  if (type !== "heartbeat" && seconds !== undefined)
    causes.push(forbidden("spec.intervalSeconds", "is only for the type heartbeat"));
  if (seconds !== undefined && (seconds < heartbeatSeconds.min || seconds > heartbeatSeconds.max))
    causes.push(
      invalid("spec.intervalSeconds", seconds, `must be from ${heartbeatSeconds.min} to ${heartbeatSeconds.max}`),
    );
  return causes;
}
