/**
 * The headers that identify the caller to an extension. The extension trusts them because the connection's certificate
 * matches the ConfigMap `kube-system/extension-apiserver-authentication`.
 */
import type { OutgoingHttpHeaders } from "node:http";
import type { Identity } from "../../api/exchange.ts";

export function callerHeaders({ user, groups, uid, extra = {} }: Identity): OutgoingHttpHeaders {
  return {
    "X-Remote-User": headerValue(user),
    ...(groups.length > 0 && { "X-Remote-Group": groups.map(headerValue) }),
    ...(uid !== undefined && { "X-Remote-Uid": headerValue(uid) }),
    ...Object.fromEntries(
      Object.entries(extra).map(([key, values]) => [`X-Remote-Extra-${headerKey(key)}`, values.map(headerValue)]),
    ),
  };
}

/** Encodes a header value as UTF-8, one character per byte as Node needs. Line breaks become spaces. */
function headerValue(text: string): string {
  return Buffer.from(text.replaceAll(/[\r\n\0]/gu, " ")).toString("latin1");
}

/** Characters that a header's name cannot have are percent-encoded, and so is `%` itself. */
function headerKey(key: string): string {
  return Array.from(Buffer.from(key), (byte) => {
    const character = String.fromCharCode(byte);
    return /[\w!#$&'*+.^`|~-]/u.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }).join("");
}
