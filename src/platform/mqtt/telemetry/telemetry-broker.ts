/**
 * The broker of the public topics. It is separate from the control broker, so that readers cannot slow down an election.
 *
 * Readers may not publish. A certificate of the fleet or a token authenticates them, and the roles of the API authorize
 * their subscriptions. `TelemetryReader` decides what each is sent.
 */
import type { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import type { Identity } from "#api/exchange.ts";
import type { Clock } from "#lib/clock.ts";
import { fleetDate } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { TelemetryGate } from "#protocol/telemetry/gate.ts";
import type { TelemetryOutlet } from "#telemetry/ports.ts";
import { BrokerListener } from "../broker-listener.ts";
import { MqttServer } from "../server/mqtt-server.ts";
import type { TlsCredentials } from "../tls-credentials.ts";
import { readerLimits, TelemetryReader } from "./telemetry-reader.ts";

/** The maximum number of readers, over TLS and WebSocket together. */
const readersMax = 256;
/** Interval at which the readers' rights are checked again. A revocation must be in force within 5 s. */
const recheckMs = 3_000;
/** How long retained messages are kept after the last reader has left, because it may reconnect. */
const lingerMs = 30_000;

export interface TelemetryBrokerOptions {
  readonly address: string;
  /** 0 for any free port; `port` then returns the chosen one. */
  readonly port: number;
  readonly credentials: TlsCredentials;
  readonly gate: TelemetryGate;
  /** The user that a connection's certificate names; undefined without a valid one. */
  readonly certifiedUser: (socket: TLSSocket) => Identity | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class TelemetryBroker implements TelemetryOutlet {
  readonly #options: TelemetryBrokerOptions;
  readonly #logger: Logger;
  readonly #listener: BrokerListener;
  readonly #server = new MqttServer(readerLimits);
  readonly #readers = new Set<TelemetryReader>();
  readonly #retained = new Map<string, string>();
  readonly #readersHandlers: ((hasReaders: boolean) => void)[] = [];
  #hasReaders = false;
  #cancelRecheck: (() => void) | undefined;
  #cancelLinger: (() => void) | undefined;
  #messagesSent = 0;

  /** Starts the broker. Throws `UsageError` if the port is in use, and `AbsentAddressError` if the address is missing. */
  static async start(options: TelemetryBrokerOptions): Promise<TelemetryBroker> {
    const broker = new TelemetryBroker(options);
    await broker.#listener.listen();
    await broker.#server.start();
    return broker;
  }

  private constructor(options: TelemetryBrokerOptions) {
    this.#options = options;
    this.#logger = options.logger;
    this.#listener = new BrokerListener({
      ...options,
      setting: "ports.telemetry",
      minVersion: "TLSv1.2",
      // Readers without a certificate use a token.
      requiresCertificate: false,
      handshakeMsMax: readerLimits.connectTimeout,
      connectionsMax: readersMax,
      onConnection: (socket) => this.#onConnection(socket),
    });
  }

  /** The port that is listened on. */
  get port(): number {
    return this.#listener.port;
  }

  get readerCount(): number {
    return this.#readers.size;
  }

  get messagesSent(): number {
    return this.#messagesSent;
  }

  get hasReaders(): boolean {
    return this.#hasReaders;
  }

  onReadersChange(handler: (hasReaders: boolean) => void): void {
    this.#readersHandlers.push(handler);
  }

  retain(topic: string, payload: string | undefined): void {
    const known = this.#retained.get(topic);
    if (known === payload) return;
    if (payload === undefined) this.#retained.delete(topic);
    else this.#retained.set(topic, payload);
    for (const reader of this.#countReceivers(topic)) reader.markChanged(topic);
  }

  publish(topic: string, payload: string): void {
    for (const reader of this.#countReceivers(topic)) reader.addNews(topic, payload);
  }

  /**
   * Serves a connection that was accepted elsewhere, over WebSocket. `certified` returns the user in its certificate.
   * Returns false if there are too many readers.
   */
  connect(stream: Duplex, certified: () => Identity | undefined): boolean {
    if (this.#listener.connectionCount >= readersMax) return false;
    this.#listener.track(stream);
    this.#serveReader(stream, certified);
    return true;
  }

  /** Uses renewed credentials for new connections. */
  reload(credentials: TlsCredentials): void {
    this.#listener.reload(credentials);
  }

  async close(): Promise<void> {
    await this.#listener.close(() => {
      for (const { line } of this.#readers)
        line.close({ reason: "serverShuttingDown", text: "this voter is stopping" });
      this.#server.close();
    });
    this.#cancelRecheck?.();
    this.#cancelLinger?.();
  }

  /** Returns the readers of a topic, and counts a message for each. */
  #countReceivers(topic: string): readonly TelemetryReader[] {
    const levels = topic.split("/");
    const receivers = [...this.#readers].filter((reader) => reader.subscribesTo(levels));
    this.#messagesSent += receivers.length;
    return receivers;
  }

  #onConnection(socket: TLSSocket): void {
    socket.setNoDelay(true);
    // A reader may turn MQTT keep-alive off. Then TCP keep-alive finds out whether its machine is still there.
    socket.setKeepAlive(true, 60_000);
    // Despite Node's types, `valid_to` is undefined if the client has no certificate.
    const { valid_to: end }: { valid_to?: string } = socket.getPeerCertificate();
    if (end !== undefined && !socket.authorized) {
      this.#logger.debug("connection refused", { reason: messageOf(socket.authorizationError) });
      socket.destroy();
      return;
    }
    // Checked with the fleet's time, and again later, because a certificate may expire while its connection is open.
    const hasEnded = () => end !== undefined && fleetDate(Date.parse(end)) < this.#options.clock.now();
    this.#serveReader(socket, () => (hasEnded() ? undefined : this.#options.certifiedUser(socket)));
  }

  #serveReader(socket: Duplex, certified: () => Identity | undefined): void {
    const onAccepted = () => this.#addReader(reader);
    const reader = new TelemetryReader({ ...this.#options, socket, certified, retained: this.#retained, onAccepted });
    this.#server.serve(reader);
  }

  #addReader(reader: TelemetryReader): void {
    this.#readers.add(reader);
    reader.line.once("close", () => this.#removeReader(reader));
    this.#cancelLinger?.();
    this.#cancelLinger = undefined;
    this.#setHasReaders(true);
    if (this.#cancelRecheck === undefined) this.#recheckLater();
  }

  #removeReader(reader: TelemetryReader): void {
    this.#readers.delete(reader);
    if (this.#readers.size > 0) return;
    this.#cancelRecheck?.();
    this.#cancelRecheck = undefined;
    this.#cancelLinger = this.#options.clock.after(lingerMs, () => {
      this.#setHasReaders(false);
      this.#retained.clear();
    });
  }

  #setHasReaders(hasReaders: boolean): void {
    if (this.#hasReaders === hasReaders) return;
    this.#hasReaders = hasReaders;
    for (const handler of this.#readersHandlers) handler(hasReaders);
  }

  /** Schedules a check of all readers' rights, since tokens expire and roles change while connections are open. */
  #recheckLater(): void {
    this.#cancelRecheck = this.#options.clock.after(recheckMs, () => void this.#recheck());
  }

  async #recheck(): Promise<void> {
    this.#cancelRecheck = undefined;
    await Promise.all(Array.from(this.#readers, (reader) => reader.recheck()));
    if (this.#readers.size > 0 && this.#cancelRecheck === undefined) this.#recheckLater();
  }
}
