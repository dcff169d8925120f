/**
 * The headers that identify the caller to an extension. The extension trusts them because the connection's certificate
 * matches the ConfigMap `kube-system/extension-apiserver-authentication`.
 */
import type { OutgoingHttpHeaders } from "node:http";
import type { Identity } from "#api/exchange.ts";

export function callerHeaders({ user, groups, uid, extra = {} }: Identity): OutgoingHttpHeaders {
  return {
    "X-Remote-User": encodeValue(user),
    ...(groups.length > 0 && { "X-Remote-Group": groups.map(encodeValue) }),
    ...(uid !== undefined && { "X-Remote-Uid": encodeValue(uid) }),
    ...Object.fromEntries(
      Object.entries(extra).map(([key, values]) => [`X-Remote-Extra-${encodeName(key)}`, values.map(encodeValue)]),
    ),
  };
}

/** Encodes a header value as UTF-8, one character per byte as Node needs. Line breaks become spaces. */
function encodeValue(text: string): string {
  return Buffer.from(text.replaceAll(/[\r\n\0]/gu, " ")).toString("latin1");
}

/** Percent-encodes `%` and all characters that are not allowed in a header name. */
function encodeName(key: string): string {
  return Array.from(Buffer.from(key), (byte) => {
    const character = String.fromCharCode(byte);
    return /[\w!#$&'*+.^`|~-]/u.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }).join("");
}
