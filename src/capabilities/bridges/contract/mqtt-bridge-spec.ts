/** The fields that people write in an MqttBridge, and their validation. */
import { z } from "zod";
import { quantitySchema, quantityValue } from "#api/meta/quantity.ts";
import { define, definitionPrefix, flag, requiredText, text } from "#api/meta/schema.ts";
import { type Cause, invalid, required, tooMany } from "#api/validation/cause.ts";
import { validateEach, validateText } from "#api/validation/checks.ts";
import type { TextRule } from "#api/validation/names.ts";
import { parseByteRate } from "#capabilities/images/contract/image-settings.ts";
import { validateDestination } from "#capabilities/monitoring/contract/destination.ts";
import { parseDurationMs } from "#lib/duration-text.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { parseTopicFilter } from "#protocol/telemetry/topic-filter.ts";

const prefix = definitionPrefix.bramble;

/** In a prefix, a client id or a state topic, this text stands for the board's name. */
export const boardVariable = "$(NODE)";

const bridgeSchemes = ["mqtt", "mqtts", "ws", "wss"] as const;
const routesMax = 64;
const textLengthMax = 256;
const keptBytesMin = 2 ** 20;
/** The range of `maxMessageSize`. A board holds several messages of that size in its memory. */
const messageSizes = { bytesMin: 2 ** 10, bytesMax: 16 * 2 ** 20 };

const routeSchema = define(
  `${prefix}.MqttBridgeRoute`,
  "Topics that a bridge carries in one direction.",
  { topic: requiredText, prefix: text },
  {
    topic: "A topic filter as the pods see it, such as `sensors/#`.",
    prefix: "The text before each topic at the destination, such as `farm/$(NODE)/`. `$(NODE)` is the board's name.",
  },
);
export type BridgeRoute = z.infer<typeof routeSchema>;

const keepSchema = define(
  `${prefix}.MqttBridgeKeep`,
  "The limits of the backlog on each board. Beyond them, the oldest messages are dropped and counted.",
  {
    size: quantitySchema.default(`${lifetimes.bridgeBacklog.totalBytes / 2 ** 20}Mi`),
    age: z.string().optional(),
    inMemory: flag,
  },
  {
    size: "The most disk space that the backlog takes, at least `1Mi`.",
    age: "The longest time that a message waits, such as `12h` or `7d`. By default there is no limit.",
    inMemory: "Writes messages to disk only while the destination does not answer. A power cut can then lose some.",
  },
);

export const mqttBridgeSpecSchema = define(
  `${prefix}.MqttBridgeSpec`,
  "The destination, and the topics that travel to it and back.",
  {
    url: requiredText,
    secretName: text,
    clientId: text,
    send: z.array(routeSchema).optional(),
    receive: z.array(routeSchema).optional(),
    stateTopic: text,
    keep: keepSchema.prefault({}),
    rate: text,
    maxMessageSize: quantitySchema.optional(),
  },
  {
    url: "The destination: `mqtt://`, `mqtts://`, `ws://` or `wss://`, and a host or the name of a Service.",
    secretName:
      "A Secret of the same namespace. Its keys are all optional: `username` and `password`, `tls.crt` and `tls.key`, and `ca.crt`.",
    clientId: "The client id at the destination, if that requires a certain one. It must contain `$(NODE)`.",
    send: "Messages on these topics are stored, and then sent to the destination. The first match gives the prefix.",
    receive: "The bridge subscribes to these topics at the destination, and passes their messages to the pods.",
    stateTopic:
      "A topic at the destination, such as `farm/$(NODE)/state`. It has `online` while the board is connected, and else `offline`.",
    keep: "The limits of the backlog on each board.",
    rate: "The most that each board sends a second, such as `2Mbit` or `250kB`. By default `1MB`, or `32kB` on a metered board, and a backlog shrinks by at most 100 messages a second.",
    maxMessageSize:
      "The largest message of the pods or the destination, with its topic and properties. By default `1Mi`, at most `16Mi`.",
  },
);
export type MqttBridgeSpec = z.infer<typeof mqttBridgeSpecSchema>;

const topicFilter: TextRule = (filter) =>
  parseTopicFilter(filter) === undefined
    ? "must be a topic filter such as `sensors/#` or `rooms/+/light`, which does not begin with `$`"
    : undefined;

const textWithBoard: TextRule = (value) => {
  if (value.length > textLengthMax) return `must be no more than ${textLengthMax} characters`;
  if (/[+#\p{Cc}]/u.test(value)) return "must not contain `+`, `#` or control characters";
  const hasOtherVariable = /\$[({]|\$NODE/i.test(value.replaceAll(boardVariable, ""));
  return hasOtherVariable ? `may use no variable except ${boardVariable}` : undefined;
};

const clientId: TextRule = (value) =>
  value.includes(boardVariable)
    ? textWithBoard(value)
    : `must contain ${boardVariable}, because boards with the same client id would disconnect each other`;

const stateTopic: TextRule = (value) =>
  value.includes(boardVariable)
    ? textWithBoard(value)
    : `must contain ${boardVariable}, because each board has a state of its own`;

const byteRate: TextRule = (rate) =>
  parseByteRate(rate) ? undefined : "must be a rate such as 2Mbit or 250kB, at least 1kB";

function validateRoutes(routes: readonly BridgeRoute[] | undefined, path: string): Cause[] {
  if (routes !== undefined && routes.length > routesMax) return [tooMany(path, routes.length, routesMax)];
  return validateEach(routes, path, (route, routePath) => [
    ...validateText(route.topic, topicFilter, `${routePath}.topic`),
    ...validateText(route.prefix, textWithBoard, `${routePath}.prefix`),
  ]);
}

/** Infinite without a limit. */
export function readAgeMsMax({ age = "" }: MqttBridgeSpec["keep"]): number {
  return parseDurationMs(age) || Number.POSITIVE_INFINITY;
}

function validateKeep({ size, age }: MqttBridgeSpec["keep"]): Cause[] {
  const causes: Cause[] = [];
  if (quantityValue(size) < keptBytesMin) causes.push(invalid("spec.keep.size", size, "must be at least 1Mi"));
  if (age !== undefined && !parseDurationMs(age))
    causes.push(invalid("spec.keep.age", age, "must be a time above zero, such as 30m, 12h or 7d"));
  return causes;
}

function validateMessageSize({ maxMessageSize, keep }: MqttBridgeSpec): Cause[] {
  if (maxMessageSize === undefined) return [];
  const bytes = quantityValue(maxMessageSize);
  if (bytes < messageSizes.bytesMin || bytes > messageSizes.bytesMax)
    return [invalid("spec.maxMessageSize", maxMessageSize, "must be between 1Ki and 16Mi")];
  if (bytes > quantityValue(keep.size) / 2)
    return [invalid("spec.maxMessageSize", maxMessageSize, "must be at most half of `keep.size`: raise that, too")];
  return [];
}

export function validateBridgeSpec(spec: MqttBridgeSpec): Cause[] {
  const { send = [], receive = [] } = spec;
  return [
    ...validateDestination(spec, bridgeSchemes),
    ...validateText(spec.clientId, clientId, "spec.clientId"),
    ...(send.length + receive.length === 0 ? [required("spec.send", "or `receive`, with at least one topic")] : []),
    ...validateRoutes(send, "spec.send"),
    ...validateRoutes(receive, "spec.receive"),
    ...validateText(spec.stateTopic, stateTopic, "spec.stateTopic"),
    ...validateKeep(spec.keep),
    ...validateMessageSize(spec),
    ...validateText(spec.rate, byteRate, "spec.rate"),
  ];
}

/** Lists the routes that are valid but probably mistyped. Their messages would go astray without any error. */
export function listRouteWarnings({ send = [], receive = [] }: MqttBridgeSpec): string[] {
  return [
    ...send.flatMap((route, index) => findRouteWarning(route, `spec.send[${index}]`) ?? []),
    ...receive.flatMap((route, index) => findRouteWarning(route, `spec.receive[${index}]`) ?? []),
  ];
}

function findRouteWarning({ topic, prefix = "" }: BridgeRoute, path: string): string | undefined {
  if (topic.includes("*"))
    return `${path}.topic: "*" is not a wildcard in MQTT, and matches only itself: use "+" for one level, or "#" for all`;
  if (topic.includes(boardVariable))
    return `${path}.topic: ${boardVariable} is replaced only in a prefix: use "+" in its place, or move it to the prefix`;
  if (topic.endsWith("/"))
    return `${path}.topic: this matches only the topic "${topic}": add "#" to match the topics below it`;
  if (prefix !== "" && !prefix.endsWith("/") && !topic.startsWith("/"))
    return `${path}.prefix: the topics at the destination will be "${prefix}${topic}": end the prefix with "/" to separate them`;
  return undefined;
}
