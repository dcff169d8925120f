/** The port between a bridge's local broker and its queue, which stores messages and exchanges them with the destination. */
import type { BridgeFigures } from "#protocol/telemetry/bridge-figures.ts";
import type { Arrival } from "./arrival-clock.ts";

/** The MQTT 5 properties that travel with a message, under their names in `mqtt-packet`. */
export interface MessageProperties {
  readonly payloadFormatIndicator?: boolean;
  readonly messageExpiryInterval?: number;
  readonly contentType?: string;
  readonly responseTopic?: string;
  readonly correlationData?: Buffer;
  readonly userProperties?: Readonly<Record<string, string | string[]>>;
}

export interface BridgeMessage {
  /** The topic as the pods see it, without a prefix. */
  readonly topic: string;
  readonly payload: Buffer;
  readonly qos: 0 | 1 | 2;
  readonly retain: boolean;
  readonly properties?: MessageProperties | undefined;
}

/** A route of the MqttBridge, with the board's name filled in. */
export interface Route {
  readonly topic: string;
  readonly prefix: string;
}

export interface Destination {
  readonly url: string;
  /** Must stay the same across restarts, and differ between boards. */
  readonly clientId: string;
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly caPem?: string | undefined;
  readonly certificatePem?: string | undefined;
  readonly keyPem?: string | undefined;
}

export const defaultMessageBytesMax = 2 ** 20;

/** The backlog can never hold this message, so repeating it does not help. */
export class MessageTooLargeError extends Error {
  override readonly name = "MessageTooLargeError";
}

export interface ForwarderSettings {
  /** A text in place of a destination is the reason why there is none, such as a missing Secret. Messages then wait. */
  readonly destination: Destination | string;
  readonly send: readonly Route[];
  readonly receive: readonly Route[];
  /** The destination's topic for `online` and `offline`. */
  readonly stateTopic?: string | undefined;
  readonly keep: { readonly bytes: number; readonly ageMs: number; readonly inMemory: boolean };
  /** The most bytes a second that go to the destination. Undefined for the default, which is lower on metered links. */
  readonly bytesPerSecond?: number | undefined;
  /** The largest packet of the pods or the destination. Undefined for `defaultMessageBytesMax`. */
  readonly messageBytesMax?: number | undefined;
}

export interface Forwarder {
  /**
   * Takes a pod's message. Resolves when it is on the disk, or at once if no route of `send` matches. Rejects, and counts
   * the loss, if it cannot be stored. Messages leave in the order of the calls. Calls that overlap share one write, and a
   * message of quality 0 waits up to 50 ms for others.
   */
  append(message: BridgeMessage): Promise<void>;
  /** Stores a message of a former bridge, with its time and its prefix. Rejects, and counts no loss, if the disk fails. */
  appendRestored(message: BridgeMessage & { readonly prefix: string; readonly arrival: Arrival }): Promise<void>;
  /** Whether restored messages of this size leave half of `keep.size` to the pods' new ones. */
  hasSpaceFor(bytes: number): boolean;
  /** Counts messages of a former bridge that cannot be read. */
  countDamaged(count: number): void;
  /** Offers the waiting commands to the pods again. Call it after each new subscription. */
  offerWaitingCommands(): void;
  /** Takes back a command from the destination whose subscribers have gone without acknowledging it. */
  returnCommand(message: BridgeMessage): void;
  /** Keeps the backlog. Reconnects only if a setting of the connection has changed. */
  configure(settings: ForwarderSettings): void;
  readFigures(): BridgeFigures;
  /** Writes everything to the disk, and disconnects. */
  close(): Promise<void>;
}
