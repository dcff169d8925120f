/**
 * The broker's end of a reader's MQTT connection: authentication, subscriptions and messages. Messages are sent at most
 * once, so no state outlives the connection.
 */
import type { Duplex } from "node:stream";
import type { Packet } from "mqtt-packet";
import type { Identity } from "#api/exchange.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { ClientConnection, type ConnectRequest, type Subscription } from "../server/client-connection.ts";
import type { Explanation, Reason } from "../server/reasons.ts";
import { admitReader } from "./admit-reader.ts";
import type { SubscriptionAuthorizer } from "./authorize-subscription.ts";
import { helloBytesMax, readerDrainMs, readerHelloMs, requestBytesMax } from "./reader-limits.ts";
import { type ReaderLine, type ReaderMessage, TelemetryReader } from "./telemetry-reader.ts";

export interface ReaderConnectionOptions {
  readonly stream: Duplex;
  /** The user in the connection's certificate, if it is currently valid. */
  readonly certified: () => Identity | undefined;
  readonly ofToken: (token: string) => Promise<Identity | undefined>;
  readonly judge: SubscriptionAuthorizer;
  readonly retained: ReadonlyMap<string, string>;
  readonly onReady: (reader: TelemetryReader) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ReaderConnection extends ClientConnection<TelemetryReader> implements ReaderLine {
  readonly #options: ReaderConnectionOptions;

  constructor(options: ReaderConnectionOptions) {
    const { stream, clock, logger } = options;
    super({
      stream,
      clock,
      helloBytesMax,
      helloMs: readerHelloMs,
      drainMs: readerDrainMs,
      packetBytesMax: requestBytesMax,
    });
    this.#options = options;
    this.servePackets().catch((thrown: unknown) => logger.debug("reader lost", { reason: messageOf(thrown) }));
  }

  publish({ topic, payload, retain, subscriptionIdentifiers }: ReaderMessage): void {
    const properties = { subscriptionIdentifier: [...subscriptionIdentifiers] };
    const isIdentified = subscriptionIdentifiers.length > 0;
    this.line.send({
      cmd: "publish",
      topic,
      payload,
      qos: 0,
      dup: false,
      retain,
      ...(isIdentified && { properties }),
    });
  }

  protected override async connect(request: ConnectRequest): Promise<void> {
    const { packet } = request;
    const reader = admitReader(packet) ?? (await this.#authenticate(packet.password?.toString()));
    if ("reason" in reader) return this.rejectConnect(reader);
    if (this.line.isOver) return;
    this.accept(reader, request, { isPresent: false, expirySeconds: 0 });
    this.#options.onReady(reader);
  }

  protected override judgeSubscription(
    reader: TelemetryReader,
    filter: string,
    granted: readonly Subscription[],
  ): Promise<Reason | undefined> {
    return this.#options.judge(reader, filter, granted.length);
  }

  protected override subscribe(reader: TelemetryReader, subscription: Subscription): void {
    reader.subscribe(subscription);
  }

  protected override unsubscribe(reader: TelemetryReader, filter: string): boolean {
    return reader.unsubscribe(filter);
  }

  protected override handlePacket(_: TelemetryReader, packet: Packet): void {
    if (packet.cmd === "disconnect") this.line.end();
    else if (packet.cmd === "publish")
      this.refuse({ reason: "notAuthorized", text: `${packet.topic}: readers may not publish` });
    else this.refuse({ reason: "protocolError", text: `${packet.cmd} is not expected here` });
  }

  protected override onSpace(): void {
    this.client?.resume();
  }

  protected override reportRefusal({ text }: Explanation): void {
    const user = this.client?.identity.user;
    this.#options.logger.warn("refused a client of the telemetry broker", { user, reason: text });
  }

  async #authenticate(token: string | undefined): Promise<TelemetryReader | Explanation> {
    const { certified, ofToken, retained, logger } = this.#options;
    const identify = async () => certified() ?? (token === undefined ? undefined : await ofToken(token));
    try {
      const identity = await identify();
      if (identity !== undefined) return new TelemetryReader({ line: this, identity, identify, retained });
    } catch (thrown) {
      logger.warn("cannot check a telemetry client's credentials", { reason: messageOf(thrown) });
      return { reason: "serverUnavailable", text: "credentials cannot be checked at the moment: try again" };
    }
    return token === undefined
      ? { reason: "notAuthorized", text: "use a token as the password, or a client certificate" }
      : { reason: "badCredentials", text: "the token is invalid or has expired" };
  }
}
