/** Asks a broker for its maximum message size, which only MQTT 5 reports, in CONNACK. */
import { connect as connectTls } from "node:tls";
import { MqttClient } from "mqtt";
import type { Endpoint } from "#lib/endpoint.ts";
import { connectAttempts, connectTimeoutMs } from "../link-limits.ts";
import { secureContextOf, type TlsCredentials } from "../tls-credentials.ts";

/** Returns the limit in bytes: Infinity if the broker has none, undefined if the connection fails. */
export function askBrokerLimit(
  { host, port }: Endpoint,
  credentials: TlsCredentials,
  clientId: string,
): Promise<number | undefined> {
  return new Promise((resolve) => {
    const dial = () =>
      connectTls({
        host,
        port,
        ...connectAttempts,
        secureContext: secureContextOf(credentials),
      });
    const client = new MqttClient(dial, {
      // The cache would hold 65,536 buffers.
      writeCache: false,
      clientId,
      protocolVersion: 5,
      clean: true,
      connectTimeout: connectTimeoutMs,
      reconnectPeriod: 0,
    });
    const end = (limit: number | undefined) => {
      client.end(true);
      resolve(limit);
    };
    client.once("connect", ({ properties }) => end(properties?.maximumPacketSize ?? Number.POSITIVE_INFINITY));
    client.on("error", () => end(undefined));
    client.on("close", () => end(undefined));
  });
}
