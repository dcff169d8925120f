/** The port through which alerts and exported topics leave the leader. */

/** An external server, with its credentials. */
export interface Destination {
  /** The URL without user and password. */
  readonly url: string;
  /** Where to connect instead of the URL's host. */
  readonly address?: string | undefined;
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly token?: string | undefined;
  /** CA certificates that replace the system's trust store. */
  readonly caPem?: string | undefined;
}

export interface WebRequest {
  readonly method: "GET" | "POST";
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export interface WebAnswer {
  readonly status: number;
  readonly location?: string | undefined;
  readonly retryAfter?: string | undefined;
  /** The seconds until the next request is allowed, if the `X-RateLimit` headers report that none is left. */
  readonly resetAfter?: string | undefined;
  /** The beginning of the body. */
  readonly body?: string | undefined;
}

export interface BrokerSessionOptions {
  readonly clientId: string;
  /** The MQTT last will, published as a retained message. */
  readonly will?: { readonly topic: string; readonly payload: string };
}

/** One connection to a broker. It never reconnects, and keeps a bounded amount of unsent messages. */
export interface BrokerSession {
  /** Resolves when the broker accepts the message. Rejects with the broker's reason otherwise. */
  publishAcknowledged(topic: string, payload: string, isRetained: boolean): Promise<void>;
  /** Sends without waiting for an acknowledgement. Ends the session if the broker reads too slowly. */
  send(topic: string, payload: Uint8Array, isRetained: boolean): void;
  /** The topics that have retained messages; `onMessage` gets each message. Empty if the broker does not reveal them. */
  retainedTopics(
    filters: readonly string[],
    onMessage: (topic: string, payload: Uint8Array) => void,
  ): Promise<readonly string[]>;
  /** Resolves with the cause when the connection has ended. */
  readonly ended: Promise<string>;
  /** Closes the connection. The broker then publishes the last will, if there is one. */
  close(): void;
}

/**
 * The port for HTTP and MQTT connections to external servers. Errors explain why the server is unreachable, and omit
 * the URL's path. Aborting ends the attempt or the session.
 */
export interface Carrier {
  /** Sends an HTTP request. Does not follow redirects. */
  request(destination: Destination, request: WebRequest, signal: AbortSignal): Promise<WebAnswer>;
  connect(destination: Destination, options: BrokerSessionOptions, signal: AbortSignal): Promise<BrokerSession>;
}
