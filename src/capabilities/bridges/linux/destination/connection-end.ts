/** The reasons for which a connection to the destination ends, and the texts for MQTT's reason codes. */
import { toConnectionError } from "#platform/host/network/connect-options.ts";
import { describeCode, formatCode } from "../../board/failure-codes.ts";
import type { Destination } from "../../board/forwarder.ts";

export type EndCause =
  /** The destination has closed it, or has not acknowledged a message. A message may be the reason. */
  | "closed"
  /** The destination has given a reason that does not depend on a message. */
  | "refused"
  | "silent"
  /** The destination does not support the requested version of MQTT. */
  | "version"
  /** The bridge has closed it. */
  | "stopped";

export class ConnectionEnd extends Error {
  override readonly name = "ConnectionEnd";
  readonly kind: EndCause;
  /** The reason code that the destination has given. */
  readonly code: number | undefined;

  constructor(kind: EndCause, message: string, options?: ErrorOptions & { readonly code?: number }) {
    super(message, options);
    this.kind = kind;
    this.code = options?.code;
  }

  /** Whether the destination may have ended the connection because of an unanswered request. */
  get mayBeRefusal(): boolean {
    return this.kind === "closed" || this.kind === "refused";
  }
}

const refusedCertificate = /ALERT_(CERTIFICATE_|BAD_CERTIFICATE|UNKNOWN_CA)/;

/** Returns the text for people: the destination's host, the cause, and its remedy. */
export function describeEnd(destination: Destination, end: unknown): string {
  const cause = end instanceof ConnectionEnd ? (end.cause ?? end) : end;
  if (cause instanceof ConnectionEnd && cause.kind === "refused" && loginCodes.includes(cause.code))
    return toConnectionError(destination, new Error(describeRefusedLogin(destination))).message;
  const isCertificate = cause instanceof Error && "code" in cause && refusedCertificate.test(String(cause.code));
  const remedy = 'it requires a valid client certificate: put one into the Secret, as "tls.crt" and "tls.key"';
  return toConnectionError(destination, isCertificate ? new Error(remedy) : cause).message;
}

/** A mistyped key of the Secret, or a missing `secretName`, must not look like a wrong password. */
function describeRefusedLogin({ username, password }: Destination): string {
  if (username !== undefined && password !== undefined) return wrongPassword;
  if (username === undefined && password === undefined)
    return 'it refuses a login without a user: set `secretName` to a Secret with the keys "username" and "password"';
  return `it refuses the login, and the Secret has no key "${username === undefined ? "username" : "password"}": add it`;
}

const wrongPassword = 'it refuses the user or the password: correct "username" and "password" in the Secret';
const wrongClientId = "it refuses the client id: set `clientId` to one that it accepts";
const unavailable = "it is unavailable at the moment";
const tooFast = "it reports that a quota or rate is exceeded: lower `rate`, or raise its limit";

/** Codes below 0x80 are those of MQTT 3.1.1 §3.2.2.3, the others those of MQTT 5 §2.4. */
const connectionReasons: ReadonlyMap<number, string> = new Map([
  [0x02, wrongClientId],
  [0x03, unavailable],
  [0x04, wrongPassword],
  [0x05, wrongPassword],
  [0x85, wrongClientId],
  [0x86, wrongPassword],
  [0x88, unavailable],
  [0x89, unavailable],
  [0x8a, "it has banned this client"],
  [0x8b, "it is shutting down"],
  [0x8d, "it has received nothing from the bridge for too long"],
  [0x8e, "another client has connected with the same client id: give each bridge its own `clientId`"],
  [0x96, tooFast],
  [0x97, tooFast],
  [0x9f, tooFast],
]);

const notAuthorized = 0x87;
/** In a DISCONNECT, `notAuthorized` is about a message, and ends the connection as `closed`. */
const loginCodes: readonly (number | undefined)[] = [0x04, 0x05, 0x86, notAuthorized];
const versionCodes: readonly number[] = [0x01, 0x84];

/** Explains the reason code of a CONNACK that refuses the connection. */
export function explainRefusedConnection(code: number): ConnectionEnd {
  if (versionCodes.includes(code))
    return new ConnectionEnd("version", "it supports neither MQTT 5 nor 3.1.1", { code });
  const text = code === notAuthorized ? wrongPassword : connectionReasons.get(code);
  return new ConnectionEnd("refused", text ?? `it refuses the connection (${formatCode(code)})`, { code });
}

/** Explains the reason code of a DISCONNECT. */
export function explainFailure(code: number): ConnectionEnd {
  const text = connectionReasons.get(code);
  if (text !== undefined) return new ConnectionEnd("refused", text, { code });
  return new ConnectionEnd("closed", `it has ended the connection (${describeCode(code)})`, {
    code,
  });
}
