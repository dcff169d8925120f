/** One connection to a user's broker. MQTT 5 is tried first, because only that version reports refused messages. */
import { connect as connectTcp, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { MqttClient } from "mqtt";
import { messageOf } from "#lib/errors.ts";
import { toConnectionError, toSocketOptions } from "#platform/host/network/connect-options.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { createPingTimer } from "#platform/mqtt/ping-timer.ts";
import type { BrokerSession, BrokerSessionOptions, Destination } from "../leader/ports.ts";

/** The broker publishes the last will after 1.5 times this interval. */
const keepAliveSeconds = 10;
/** The limit for unsent data. All topics of a large fleet together are smaller. */
const unsentBytesMax = 8 * 1024 * 1024;
/** What a PUBLISH packet has beside its topic and payload. */
const headerBytesMax = 8;
/** Retained messages have no end marker, so a pause of this length counts as their end. */
const quietMs = 500;
const retainedMsMax = 5_000;
const retainedTopicsMax = 100_000;
/** The reason codes of MQTT 3.1.1 and 5 for wrong credentials and missing permissions. */
const refusals: ReadonlySet<unknown> = new Set([4, 5, 0x86, 0x87]);

/** Connects with MQTT 5, or else 3.1.1. Aborting `signal` ends the session, even after it has opened. */
export async function connectBroker(
  destination: Destination,
  options: BrokerSessionOptions,
  signal: AbortSignal,
): Promise<BrokerSession> {
  const newer = new Session(destination, options, 5, signal);
  try {
    return await newer.opened;
  } catch (thrown) {
    if (signal.aborted || !newer.mayBeOlder) throw thrown;
    return new Session(destination, options, 4, signal).opened;
  }
}

class Session implements BrokerSession {
  readonly opened: Promise<BrokerSession>;
  readonly ended: Promise<string>;
  /** True if a server was reached and did not refuse the credentials, so MQTT 3.1.1 is worth a try. */
  mayBeOlder = false;
  readonly #destination: Destination;
  readonly #hasWill: boolean;
  readonly #socket: Socket;
  readonly #client: MqttClient;
  #error: Error | undefined;

  constructor(destination: Destination, { clientId, will }: BrokerSessionOptions, version: 4 | 5, signal: AbortSignal) {
    const { isSecure, ...place } = toSocketOptions(destination);
    const { username, password = destination.token } = destination;
    this.#destination = destination;
    this.#hasWill = will !== undefined;
    this.#socket = isSecure ? connectTls(place) : connectTcp(place.port, place.host);
    this.#socket.once(isSecure ? "secureConnect" : "connect", () => {
      this.mayBeOlder = true;
    });
    this.#socket.on("error", (error) => this.#closeWithError(error));
    this.#client = new MqttClient(() => this.#socket, {
      // The cache would hold 65,536 buffers.
      writeCache: false,
      clientId,
      protocolVersion: version,
      clean: true,
      keepalive: keepAliveSeconds,
      reschedulePings: false,
      reconnectPeriod: 0,
      queueQoSZero: false,
      resubscribe: false,
      timerVariant: createPingTimer(systemClock),
      // Supply a default user, because MQTT 3.1.1 does not allow a password without one.
      ...((username ?? password) !== undefined && { username: username ?? "bramble" }),
      ...(password !== undefined && { password }),
      ...(will !== undefined && {
        will: { topic: will.topic, payload: Buffer.from(will.payload), qos: 1, retain: true },
      }),
    });
    this.#client.on("error", (error) => this.#closeWithError(error));
    this.#client.on("disconnect", ({ reasonCode }) =>
      this.#closeWithError(
        new Error(reasonCode === 0x8e ? "another fleet with this name publishes there" : "it has ended the connection"),
      ),
    );
    const stop = () => this.#closeWithError(signal.reason);
    signal.addEventListener("abort", stop, { once: true });
    this.ended = new Promise((resolve) =>
      this.#socket.once("close", () => {
        signal.removeEventListener("abort", stop);
        this.#client.end(true);
        resolve(toConnectionError(destination, this.#error ?? new Error("it has closed the connection")).message);
      }),
    );
    this.opened = this.#rejectIfSessionEnds(
      new Promise((resolve) => this.#client.once("connect", () => resolve(this))),
    );
  }

  async publishAcknowledged(topic: string, payload: string, retain: boolean): Promise<void> {
    const published = this.#client.publishAsync(topic, payload, { qos: 1, retain }).catch((thrown: unknown) => {
      throw toConnectionError(
        this.#destination,
        isRefusal(thrown) ? new Error(`this user may not publish on ${topic}`) : (this.#error ?? thrown),
      );
    });
    await this.#rejectIfSessionEnds(published);
  }

  send(topic: string, payload: Uint8Array, retain: boolean): void {
    if (this.#socket.writableLength > unsentBytesMax) this.#closeWithError(new Error("it accepts messages too slowly"));
    // The client would drop such a message in silence.
    const bytesMax = this.#client.serverProperties?.maximumPacketSize ?? Number.POSITIVE_INFINITY;
    if (headerBytesMax + Buffer.byteLength(topic) + payload.byteLength > bytesMax)
      this.#closeWithError(new Error(`it takes ${bytesMax} bytes at most, and ${topic} has more: raise its limit`));
    if (this.#socket.destroyed) return;
    // Pass no callback: each one would add its own listener for the socket's next "drain" event.
    this.#client.publish(topic, Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength), {
      qos: 0,
      retain,
    });
  }

  async retainedTopics(
    filters: readonly string[],
    onMessage: (topic: string, payload: Uint8Array) => void,
  ): Promise<readonly string[]> {
    const topics: string[] = [];
    const { promise, resolve } = Promise.withResolvers<void>();
    const limit = setTimeout(resolve, retainedMsMax);
    const quiet = setTimeout(resolve, quietMs);
    const take = (topic: string, payload: Buffer, { retain }: { readonly retain: boolean }) => {
      if (!retain) return;
      if (topics.length < retainedTopicsMax) {
        topics.push(topic);
        onMessage(topic, payload);
      }
      quiet.refresh();
    };
    this.#client.on("message", take).subscribe([...filters], { qos: 0 }, () => {});
    await Promise.race([promise, this.ended]);
    for (const timer of [limit, quiet]) clearTimeout(timer);
    this.#client.off("message", take);
    if (!this.#socket.destroyed) this.#client.unsubscribe([...filters], () => {});
    return topics;
  }

  close(): void {
    // DISCONNECT would suppress the last will.
    if (!this.#hasWill && this.#client.connected) this.#client.end();
    else this.#socket.destroy();
    setTimeout(() => this.#socket.destroy(), quietMs).unref();
  }

  #closeWithError(thrown: unknown): void {
    const isRefused = isRefusal(thrown);
    if (isRefused) this.mayBeOlder = false;
    const error = thrown instanceof Error ? thrown : new Error(messageOf(thrown));
    this.#error ??= isRefused ? new Error("it refuses the user or the password") : error;
    this.#socket.destroy();
  }

  #rejectIfSessionEnds<T>(work: Promise<T>): Promise<T> {
    return Promise.race([work, this.ended.then((cause) => Promise.reject(new Error(cause)))]);
  }
}

function isRefusal(thrown: unknown): boolean {
  return thrown instanceof Error && "code" in thrown && refusals.has(thrown.code);
}
