/** The live messages of a bridge on one board, as `bramble mqtt watch` and the dashboard read them. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { toOneLine } from "#lib/one-line.ts";
import { readJsonLines } from "#protocol/json-lines.ts";

/** The subresource of an MqttBridge that streams messages. Its query has `board`, and optionally the filter `topic`. */
export const messagesSubresource = "messages";
/** Longer payloads are cut. */
export const watchedPayloadBytesMax = 4_096;
const lineBytesMax = 65_536;

const watchedMessageSchema = z.object({
  type: z.literal("message"),
  time: z.string(),
  /** The name of a pod, or `the destination`. */
  sender: z.string(),
  topic: z.string(),
  qos: z.int(),
  retain: z.boolean(),
  /** The size of the whole payload. */
  bytes: z.int(),
  encoding: z.enum(["utf8", "hex"]),
  payload: z.string(),
});
export type WatchedMessage = z.infer<typeof watchedMessageSchema>;

const watchLineSchema = z.discriminatedUnion("type", [
  watchedMessageSchema,
  /** Messages that the watcher was too slow for. The bridge has handled them as usual. */
  z.object({ type: z.literal("skipped"), count: z.int() }),
  z.object({ type: z.literal("error"), message: z.string() }),
]);
export type WatchLine = z.infer<typeof watchLineSchema>;

export function formatMessagesPath(namespace: string, name: string): string {
  return `${apiPath({ resource: "mqttbridges", namespace, name })}/${messagesSubresource}`;
}

/** Parses the stream. Skips the lines that a later release has added. */
export async function* readWatchLines(stream: AsyncIterable<Uint8Array>): AsyncIterable<WatchLine> {
  for await (const value of readJsonLines(stream, lineBytesMax)) {
    const { data } = watchLineSchema.safeParse(value);
    if (data !== undefined) yield data;
  }
}

/** Formats a line for people. The result is one line without control characters, so a payload cannot imitate another. */
export function formatWatchLine(line: WatchLine): string {
  if (line.type === "error") return toOneLine(line.message);
  if (line.type === "skipped") return `(${line.count} messages are not shown, because they came too fast)`;
  const { time, sender, topic, retain, bytes, encoding, payload } = line;
  const notes = [
    ...(retain ? ["retained"] : []),
    ...(encoding === "hex" ? ["hex"] : []),
    ...(bytes > watchedPayloadBytesMax ? [`the start of ${bytes} bytes`] : []),
  ];
  return toOneLine(`${time}  ${sender}  ${topic}  ${notes.length === 0 ? "" : `(${notes.join(", ")}) `}${payload}`);
}
