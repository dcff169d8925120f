/** Keeps a bridge connected to one destination: chooses the version of MQTT, and connects again after each failure. */

import { backoffMs } from "#lib/backoff.ts";
import { delay, endsWithin } from "#lib/clock.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import type { Destination } from "../../board/forwarder.ts";
import { BacklogSender, type SenderOptions } from "./backlog-sender.ts";
import type { CommandReceiver } from "./command-receiver.ts";
import { ConnectionEnd, describeEnd } from "./connection-end.ts";
import { DestinationConnection, type Will } from "./destination-connection.ts";
import type { openStream, ResolveHost } from "./open-stream.ts";
import type { RetainedRepeater } from "./retained-repeater.ts";
import { SendPolicy } from "./send-policy.ts";
import { StateTopic } from "./state-topic.ts";

const usualTiming = { keepAliveSeconds: 30, delayMsMin: 500, delayMsMax: 30_000 };
/** Many mobile networks forget an idle connection after five minutes. */
const meteredTiming = { keepAliveSeconds: 240, delayMsMin: 500, delayMsMax: 5 * 60_000 };
const timeoutMsMin = 20_000;
const timeoutMsMax = 160_000;
/** After a connection that has lasted this long, the delays between attempts begin anew. */
const steadyMs = 60_000;
/** A destination that needs MQTT 3.1.1 is asked for version 5 again at the first connection after this time. */
const olderVersionMs = 24 * 60 * 60_000;
/** Messages wait this long for the answers to the state and the subscriptions, so that an end at those has one cause. */
const greetingMsMax = 5_000;
const sessionSecondsMax = 0xffff_fffe;
/** The destination is asked to keep commands for this long at least, even if `keep.age` is shorter. */
const sessionSecondsMin = 24 * 60 * 60;

export interface LinkOptions extends Omit<SenderOptions, "onSent" | "onProgress"> {
  readonly destination: Destination;
  readonly resolve: ResolveHost;
  readonly openStream: typeof openStream;
  readonly receiver: CommandReceiver;
  readonly repeater: RetainedRepeater;
}

interface Attempt {
  readonly end: unknown;
  readonly wasHealthy?: boolean;
  /** Whether the cause of the end is out of the way, so that the next connection should follow at once. */
  readonly isUrgent?: boolean;
}

export class DestinationLink {
  readonly #options: LinkOptions;
  readonly #policy: SendPolicy;
  readonly #stopping = new AbortController();
  readonly #state: StateTopic | undefined;
  readonly #running: Promise<void>;
  #connection: DestinationConnection | undefined;
  #sender: BacklogSender | undefined;
  #timeoutMs = timeoutMsMin;
  #olderVersionUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#policy = new SendPolicy(options);
    const { stateTopic } = options.settings();
    const pingMs = this.#timing.keepAliveSeconds * 1_000;
    this.#state =
      stateTopic === undefined ? undefined : new StateTopic(stateTopic, options.clock, options.errors, pingMs);
    this.#running = this.#keepConnected();
  }

  /** The protocol level of the connection; undefined while there is none. */
  get version(): 4 | 5 | undefined {
    return this.#sender === undefined ? undefined : this.#connection?.version;
  }

  /** Call this when the backlog has grown. */
  wake(): void {
    this.#sender?.wake();
  }

  /** Call this for each new message of a pod. Those that arrive without a connection leave at the pace of a backlog. */
  noteArrival(): void {
    if (this.#sender !== undefined) this.#policy.pace.noteArrival();
  }

  /** Tries the parked messages at once. */
  retryNow(): void {
    this.#policy.lanes.retryNow();
    this.wake();
  }

  /** Returns the seconds until the parked messages are tried, and until the backlog is through. Both need a connection. */
  readForecast(): { readonly retrySeconds?: number | undefined; readonly clearSeconds?: number | undefined } {
    if (this.#sender === undefined) return {};
    const { retryInMs } = this.#policy.lanes;
    return {
      retrySeconds: Number.isFinite(retryInMs) ? Math.ceil(retryInMs / 1_000) : undefined,
      clearSeconds: this.#sender.estimateClearSeconds(),
    };
  }

  stop(): Promise<void> {
    const reason = new ConnectionEnd("stopped", "the bridge has stopped");
    this.#connection?.end(reason, { publishesWill: this.#state !== undefined });
    this.#stopping.abort(reason);
    return this.#running;
  }

  get #timing(): typeof usualTiming {
    return this.#options.isMetered ? meteredTiming : usualTiming;
  }

  async #keepConnected(): Promise<void> {
    const { clock, errors, destination, random } = this.#options;
    const { signal } = this.#stopping;
    for (let attempt = 0; !signal.aborted;) {
      const { end, wasHealthy, isUrgent } = await this.#connectAndSend().catch((end: unknown): Attempt => ({ end }));
      if (signal.aborted) return;
      errors.setCurrent("connection", describeEnd(destination, end));
      if (wasHealthy) attempt = 0;
      await delay(clock, backoffMs(this.#timing, isUrgent ? 0 : attempt, random), signal).catch(() => {});
      if (!isUrgent) attempt += 1;
    }
  }

  async #connectAndSend(): Promise<Attempt> {
    const { clock, errors, queue, receiver, repeater } = this.#options;
    const connection = await (this.#state?.connect((will) => this.#connect(will)) ?? this.#connect(undefined));
    const startedMs = clock.monotonicMs();
    errors.setCurrent("connection", undefined);
    await endsWithin(clock, greetingMsMax, this.#greet(connection));
    const sender = new BacklogSender(connection, this.#policy, {
      ...this.#options,
      onSent: (topic, message) => {
        receiver.noteSent(topic, message.payload);
        repeater.noteSent(message);
      },
      onProgress: () => {
        queue.setReaderActive(true);
        receiver.noteProgress();
      },
    });
    this.#sender = sender;
    queue.setReaderActive(true);
    const end = await sender.run();
    this.#sender = undefined;
    queue.setReaderActive(false);
    // A destination that is very slow to acknowledge gets more time on the next connection.
    const mayBeSlow = end.kind === "silent" && !sender.hasDelivered;
    this.#timeoutMs = mayBeSlow ? Math.min(timeoutMsMax, 2 * this.#timeoutMs) : timeoutMsMin;
    const wasHealthy = sender.hasDelivered || clock.monotonicMs() - startedMs >= steadyMs;
    return { end, wasHealthy, isUrgent: sender.mayReconnectAtOnce };
  }

  async #greet(connection: DestinationConnection): Promise<void> {
    await this.#state?.announce(connection);
    await this.#options.receiver.attach(connection);
  }

  /**
   * Connects with MQTT 5 if possible. Some older brokers close the connection without a reason, as a bad link does. So
   * 3.1.1 is then used only if version 5 fails again right after 3.1.1 has worked.
   */
  async #connect(will: Will | undefined): Promise<DestinationConnection> {
    const { clock } = this.#options;
    const isOlder = clock.monotonicMs() < this.#olderVersionUntilMs;
    const first = await this.#tryVersion(isOlder ? 4 : 5, will);
    if (first instanceof DestinationConnection) return first;
    if (isOlder && first.kind === "version") this.#olderVersionUntilMs = Number.NEGATIVE_INFINITY;
    if (isOlder || first.kind === "refused") throw first;
    if (first.kind !== "version") {
      requireConnection(await this.#tryVersion(4, will)).end(new ConnectionEnd("stopped", "MQTT 5 is tried again"));
      const second = await this.#tryVersion(5, will);
      if (second instanceof DestinationConnection) return second;
    }
    const older = requireConnection(await this.#tryVersion(4, will));
    this.#olderVersionUntilMs = clock.monotonicMs() + olderVersionMs;
    return older;
  }

  /** Returns the accepted connection, or the reason why the destination has not accepted it. Throws if it is unreachable. */
  async #tryVersion(version: 4 | 5, will: Will | undefined): Promise<DestinationConnection | ConnectionEnd> {
    const { destination, resolve, clock, settings, receiver, repeater } = this.#options;
    const { signal: stopSignal } = this.#stopping;
    stopSignal.throwIfAborted();
    const closing = new AbortController();
    const close = () => closing.abort(new ConnectionEnd("silent", "it does not answer in time"));
    const cancelTimeout = clock.after(timeoutMsMin, close);
    stopSignal.addEventListener("abort", close, { signal: closing.signal });
    try {
      const stream = await this.#options.openStream(destination, resolve, closing.signal).finally(cancelTimeout);
      const { receive, keep, messageBytesMax } = settings();
      const wantedMs = Number.isFinite(keep.ageMs) ? keep.ageMs : lifetimes.bridgeSessions.ageMs;
      const keptSeconds = Math.min(sessionSecondsMax, Math.max(sessionSecondsMin, Math.ceil(wantedMs / 1_000)));
      const connection: DestinationConnection = new DestinationConnection({
        stream,
        destination,
        version,
        sessionSeconds: receive.length > 0 || repeater.hasMessages ? keptSeconds : 0,
        keepAliveSeconds: this.#timing.keepAliveSeconds,
        will,
        commandBytesMax: messageBytesMax,
        timeoutMs: this.#timeoutMs,
        clock,
        onMessage: (packet, id) => receiver.handleMessage(connection, packet, id),
      });
      this.#connection = connection;
      void connection.ended.then(close);
      const end = await connection.accepted.then(
        () => undefined,
        () => connection.ended,
      );
      if (end === undefined) receiver.noteSession(destination, connection.session);
      else if (end.kind === "closed" || end.kind === "silent") receiver.noteUnansweredConnect();
      if (end === undefined && !connection.session.isPresent) repeater.noteNewSession();
      return end ?? connection;
    } catch (error) {
      close();
      throw error;
    }
  }
}

function requireConnection(result: DestinationConnection | ConnectionEnd): DestinationConnection {
  if (result instanceof ConnectionEnd) throw result;
  return result;
}
