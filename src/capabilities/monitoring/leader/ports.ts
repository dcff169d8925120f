/** The port through which alerts and exported topics leave the leader. */

/** A server outside the fleet's own programs, with the credentials for it. */
export interface Destination {
  /** Without a user and a password. */
  readonly url: string;
  /** Where to connect instead of the URL's host. */
  readonly address?: string | undefined;
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly token?: string | undefined;
  /** Trusted instead of the system's authorities. */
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
}

export interface BrokerSessionOptions {
  readonly clientId: string;
  /** Retained. */
  readonly will?: { readonly topic: string; readonly payload: string };
}

/** One connection to a broker. It never reconnects, and keeps a bounded amount of unsent messages. */
export interface BrokerSession {
  /** Resolves when the broker has taken the message. Rejects with its reason if it refuses that. */
  deliver(topic: string, payload: string, isRetained: boolean): Promise<void>;
  /** Never waits. Ends the session if the broker does not keep up. */
  send(topic: string, payload: Uint8Array, isRetained: boolean): void;
  /** The topics that have retained messages. Empty where the broker does not tell. */
  retainedTopics(filters: readonly string[]): Promise<readonly string[]>;
  /** Resolves with the cause when the connection has ended. */
  readonly ended: Promise<string>;
  /** The broker then publishes the will, if there is one. */
  close(): void;
}

/** Each throws an error that says why the server is not reached, without the URL's path. Aborting ends the attempt or the session. */
export interface Carrier {
  /** Follows no redirect, and does not read the answer's body. */
  request(destination: Destination, request: WebRequest, signal: AbortSignal): Promise<WebAnswer>;
  connect(destination: Destination, options: BrokerSessionOptions, signal: AbortSignal): Promise<BrokerSession>;
}
