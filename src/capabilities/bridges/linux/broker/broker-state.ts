/** Converts the retained messages, the lasting sessions and the last wills of a local broker to JSON, and back. */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import type { LocalBroker } from "./local-broker.ts";
import { parseProperties, type RoutedMessage, readCurrentProperties, toRoutedMessage } from "./routed-message.ts";

const qos = z.literal([0, 1, 2]);

const messageSchema = z.object({
  topic: z.string(),
  /** In base64, like `correlationData`. */
  payload: z.string(),
  qos,
  retain: z.boolean(),
  sender: z.string(),
  properties: z.looseObject({ correlationData: z.string().optional() }),
});
type SavedMessage = z.infer<typeof messageSchema>;

const sessionSchema = z.object({
  clientId: z.string(),
  pod: z.string(),
  expirySeconds: z.int().positive(),
  subscriptions: z.array(
    z.object({
      filter: z.string(),
      qos,
      retainHandling: z.int(),
      retainAsPublished: z.boolean(),
      noLocal: z.boolean(),
      identifier: z.int().optional(),
    }),
  ),
  deliveries: z.array(
    z.object({
      message: messageSchema,
      qos,
      retain: z.boolean(),
      subscriptionIds: z.array(z.int()).readonly(),
      packetId: z.int().optional(),
      isReleased: z.boolean().optional(),
    }),
  ),
});

const stateSchema = z.object({
  retained: z.array(messageSchema),
  removedTopics: z.array(z.int()).default([]),
  sessions: z.array(sessionSchema),
});

const willsSchema = z.array(
  z.object({ bootId: z.string(), clientId: z.string(), delaySeconds: z.number(), message: messageSchema }),
);

/** The time that clients get to come back after a restart of the broker. paho waits up to two minutes between attempts. */
export const returnMsMax = 150_000;

/**
 * Returns the state as JSON. It leaves out the packet ids of the clients' unreleased messages: after a power cut these
 * ids would be outdated, and a new message with such an id would be taken for a repetition and lost.
 */
export function saveBrokerState({ retained, sessions }: LocalBroker, monotonicMs: number): string {
  const save = (message: RoutedMessage) => toSavedMessage(message, monotonicMs);
  const lasting = sessions.all.filter(({ expirySeconds }) => expirySeconds > 0);
  const state: z.infer<typeof stateSchema> = {
    // Sorted, so that publishing the same value again changes nothing in the file.
    retained: Array.from(retained.all, save).toSorted((one, other) => (one.topic < other.topic ? -1 : 1)),
    removedTopics: Array.from(retained.removedTopics),
    sessions: Array.from(lasting, ({ clientId, pod, expirySeconds, subscriptions, outbox }) => ({
      clientId,
      pod,
      expirySeconds,
      subscriptions: Array.from(subscriptions.all),
      deliveries: outbox.all.filter(({ qos }) => qos > 0).map((each) => ({ ...each, message: save(each.message) })),
    })),
  };
  return JSON.stringify(state);
}

/** Fills an empty broker. Returns false if the text is damaged. The time while the board was off does not count. */
export function restoreBrokerState(broker: LocalBroker, text: string, monotonicMs: number): boolean {
  const state = jsonAs(stateSchema, text);
  if (state === undefined) return false;
  for (const message of state.retained) broker.retained.set(fromSavedMessage(message, monotonicMs));
  for (const hash of state.removedTopics) broker.retained.removedTopics.add(hash);
  for (const { subscriptions, deliveries, ...settings } of state.sessions) {
    const session = broker.sessions.open(settings, true);
    for (const subscription of subscriptions) session.subscriptions.set(subscription);
    for (const each of deliveries)
      broker.enqueue(session, { ...each, message: fromSavedMessage(each.message, monotonicMs) });
    broker.sessions.disconnect(session);
  }
  return true;
}

/** Returns the last wills as JSON. They are sorted, so that the text stays the same when the same clients come back. */
export function saveWills({ wills }: LocalBroker, bootId: string): string {
  const saved: z.infer<typeof willsSchema> = wills.map(({ clientId, pod, delaySeconds, message }) => ({
    bootId,
    clientId,
    delaySeconds,
    message: toSavedMessage(toRoutedMessage(message, pod, 0), 0),
  }));
  return JSON.stringify(saved.sort((one, other) => (one.clientId < other.clientId ? -1 : 1)));
}

/** The clients of an earlier boot have ended, so their wills are published at once. Returns false if the text is damaged. */
export function restoreWills(broker: LocalBroker, text: string, currentBootId: string): boolean {
  const wills = jsonAs(willsSchema, text);
  for (const { bootId, message, ...client } of wills ?? []) {
    const will = { ...client, pod: message.sender, message: fromSavedMessage(message, 0) };
    broker.orphanedWills.add(will, bootId === currentBootId ? returnMsMax : 0);
  }
  return wills !== undefined;
}

function toSavedMessage(message: RoutedMessage, monotonicMs: number): SavedMessage {
  const { topic, payload, qos, retain, sender } = message;
  const { correlationData, ...properties } = readCurrentProperties(message, monotonicMs);
  return {
    topic,
    payload: payload.toString("base64"),
    qos,
    retain,
    sender,
    properties: { ...properties, correlationData: correlationData?.toString("base64") },
  };
}

function fromSavedMessage(saved: SavedMessage, monotonicMs: number): RoutedMessage {
  const { correlationData, ...others } = saved.properties;
  const properties = parseProperties({
    ...others,
    ...(correlationData !== undefined && { correlationData: Buffer.from(correlationData, "base64") }),
  });
  const payload = Buffer.from(saved.payload, "base64");
  return toRoutedMessage({ ...saved, payload, properties }, saved.sender, monotonicMs);
}
