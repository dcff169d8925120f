/**
 * One connection to a broker, from its first packet to its end. It never reconnects, and messages that were not sent are
 * lost with it. So no old message is repeated in a newer session.
 */
import type { Socket } from "node:net";
import { type ConnectionOptions, checkServerIdentity, connect as connectTls, type TLSSocket } from "node:tls";
import { MqttClient } from "mqtt";
import type { LinkWay } from "#api/link-way.ts";
import type { Clock } from "#lib/clock.ts";
import { fleetDate } from "#lib/dates.ts";
import { type Endpoint, formatEndpoint } from "#lib/endpoint.ts";
import { messageOf } from "#lib/errors.ts";
import { linkProtocol } from "#protocol/board-link.ts";
import { isAcknowledged } from "../host/network/resent-packets.ts";
import { serverNameOption } from "../host/network/server-name-option.ts";
import { systemClock } from "../host/system-clock.ts";
import { identityOf, type PeerIdentity } from "../pki/peer-identity.ts";
import {
  boardPacketBytesMax,
  connectAttempts,
  connectTimeoutMs,
  disconnectMsMax,
  keepAliveSeconds,
  unsentBytesMax,
  voterPacketBytesMax,
} from "./link-limits.ts";
import { createPingTimer } from "./ping-timer.ts";
import { secureContextOf, type TlsCredentials } from "./tls-credentials.ts";
import { waitForStalledBroker } from "./wait-for-stalled-broker.ts";

/** Longer messages are not copied into one packet. */
const shortMessageBytesMax = 16 * 1_024;

export interface ConnectionTarget {
  readonly endpoint: Endpoint;
  /** How the endpoint is used; by default as an MQTT port. */
  readonly kind?: LinkWay["kind"];
  /**
   * Whether the identity in the broker's certificate is the expected one. Absent for a broker that is not a voter's: then
   * the certificate must name the host, as for any server.
   */
  readonly accepts?: (identity: PeerIdentity) => boolean;
}

export interface MqttConnectionOptions {
  readonly target: ConnectionTarget;
  readonly clientId: string;
  readonly credentials: TlsCredentials;
  /** The fleet's time, which decides whether certificates have expired. */
  readonly clock: Pick<Clock, "now">;
  /** Subscriptions. The connection counts as up once the broker has granted them. */
  readonly filters?: readonly string[];
  /** The topic whose retained message the broker deletes if the connection breaks. */
  readonly retainedWill?: string;
  /** A message that the broker publishes, not retained, if the connection breaks. Use this or `retainedWill`. */
  readonly will?: { readonly topic: string; readonly payload: string };
  /** The MQTT keep-alive interval. */
  readonly keepAliveSeconds?: number;
  /** Timeout until the connection is up, if the machine answers at all; `connectTimeoutMs` by default. */
  readonly timeoutMs?: number;
  /** Makes a packet in one piece, which is faster. Voters have one, because each commit waits for two packets. */
  readonly encodePacket?: ((topic: string, payload: Uint8Array) => Buffer) | undefined;
  onUp(): void;
  /** Called for each message. `isRetained` means that it was published before this connection subscribed. */
  onMessage(topic: string, payload: Uint8Array, isRetained: boolean): void;
  /**
   * Called once when the connection ends or cannot be made, but not after `close`. `code` is that of the socket's error,
   * if there was one.
   */
  onDown(reason: string, code: unknown): void;
}

export class MqttConnection {
  readonly #options: MqttConnectionOptions;
  readonly #client: MqttClient;
  readonly #unacknowledged = new Set<(reason: Error) => void>();
  readonly #closing = new AbortController();
  #tunnel: Socket | undefined;
  #socket: TLSSocket | undefined;
  #up = false;
  #over = false;
  #errorCode: unknown;
  #reason = "the connection was closed";

  constructor(options: MqttConnectionOptions) {
    this.#options = options;
    const isProxied = options.target.kind === "proxy";
    this.#client = new MqttClient(() => this.#openSocket(), {
      // The cache would hold 65,536 buffers.
      writeCache: false,
      manualConnect: isProxied,
      clientId: options.clientId,
      // Protocol level 4 is MQTT 3.1.1, the only version that a voter's broker accepts.
      protocolVersion: 4,
      clean: true,
      keepalive: options.keepAliveSeconds ?? keepAliveSeconds,
      // Ping even while sending. Otherwise heartbeats would postpone the ping for ever, and hide a dead host.
      reschedulePings: false,
      connectTimeout: options.timeoutMs ?? connectTimeoutMs,
      reconnectPeriod: 0,
      queueQoSZero: false,
      resubscribe: false,
      timerVariant: createPingTimer(systemClock),
      ...(options.retainedWill !== undefined && {
        will: { topic: options.retainedWill, payload: Buffer.alloc(0), qos: 1, retain: true },
      }),
      ...(options.will !== undefined && {
        will: { topic: options.will.topic, payload: Buffer.from(options.will.payload), qos: 0, retain: false },
      }),
    });
    waitForStalledBroker(this.#client, () => isAcknowledged(this.#socket));
    this.#client.on("connect", () => this.#onConnected());
    this.#client.on("message", (topic, payload, { retain }) => {
      if (!this.#over) options.onMessage(topic, payload, retain);
    });
    this.#client.on("error", (error) => {
      this.#reason = messageOf(error);
      this.#socket?.destroy();
    });
    this.#client.on("close", () => this.#handleConnectionLoss());
    if (isProxied) void this.#connectThroughProxy();
  }

  get socket(): TLSSocket | undefined {
    return this.#socket;
  }

  /** Publishes without queuing for later. Returns false if the connection is down or has too many unsent bytes. */
  publish(topic: string, payload: Uint8Array): boolean {
    if (!this.#up || payload.byteLength > largestPayload(voterPacketBytesMax)) return false;
    if ((this.#socket?.writableLength ?? 0) > unsentBytesMax) return false;
    const { encodePacket } = this.#options;
    if (encodePacket && payload.byteLength <= shortMessageBytesMax) this.#socket?.write(encodePacket(topic, payload));
    else this.#client.publish(topic, asBuffer(payload), { qos: 0 });
    return true;
  }

  /** Publishes a retained message, which replaces the previous one. An empty payload deletes it. */
  publishRetained(topic: string, payload: Uint8Array): void {
    if (this.#up) this.#client.publish(topic, asBuffer(payload), { qos: 1, retain: true }, () => {});
  }

  /** Resolves when the broker has acknowledged the message. Rejects if the connection is down, or ends before that. */
  publishAcknowledged(topic: string, payload: Uint8Array): Promise<void> {
    if (!this.#up) return Promise.reject(new Error("no voter is connected"));
    if (payload.byteLength > largestPayload(boardPacketBytesMax)) {
      return Promise.reject(new RangeError(`a message of ${payload.byteLength} bytes is too long for the link`));
    }
    return new Promise((resolve, reject) => {
      this.#unacknowledged.add(reject);
      this.#client.publish(topic, asBuffer(payload), { qos: 1 }, (error) => {
        this.#unacknowledged.delete(reject);
        if (error) reject(error);
        else resolve();
      });
    });
  }

  /** Sends DISCONNECT if possible. No callback is called afterwards. */
  close(): void {
    this.#markClosed("the link was closed");
    this.#closing.abort();
    if (this.#socket === undefined) return;
    this.#client.end(!this.#client.connected);
    // The MQTT client would wait forever for the broker to close its side.
    setTimeout(() => this.#socket?.destroy(), disconnectMsMax).unref();
  }

  async #connectThroughProxy(): Promise<void> {
    try {
      this.#tunnel = await tunnelTo(this.#options.target, this.#closing.signal);
    } catch (thrown) {
      if (this.#over) return;
      this.#markClosed(messageOf(thrown));
      this.#options.onDown(messageOf(thrown), undefined);
      return;
    }
    if (this.#over) this.#tunnel.destroy();
    else this.#client.connect();
  }

  #openSocket(): TLSSocket {
    const { target, credentials } = this.#options;
    const { accepts } = target;
    const socket = connectTls({
      ...target.endpoint,
      ...connectAttempts,
      ...wayOptions(target, this.#tunnel),
      secureContext: secureContextOf(credentials),
      rejectUnauthorized: true,
      // The certificate must name the voter, not its address, which may change.
      checkServerIdentity: (host, certificate) => {
        if (fleetDate(Date.parse(certificate.valid_to)) < this.#options.clock.now())
          return new Error("its certificate has expired");
        if (accepts === undefined) return checkServerIdentity(host, certificate);
        const identity = identityOf(certificate);
        if (identity !== undefined && accepts(identity)) return undefined;
        return new Error(`${formatEndpoint(target.endpoint)} belongs to a different board than expected`);
      },
    });
    socket.setNoDelay(true);
    if (this.#tunnel === undefined)
      socket.setTimeout(connectTimeoutMs, () => socket.destroy(new Error("no machine answers there")));
    socket.on("connectionAttempt", () => socket.setTimeout(connectTimeoutMs));
    socket.once("connect", () => socket.setTimeout(0));
    // mqtt.js passes on only errors that carry a code.
    socket.on("error", (error) => {
      this.#reason = messageOf(error);
      this.#errorCode = "code" in error ? error.code : undefined;
    });
    this.#socket = socket;
    return socket;
  }

  #onConnected(): void {
    const { filters } = this.#options;
    if (filters === undefined) {
      this.#markConnected();
      return;
    }
    this.#client.subscribe([...filters], { qos: 0 }, (error) => {
      if (error) {
        this.#reason = messageOf(error);
        this.#socket?.destroy();
      } else this.#markConnected();
    });
  }

  #markConnected(): void {
    if (this.#over) return;
    this.#up = true;
    this.#options.onUp();
  }

  #handleConnectionLoss(): void {
    if (this.#over) return;
    this.#markClosed(this.#reason);
    this.#client.end(true);
    this.#options.onDown(this.#reason, this.#errorCode);
  }

  #markClosed(reason: string): void {
    this.#over = true;
    this.#up = false;
    const waiting = [...this.#unacknowledged];
    this.#unacknowledged.clear();
    for (const reject of waiting) reject(new Error(reason));
  }
}

/** The TLS options that lead to the broker behind an API port. `tunnel` is a connection to it through the proxy. */
export function wayOptions({ endpoint, kind = "mqttPort" }: ConnectionTarget, tunnel?: Socket): ConnectionOptions {
  if (kind === "mqttPort") return {};
  return { ALPNProtocols: [linkProtocol], ...serverNameOption(endpoint.host), ...(tunnel && { socket: tunnel }) };
}

/** Opens a connection through the proxy. Its code is imported late, because most boards have none. */
export async function tunnelTo({ endpoint }: ConnectionTarget, signal?: AbortSignal): Promise<Socket> {
  return (await import("../host/network/proxy-tunnel.ts")).openTunnel(formatEndpoint(endpoint), signal);
}

function asBuffer(payload: Uint8Array): Buffer {
  return Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength);
}

/** Returns the largest payload that fits in a packet, leaving space for the topic. */
function largestPayload(bodyBytesMax: number): number {
  return bodyBytesMax - 1_024;
}
