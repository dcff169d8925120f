/** Checks the options in a subscriber's CONNECT packet, before its credentials are checked. */
import type { IConnectPacket } from "mqtt-packet";
import { z } from "zod";
import type { Explanation } from "./reasons.ts";

const nameLengthMax = 256;

/**
 * The properties of MQTT 5 (§3.1.2.11) that the broker uses. A repeated property arrives as a list, and is refused as
 * the standard requires.
 */
const connectPropertiesSchema = z.object({
  sessionExpiryInterval: z.int().min(0).default(0),
  receiveMaximum: z.int().min(1).optional(),
  maximumPacketSize: z.int().min(1).default(Number.POSITIVE_INFINITY),
  authenticationMethod: z.string().optional(),
});
export type ConnectProperties = z.infer<typeof connectPropertiesSchema>;

/** Validates a CONNECT packet. Returns the connection's properties, or the reason to refuse the client. */
export function admitReader(packet: IConnectPacket): Explanation | ConnectProperties {
  const { clientId, username, will, clean, protocolVersion, properties = {} } = packet;
  const asked = connectPropertiesSchema.safeParse(properties);
  if (!asked.success) return { reason: "protocolError", text: "a property of CONNECT is not valid" };
  if (!isPlainName(clientId)) {
    return { reason: "identifierNotValid", text: "a client id may have at most 256 characters, and no wildcards" };
  }
  if (username !== undefined && !isPlainName(username)) {
    return { reason: "badCredentials", text: "a user name may have at most 256 characters, and no wildcards" };
  }
  if (asked.data.authenticationMethod !== undefined) {
    return { reason: "badAuthenticationMethod", text: "use a token as the password, or a client certificate" };
  }
  if (will !== undefined) {
    return { reason: "notAuthorized", text: "readers may not publish: turn off the last will" };
  }
  // Accept a stored session in MQTT 5, whose clients usually ask for one. CONNACK tells them that it will not be kept.
  if (clean !== true && protocolVersion !== 5) {
    return { reason: "notAuthorized", text: "sessions are not stored: connect with a clean session" };
  }
  return asked.data;
}

/** Whether a name is short and has no MQTT wildcards, which some access lists would treat as patterns. */
function isPlainName(name: string): boolean {
  return name.length <= nameLengthMax && !/[+#\0]/.test(name);
}
