import type { MqttClient } from "mqtt";

/** Reads all retained messages that a new subscriber gets, by sorted topic, and closes the client. */
export async function readRetained(client: MqttClient): Promise<ReadonlyMap<string, string>> {
  const messages: [topic: string, payload: string][] = [];
  client.on("message", (topic, payload, { retain }) => retain && messages.push([topic, String(payload)]));
  await client.subscribeAsync("#");
  // Mosquitto answers this after it has sent them.
  await client.unsubscribeAsync("#");
  await client.endAsync();
  return new Map(messages.sort());
}
