/**
 * The format of one write of a queue: the queue's state, and the messages that arrived since the write before.
 *
 * Little-endian: the number of messages (4 bytes), the length of the state (2), the state as a JSON array, and the
 * messages. Each message has a header of 23 bytes, followed by its prefix, topic, properties (JSON) and payload. A parked
 * message has its number (8) and its cause (1) behind the header. Several messages are followed by a checksum (4) of each.
 */
import { isStateWithoutMarks } from "#migrations/contract/bridge-queues.ts";
import { type DropCounts, noDrops } from "#protocol/telemetry/bridge-figures.ts";
import type { Arrival } from "./arrival-clock.ts";
import type { BridgeMessage, MessageProperties } from "./forwarder.ts";

export interface QueueState {
  /** The position of the oldest message that is neither delivered nor dropped. */
  cursor: number;
  /** A message's number is its position plus this. It grows when numbers may have been used without a record. */
  numberOffset: number;
  /** Whether messages after this write may have been kept in memory only. */
  usesMemory: boolean;
  delivered: number;
  readonly dropped: DropCounts;
}

export interface ArrivedMessage extends BridgeMessage {
  /** The prefix that applied on arrival. It is used if the message's route has been removed since. */
  readonly prefix: string;
  readonly arrival: Arrival;
}

export interface StoredMessage extends ArrivedMessage {
  /** Positions begin at 1, and have no gaps within the backlog. */
  readonly position: number;
  readonly number: number;
  /** Set if it is parked: the destination's reason code, or 0 if there was none. */
  readonly cause?: number;
}

/** The fields that a parked message has besides those of its arrival. */
export type Parking = Required<Pick<StoredMessage, "number" | "cause">>;

/** The order of the counts on disk. */
const dropOrder = ["size", "age", "refused", "damaged", "notStored", "looped", "commands"] as const;
const groupHeaderBytes = 6;
const recordHeaderBytes = 23;
const parkingBytes = 9;
const qosMask = 3;
const retainFlag = 4;
const parkedFlag = 8;
export const recordChecksumBytes = 4;
/** The most that a group takes besides its messages. */
export const groupOverheadBytesMax = 256;

export function createQueueState(cursor: number): QueueState {
  return { cursor, numberOffset: 0, usesMemory: false, delivered: 0, dropped: { ...noDrops } };
}

export function encodeRecord(message: ArrivedMessage, parking?: Parking): Buffer {
  const { arrival, prefix, topic, properties, payload, qos, retain } = message;
  const prefixAt = recordHeaderBytes + (parking === undefined ? 0 : parkingBytes);
  const propertiesText = encodeProperties(properties);
  const textBytes = Buffer.byteLength(prefix) + Buffer.byteLength(topic) + Buffer.byteLength(propertiesText);
  const record = Buffer.allocUnsafe(prefixAt + textBytes + payload.byteLength);
  record.writeUIntLE(Math.max(0, Math.round(arrival.timeMs)), 0, 6);
  record.writeUInt32LE(arrival.run, 6);
  record.writeUInt8(qos | (retain ? retainFlag : 0) | (parking === undefined ? 0 : parkedFlag), 10);
  record.writeUInt16LE(Buffer.byteLength(prefix), 11);
  record.writeUInt16LE(Buffer.byteLength(topic), 13);
  record.writeUInt32LE(Buffer.byteLength(propertiesText), 15);
  record.writeUInt32LE(payload.byteLength, 19);
  if (parking !== undefined) {
    record.writeDoubleLE(parking.number, recordHeaderBytes);
    record.writeUInt8(parking.cause, prefixAt - 1);
  }
  record.write(prefix + topic + propertiesText, prefixAt);
  record.set(payload, prefixAt + textBytes);
  return record;
}

/** Returns the bytes from `at` on that would be a record, or undefined if none can begin there. */
export function findRecord(bytes: Buffer, at: number): Buffer | undefined {
  if (at + recordHeaderBytes > bytes.length) return undefined;
  const flags = bytes.readUInt8(at + 10);
  const topicBytes = bytes.readUInt16LE(at + 13);
  const prefixAt = at + recordHeaderBytes + (flags & parkedFlag ? parkingBytes : 0);
  const payloadAt = prefixAt + bytes.readUInt16LE(at + 11) + topicBytes + bytes.readUInt32LE(at + 15);
  const end = payloadAt + bytes.readUInt32LE(at + 19);
  return flags < 2 * parkedFlag && topicBytes > 0 && end <= bytes.length ? bytes.subarray(at, end) : undefined;
}

/** Decodes the record at the start of `bytes`. The payload is a view of `bytes`. */
export function decodeRecord(bytes: Buffer, position: number, numberOffset: number): StoredMessage {
  const flags = bytes.readUInt8(10);
  const isParked = (flags & parkedFlag) !== 0;
  const prefixAt = recordHeaderBytes + (isParked ? parkingBytes : 0);
  const topicAt = prefixAt + bytes.readUInt16LE(11);
  const propertiesAt = topicAt + bytes.readUInt16LE(13);
  const payloadAt = propertiesAt + bytes.readUInt32LE(15);
  const message = {
    position,
    number: position + numberOffset,
    arrival: { timeMs: bytes.readUIntLE(0, 6), run: bytes.readUInt32LE(6) },
    qos: (flags & qosMask) as BridgeMessage["qos"],
    retain: (flags & retainFlag) !== 0,
    prefix: bytes.toString("utf8", prefixAt, topicAt),
    topic: bytes.toString("utf8", topicAt, propertiesAt),
    properties: decodeProperties(bytes.toString("utf8", propertiesAt, payloadAt)),
    payload: bytes.subarray(payloadAt, payloadAt + bytes.readUInt32LE(19)),
  };
  if (!isParked) return message;
  return { ...message, number: bytes.readDoubleLE(recordHeaderBytes), cause: bytes.readUInt8(prefixAt - 1) };
}

export function encodeGroup(
  state: QueueState,
  records: readonly Buffer[],
  checksum: (bytes: Buffer) => number,
): Buffer {
  const stateText = encodeState(state);
  const header = Buffer.allocUnsafe(groupHeaderBytes + stateText.length);
  header.writeUInt32LE(records.length, 0);
  header.writeUInt16LE(stateText.length, 4);
  header.write(stateText, groupHeaderBytes);
  // The checksum of the frame is enough for a single message.
  if (records.length < 2) return Buffer.concat([header, ...records]);
  const checksums = Buffer.allocUnsafe(records.length * recordChecksumBytes);
  for (const [index, record] of records.entries())
    checksums.writeUInt32LE(checksum(record), index * recordChecksumBytes);
  return Buffer.concat([header, ...records, checksums]);
}

export function countMessages(group: Buffer): number {
  return group.readUInt32LE(0);
}

export function decodeState(group: Buffer): QueueState {
  const [cursor = 1, numberOffset = 0, usesMemory = 0, delivered = 0, ...counts] = readStateNumbers(group);
  const dropped = { ...noDrops };
  for (const [index, reason] of dropOrder.entries()) dropped[reason] = counts[index] ?? 0;
  return { cursor, numberOffset, usesMemory: usesMemory === 1, delivered, dropped };
}

/** Whether messages were sent up to this write without the marks that order retained ones. */
export function lacksRetainedMarks(group: Buffer): boolean {
  return isStateWithoutMarks(readStateNumbers(group));
}

/** `end` is the position after the group's last message. */
export function decodeMessages(group: Buffer, end: number): StoredMessage[] {
  const { numberOffset } = decodeState(group);
  const messages: StoredMessage[] = [];
  let at = findRecords(group);
  for (let position = end - countMessages(group); position < end; position += 1) {
    const message = decodeRecord(group.subarray(at), position, numberOffset);
    messages.push(message);
    at = message.payload.byteOffset + message.payload.byteLength - group.byteOffset;
  }
  return messages;
}

function encodeState({ cursor, numberOffset, usesMemory, delivered, dropped }: QueueState): string {
  const numbers = [cursor, numberOffset, Number(usesMemory), delivered, ...dropOrder.map((reason) => dropped[reason])];
  while (numbers.at(-1) === 0) numbers.pop();
  if (isStateWithoutMarks(numbers)) numbers.push(0);
  return JSON.stringify(numbers);
}

function readStateNumbers(group: Buffer): readonly number[] {
  return JSON.parse(group.toString("utf8", groupHeaderBytes, findRecords(group)));
}

function findRecords(group: Buffer): number {
  return groupHeaderBytes + group.readUInt16LE(4);
}

function encodeProperties(properties: MessageProperties | undefined): string {
  if (properties === undefined) return "";
  const text = JSON.stringify({
    ...selectMessageProperties(properties),
    correlationData: properties.correlationData?.toString("base64"),
  });
  return text === "{}" ? "" : text;
}

function decodeProperties(text: string): MessageProperties | undefined {
  if (text === "") return undefined;
  const { correlationData, ...others } = JSON.parse(text);
  return correlationData === undefined
    ? others
    : { ...others, correlationData: Buffer.from(correlationData, "base64") };
}

/** Leaves out the properties that belong to one connection, such as a topic alias. */
export function selectMessageProperties(properties: MessageProperties): MessageProperties {
  const { payloadFormatIndicator, messageExpiryInterval, contentType } = properties;
  const { responseTopic, correlationData, userProperties } = properties;
  return {
    ...(payloadFormatIndicator !== undefined && { payloadFormatIndicator }),
    ...(messageExpiryInterval !== undefined && { messageExpiryInterval }),
    ...(contentType !== undefined && { contentType }),
    ...(responseTopic !== undefined && { responseTopic }),
    ...(correlationData !== undefined && { correlationData }),
    ...(userProperties !== undefined && { userProperties }),
  };
}
