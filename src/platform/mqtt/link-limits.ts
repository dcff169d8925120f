/** Timeouts and size limits of all control links, in one place because they depend on one another. */
import type { BackoffLimits } from "#lib/backoff.ts";

/**
 * The keep-alive interval. A connection that is silent for one and a half intervals is closed (MQTT 3.1.1 §3.1.2.10),
 * unless the other machine still acknowledges packets.
 */
export const keepAliveSeconds = 4;

/** How much longer both ends wait for a silent process whose machine acknowledges packets: it is probably stalled. */
export const stallMsMax = 12_000;

/** How long a machine has to acknowledge a probe. By then the kernel has repeated an unanswered one on a LAN. */
export const probeMs = 500;

/** The longest keep-alive interval, for a board with a metered link. A lost board is noticed that much later. */
export const keepAliveSecondsMax = 600;

/** The connect timeout, from the first SYN to CONNACK. After it, the next address is tried. */
export const connectTimeoutMs = 2_000;
/** The connect timeout for each address of a broker except the last. The default would leave no time for the next. */
export const connectAttempts = { autoSelectFamilyAttemptTimeout: connectTimeoutMs / 2 };
/**
 * The longest connect timeout; it doubles after each round in which all voters failed. Otherwise, if a thousand boards
 * reconnect at once, each would give up just before the busy voter answers.
 */
export const connectTimeoutMsMax = 8_000;

/** How long a closed connection may take to send its last messages and DISCONNECT. */
export const disconnectMsMax = 4_000;

/** How long a client may leave the broker's packets unread, and how long it may take to send CONNECT. */
export const drainTimeoutMs = 4_000;
export const helloTimeoutMs = 10_000;

/**
 * The maximum size of a packet behind its fixed header. CONNECT with the longest client id takes 90 bytes. A board's
 * report has at most 1,000 items. A voter sends an object of 3 MiB as one entry of the log, and may use nearly all of
 * MQTT's maximum of 268,435,455 bytes.
 */
export const connectBytesMax = 1_024;
export const boardPacketBytesMax = 8 * 1_024 * 1_024;
export const voterPacketBytesMax = 256_000_000;

/**
 * The maximum of unsent bytes on a connection. Beyond it, the next message to a voter is dropped, and a board is
 * disconnected.
 */
export const unsentBytesMax = 4 * 1_024 * 1_024;

export const connectionsMax = 4_096;

/** After a connection that lasted this long, the back-off starts from its minimum. */
export const stableAfterMs = 10_000;

/** With a shared broker: how long a board collects voters' announcements, and how long it waits for the chosen voter. */
export const homeGatherMs = 100;
export const homeAnswerMsMax = 20_000;

/**
 * How long boards have to reconnect after a shared broker returns, before they count as gone: twice their longest
 * back-off.
 */
export const boardsReturnMs = 10_000;

export const voterBackoff: BackoffLimits = { delayMsMin: 100, delayMsMax: 2_000 };
export const boardBackoff: BackoffLimits = { delayMsMin: 200, delayMsMax: 5_000 };
