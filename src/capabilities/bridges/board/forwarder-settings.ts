/** Converts a bridge's order and its Secret into the settings of its forwarder. */
import type { Secret } from "#api/kinds/secret.ts";
import { quantityValue } from "#api/meta/quantity.ts";
import { parseByteRate } from "#capabilities/images/contract/image-settings.ts";
import { readSecretText } from "#capabilities/monitoring/contract/destination.ts";
import type { BridgeOrder } from "../contract/bridge-order.ts";
import { type BridgeRoute, boardVariable, readAgeMsMax } from "../contract/mqtt-bridge-spec.ts";
import type { Destination, ForwarderSettings, Route } from "./forwarder.ts";

export function buildForwarderSettings(
  order: BridgeOrder,
  secret: Secret | undefined,
  board: string,
): ForwarderSettings {
  const { send = [], receive = [], keep, rate = "", maxMessageSize, stateTopic } = order.spec;
  const toRoute = ({ topic, prefix = "" }: BridgeRoute): Route => ({
    topic,
    prefix: prefix.replaceAll(boardVariable, board),
  });
  return {
    destination: order.reach.refusal ?? buildDestination(order, secret, board),
    send: send.map(toRoute),
    receive: receive.map(toRoute),
    stateTopic: stateTopic?.replaceAll(boardVariable, board),
    keep: {
      bytes: quantityValue(keep.size),
      ageMs: readAgeMsMax(keep),
      inMemory: keep.inMemory === true,
    },
    bytesPerSecond: parseByteRate(rate),
    messageBytesMax: maxMessageSize === undefined ? undefined : Math.ceil(quantityValue(maxMessageSize)),
  };
}

/** Returns the destination, or the reason why the bridge cannot connect to it. */
function buildDestination({ id, spec }: BridgeOrder, secret: Secret | undefined, board: string): Destination | string {
  const { url, secretName, clientId } = spec;
  if (secretName !== undefined && secret === undefined) return `the Secret ${secretName} is missing: create it`;
  const certificatePem = readSecretText(secret, "tls.crt");
  const keyPem = readSecretText(secret, "tls.key");
  if ((certificatePem === undefined) !== (keyPem === undefined))
    return `the Secret ${secretName} has only one of the keys tls.crt and tls.key: add the other one`;
  return {
    url,
    clientId: clientId?.replaceAll(boardVariable, board) ?? `${board}.${id}`,
    username: readSecretText(secret, "username"),
    password: readSecretText(secret, "password"),
    caPem: readSecretText(secret, "ca.crt"),
    certificatePem,
    keyPem,
  };
}
