/** The input of handlers of upgraded connections. */

import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { FleetObjects } from "./fleet-objects.ts";

export interface Upgrade {
  readonly request: IncomingMessage;
  readonly socket: Socket;
  /** The bytes that the client has sent after its request. */
  readonly head: Buffer;
  readonly query: URLSearchParams;
  readonly protocol: UpgradeProtocol;
  /** The name of the authorized user. */
  readonly user: string;
  /** Aborts when the client is gone. */
  readonly signal: AbortSignal;
}

export interface StreamSources {
  readonly objects: FleetObjects;
  readonly boards: BoardStreams;
  readonly clock: Clock;
  readonly log: Logger;
  readonly onChange?: (change: StreamedChange) => void;
}

/** A user's stream has changed what an object stands for, such as a claim's files. */
export interface StreamedChange {
  readonly user: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /** In words that every reader of the namespace may see. */
  readonly what: string;
}

export type UpgradeProtocol = "spdy" | "websocket";

/** The protocol that the client wants to upgrade to; undefined if it is unsupported. */
export function upgradeProtocol({ headers }: IncomingMessage): UpgradeProtocol | undefined {
  switch (headers.upgrade?.toLowerCase()) {
    case "spdy/3.1":
      return "spdy";
    case "websocket":
      return "websocket";
    default:
      return undefined;
  }
}
