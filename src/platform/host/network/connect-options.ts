/** Socket options for reaching a receiver or a broker, and the messages for failed connections. */
import { isIP } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { messageOf, mostSpecificError } from "#lib/errors.ts";

interface Destination {
  readonly url: string;
  /** The address to connect to, in place of the URL's host. */
  readonly address?: string | undefined;
  readonly caPem?: string | undefined;
}

const defaultPorts: Readonly<Record<string, number>> = {
  "http:": 80,
  "https:": 443,
  "mqtt:": 1883,
  "mqtts:": 8883,
  "ws:": 80,
  "wss:": 443,
};

export interface Place extends ConnectionOptions {
  readonly host: string;
  readonly port: number;
  readonly isSecure: boolean;
}

export function toSocketOptions({ url, address, caPem }: Destination): Place {
  const { protocol, hostname, port } = new URL(url);
  const name = hostname.replace(/^\[|\]$/g, "");
  return {
    host: address ?? name,
    port: Number(port) || (defaultPorts[protocol] ?? 0),
    isSecure: ["https:", "mqtts:", "wss:"].includes(protocol),
    ...(isIP(name) === 0 && { servername: name }),
    ...(caPem !== undefined && { ca: caPem }),
  };
}

const causes: Readonly<Record<string, string>> = {
  ECONNREFUSED: "nothing listens there",
  ENOTFOUND: "its name is unknown",
  EAI_AGAIN: "its name cannot be resolved",
  EHOSTUNREACH: "no machine answers there",
  ENETUNREACH: "there is no route to it",
  ETIMEDOUT: "it does not answer in time",
  ECONNRESET: "it has closed the connection",
  CERT_NOT_YET_VALID: "its certificate is not valid yet: check the board's clock",
};
const unknownAuthority = /SELF_SIGNED|UNABLE_TO_(VERIFY|GET_ISSUER)/;

/** Describes a failed connection. One cause always gives the same text, because each new text causes a write. */
export function toConnectionError({ url }: Destination, thrown: unknown): Error {
  const error = mostSpecificError(thrown);
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  const cause = unknownAuthority.test(code)
    ? 'its certificate is not trusted: put its authority into the Secret, as "ca.crt"'
    : code === "EPROTO" || code.startsWith("ERR_SSL")
      ? "TLS has failed: check the address's scheme and port"
      : (causes[code] ?? messageOf(thrown));
  return new Error(`${new URL(url).host}: ${cause}`, { cause: thrown });
}
