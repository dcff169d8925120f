/** A message inside the local broker, and the rules for its topic and properties. */
import { z } from "zod";
import { filtersOverlap, parseTopicFilter } from "#protocol/telemetry/topic-filter.ts";
import type { BridgeMessage, MessageProperties } from "../../board/forwarder.ts";

/** The sender of the messages that come from the destination. No pod has a name with a space. */
export const fromDestination = "the destination";

/** An estimate of the memory that a message takes besides its own bytes. */
const overheadBytes = 400;
/** An estimate of the memory for each level of a topic, and for each user property. */
const itemBytes = 32;
const topicLengthMax = 1_024;

export interface RoutedMessage extends BridgeMessage {
  /** The name of the pod that has published the message, or `fromDestination`. */
  readonly sender: string;
  readonly levels: readonly string[];
  /** The size that counts towards the broker's limits. */
  readonly bytes: number;
  /** When the message expires, by the monotonic clock. */
  readonly expiresMs: number;
}

/** Whether MQTT can carry a text. One that was received as invalid UTF-8 may have grown beyond that. */
const isSendable = (text: unknown) => typeof text === "string" && Buffer.byteLength(text) <= 65_535;
const hasOnlyTexts = (value: unknown) =>
  typeof value === "object" && value !== null && Object.entries(value).flat(2).every(isSendable);

/** The properties that are passed on. A repeated one arrives as a list, and is refused as the standard requires. */
const propertiesSchema = z.object({
  payloadFormatIndicator: z.boolean().exactOptional(),
  messageExpiryInterval: z.int().min(0).exactOptional(),
  contentType: z.string().refine(isSendable).exactOptional(),
  responseTopic: z.string().refine(isTopicName).exactOptional(),
  correlationData: z.instanceof(Buffer).transform(copyBytes).exactOptional(),
  userProperties: z.custom<NonNullable<MessageProperties["userProperties"]>>(hasOnlyTexts).exactOptional(),
});

/** Returns the properties that travel with a message; undefined if one is not valid. */
export function parseProperties(properties: unknown): MessageProperties | undefined {
  return properties === undefined ? {} : propertiesSchema.safeParse(properties).data;
}

export function isTopicName(topic: unknown): boolean {
  return typeof topic === "string" && topic !== "" && topic.length <= topicLengthMax && !/[+#\0]/.test(topic);
}

/** Whether a filter is valid. Unlike the public topics, a bridge has topics that begin with `$`. */
export function isTopicFilter(filter: string): boolean {
  return parseTopicFilter(filter.replace(/^\$/, "_")) !== undefined;
}

/** Whether a filter, split into levels, matches a message. A leading wildcard never matches `$` (MQTT 5 §4.7.2). */
export function matchesFilter(
  filter: readonly string[],
  { topic, levels }: Pick<RoutedMessage, "topic" | "levels">,
): boolean {
  return filtersOverlap(filter, levels) && (!topic.startsWith("$") || filter[0] === levels[0]);
}

/** Copies bytes into memory of their own. A part of a larger buffer would keep all of that buffer alive. */
function copyBytes(bytes: Buffer): Buffer {
  return Buffer.from(new Uint8Array(bytes).buffer);
}

export function toRoutedMessage(message: BridgeMessage, sender: string, monotonicMs: number): RoutedMessage {
  const { topic, payload, qos, retain, properties } = message;
  const levels = topic.split("/");
  return {
    topic,
    payload: copyBytes(payload),
    qos,
    retain,
    properties,
    sender,
    levels,
    bytes: overheadBytes + topic.length + levels.length * itemBytes + payload.length + measureProperties(properties),
    expiresMs: monotonicMs + (properties?.messageExpiryInterval ?? Number.POSITIVE_INFINITY) * 1_000,
  };
}

/** Returns a message's properties, with the time that is left until it expires. */
export function readCurrentProperties(
  { properties, expiresMs }: RoutedMessage,
  monotonicMs: number,
): MessageProperties {
  if (!Number.isFinite(expiresMs)) return properties ?? {};
  return { ...properties, messageExpiryInterval: Math.max(0, Math.ceil((expiresMs - monotonicMs) / 1_000)) };
}

function measureProperties(properties: MessageProperties | undefined): number {
  const { contentType = "", responseTopic = "", correlationData = "", userProperties = {} } = properties ?? {};
  const texts = Object.entries(userProperties).flat(2);
  const userBytes = texts.reduce((sum, text) => sum + itemBytes + text.length, 0);
  return contentType.length + responseTopic.length + correlationData.length + userBytes;
}
