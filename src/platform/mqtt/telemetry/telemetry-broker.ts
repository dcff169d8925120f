/**
 * The broker of the public topics. It is separate from the control broker, so that readers cannot slow down an election.
 *
 * Readers may not publish. A certificate of the fleet or a token authenticates them, and the roles of the API authorize
 * their subscriptions. `TelemetryReader` decides what each is sent, `ReaderConnection` speaks its version of MQTT.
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
import type { TlsCredentials } from "../tls-credentials.ts";
import { subscriptionAuthorizer } from "./authorize-subscription.ts";
import { ReaderConnection } from "./reader-connection.ts";
import { lingerMs, readerHelloMs, readersMax, recheckMs } from "./reader-limits.ts";
import type { TelemetryReader } from "./telemetry-reader.ts";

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
      handshakeMsMax: readerHelloMs,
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
    const levels = topic.split("/");
    for (const reader of this.#readers) {
      if (!reader.subscribesTo(levels)) continue;
      this.#messagesSent += 1;
      reader.markChanged(topic);
    }
  }

  publish(topic: string, payload: string): void {
    const levels = topic.split("/");
    for (const reader of this.#readers) {
      if (!reader.subscribesTo(levels)) continue;
      this.#messagesSent += 1;
      reader.publish({ topic, payload });
    }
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
    this.#cancelRecheck?.();
    this.#cancelLinger?.();
    await this.#listener.close(() => {
      for (const reader of this.#readers) reader.end({ reason: "serverShuttingDown", text: "this voter is stopping" });
    });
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

  #serveReader(stream: Duplex, certified: () => Identity | undefined): void {
    const { gate, clock } = this.#options;
    new ReaderConnection({
      stream,
      certified,
      ofToken: (token) => gate.ofToken(token),
      judge: subscriptionAuthorizer(gate, this.#logger),
      retained: this.#retained,
      onReady: (reader) => this.#addReader(reader, stream),
      clock,
      logger: this.#logger,
    });
  }

  #addReader(reader: TelemetryReader, stream: Duplex): void {
    this.#readers.add(reader);
    stream.once("close", () => this.#removeReader(reader));
    this.#logger.debug("reader connected", { user: reader.identity.user });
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
    this.#cancelRecheck = this.#options.clock.after(recheckMs, () => {
      this.#cancelRecheck = undefined;
      const readers = [...this.#readers];
      Promise.all(readers.map((reader) => this.#recheckReader(reader))).then(
        () => {
          if (this.#readers.size > 0 && this.#cancelRecheck === undefined) this.#recheckLater();
        },
        (thrown: unknown) =>
          this.#logger.error("cannot recheck the permissions of telemetry clients", { reason: messageOf(thrown) }),
      );
    });
  }

  async #recheckReader(reader: TelemetryReader): Promise<void> {
    if (await this.#mayStillRead(reader)) return;
    this.#logger.info("telemetry client disconnected: its credential or a permission is no longer valid", {
      user: reader.identity.user,
    });
    reader.end({
      reason: "notAuthorized",
      text: "the credential, or a permission that a subscription needs, is no longer valid",
    });
  }

  async #mayStillRead(reader: TelemetryReader): Promise<boolean> {
    try {
      const identity = await reader.identify();
      if (identity === undefined) return false;
      for (const filter of reader.filters) if (!(await this.#options.gate.mayHear(identity, filter))) return false;
      return true;
    } catch (thrown) {
      // If the check fails, it is repeated later.
      this.#logger.debug("cannot recheck a telemetry client's permissions, retrying later", {
        reason: messageOf(thrown),
      });
      return true;
    }
  }
}
