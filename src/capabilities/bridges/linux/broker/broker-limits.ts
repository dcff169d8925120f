/** The limits of a bridge's local broker. When a shared limit is reached, the pod that uses the most loses first. */

import { lifetimes } from "#lib/lifetimes.ts";
import { defaultMessageBytesMax } from "../../board/forwarder.ts";

const mebibyte = 2 ** 20;

/** How long a new connection may take to send its CONNECT packet. */
export const helloMs = 10_000;
/** How long a client may leave packets unread. Copies and backups pause a pod for up to a minute. */
export const drainMs = 90_000;
export const clientIdLengthMax = 256;
/** The size of a CONNECT packet, whose last will stays in memory. MQTT allows 64 KiB for the will's payload. */
export const connectBytesMax = 80 * 1_024;

export const podConnectionsMax = 128;
/** The subscriptions of all sessions of a pod. See `weighFilter`. */
export const podFilterWeightMax = 8_192;

/** A connection is not read while more than this waits to be stored. */
export const unstoredBytesMax = mebibyte / 4;
/** The messages that were sent to a client and are not acknowledged yet. */
export const inFlightMax = 100;
/** The messages of quality 2 that a session remembers until PUBREL. An older one would be published again. */
export const unreleasedMax = 256;

export const offlineSessionsMax = lifetimes.bridgeSessions.countMax;
export const sessionSecondsMax = lifetimes.bridgeSessions.ageMs / 1_000;

/** The limits that depend on the bridge's `maxMessageSize`. */
export interface SizeLimits {
  /** The maximum size of a packet. */
  readonly packetBytesMax: number;
  /** The bytes of incomplete packets on all connections of a pod. */
  readonly podIncompleteBytesMax: number;
  readonly retainedBytesMax: number;
  /** The messages that wait for one session. It has space for all retained messages. */
  readonly sessionBytesMax: number;
  readonly allSessionsBytesMax: number;
}

/** Each limit has space for one message of the largest size, beside the usual ones. */
export function computeSizeLimits(packetBytesMax = defaultMessageBytesMax): SizeLimits {
  const largestBytes = Math.max(packetBytesMax, defaultMessageBytesMax);
  return {
    packetBytesMax,
    podIncompleteBytesMax: largestBytes + 3 * mebibyte,
    retainedBytesMax: largestBytes + 3 * mebibyte,
    sessionBytesMax: largestBytes + 4 * mebibyte,
    allSessionsBytesMax: largestBytes + 15 * mebibyte,
  };
}

/** A filter with wildcards counts more, because every message is compared with it. */
export function weighFilter(filter: string): number {
  return (/[+#]/.test(filter) ? 8 : 1) + Math.floor(filter.length / 64);
}
