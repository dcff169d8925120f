/** Turns the destination's messages on the topics of `receive` into commands for the pods. */
import { crc32 } from "node:zlib";
import type { IPublishPacket } from "mqtt-packet";
import type { Clock } from "#lib/clock.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import { forgetOldest } from "#lib/forget-oldest.ts";
import type { ErrorRecord } from "../../board/error-record.ts";
import {
  type BridgeMessage,
  type Destination,
  defaultMessageBytesMax,
  type ForwarderSettings,
} from "../../board/forwarder.ts";
import { removeMarks } from "../../board/origin-properties.ts";
import { findRoute, listRemoteFilters, shareTopics, toLocalTopic } from "../../board/routes.ts";
import { selectMessageProperties } from "../../board/stored-group.ts";
import type { MessageQueue } from "../queue/message-queue.ts";
import type { CommandInbox } from "./command-inbox.ts";
import type { DestinationConnection, SessionFacts } from "./destination-connection.ts";
import { RemoteSubscriptions } from "./remote-subscriptions.ts";
import type { SessionRecord } from "./session-record.ts";

/** How long a message that the bridge has sent is expected back from a broker of MQTT 3.1.1. */
const echoMs = 10_000;
const rememberedMax = 1_000;

export interface ReceiverOptions {
  readonly record: SessionRecord;
  readonly backlog: MessageQueue;
  readonly inbox: CommandInbox;
  readonly settings: () => ForwarderSettings;
  readonly clock: Clock;
  readonly errors: ErrorRecord;
}

export class CommandReceiver {
  readonly #options: ReceiverOptions;
  /** For each checksum of a sent message, the times until which its echoes are expected. */
  readonly #echoes = new Map<number, number[]>();
  /** MQTT 3.1.1 flags only replayed messages as retained. Later ones on these topics must replace them. */
  readonly #retainedTopics = new Set<string>();
  /** For each topic that is sent and received, the end of the backlog after a pod's last retained message on it. */
  readonly #ownRetainedEnds = new Map<string, number>();
  /** The end of the backlog at the start. Its retained messages are not known. */
  readonly #inheritedEnd: number;
  #connection: DestinationConnection | undefined;
  #subscriptions: RemoteSubscriptions | undefined;
  #isReplayPostponed = false;
  #acknowledged: Promise<unknown> = Promise.resolve();

  constructor(options: ReceiverOptions) {
    this.#options = options;
    this.#inheritedEnd = options.backlog.end;
  }

  /** Call this before the first connection with new settings. Its subscriptions replay the retained messages. */
  reset(): void {
    const { settings, record, clock, errors } = this.#options;
    const postponesReplay = () => {
      const isOutdated = this.#mayHaveNewerRetained();
      this.#isReplayPostponed ||= isOutdated;
      return isOutdated;
    };
    const filters = listRemoteFilters(settings().receive);
    this.#isReplayPostponed = false;
    this.#subscriptions = new RemoteSubscriptions({ filters, record, clock, errors, postponesReplay });
  }

  /** Call this for each accepted connection, also one that is only a trial: only the first learns that a session is new. */
  noteSession(destination: Destination, session: SessionFacts): void {
    this.#options.record.noteSession(destination, session);
    if (!session.isPresent) this.#subscriptions?.noteNewSession();
  }

  noteUnansweredConnect(): void {
    this.#subscriptions?.noteUnansweredConnect();
  }

  /** Resolves when the subscriptions have been answered or put off. */
  async attach(connection: DestinationConnection): Promise<void> {
    this.#connection = connection;
    this.noteProgress();
    await this.#subscriptions?.attach(connection);
  }

  /** Call this when a pod's retained message is in the backlog. */
  noteOwnRetained(topic: string): void {
    if (findRoute(this.#options.settings().receive, topic) === undefined) return;
    this.#ownRetainedEnds.delete(topic);
    this.#ownRetainedEnds.set(topic, this.#options.backlog.end);
    forgetOldest(this.#ownRetainedEnds, rememberedMax);
  }

  /** MQTT 5 has an option against echoes. With 3.1.1, the bridge must recognize its own messages. */
  noteSent(topic: string, payload: Buffer): void {
    const { settings, clock } = this.#options;
    if (this.#connection?.version !== 4 || toLocalTopic(settings().receive, topic) === undefined) return;
    const checksum = crc32(payload, crc32(topic));
    const expected = this.#takeExpectedEchoes(checksum).slice(-rememberedMax);
    this.#echoes.set(checksum, [...expected, clock.monotonicMs() + echoMs]);
    forgetOldest(this.#echoes, rememberedMax);
  }

  /** Asks for the retained messages once the destination has those of the pods. */
  noteProgress(): void {
    if (!this.#isReplayPostponed || this.#mayHaveNewerRetained()) return;
    this.#isReplayPostponed = false;
    this.#subscriptions?.renew();
  }

  /** Acknowledges messages in the order of their arrival, each when it is safe. */
  handleMessage(connection: DestinationConnection, packet: IPublishPacket | undefined, id: number | undefined): void {
    const { backlog, inbox, settings, errors } = this.#options;
    const { messageBytesMax = defaultMessageBytesMax } = settings();
    const isTooLarge = packet === undefined || (packet.length ?? 0) > messageBytesMax;
    if (isTooLarge) {
      backlog.countDrops("commands", 1);
      errors.note(
        `a message from the destination is dropped, because it has more than ${messageBytesMax} bytes: raise \`maxMessageSize\``,
      );
    }
    const command = isTooLarge ? undefined : this.#toCommand(packet, connection.version);
    const isSafe = (command === undefined ? Promise.resolve() : inbox.accept(command)).then(
      () => true,
      (thrown: unknown) => errors.setCurrent("commandDisk", withDiskRemedy(thrown)),
    );
    if (id === undefined) return;
    this.#acknowledged = Promise.all([isSafe, this.#acknowledged]).then(([safe]) => safe && connection.acknowledge(id));
  }

  #toCommand(packet: IPublishPacket, version: 4 | 5): BridgeMessage | undefined {
    const { receive, stateTopic } = this.#options.settings();
    const topic = packet.topic === stateTopic ? undefined : toLocalTopic(receive, packet.topic);
    // A copy, because the packet is a view of a larger buffer.
    const payload = Buffer.from(packet.payload);
    if (topic === undefined) return undefined;
    const isReplay = version === 4 && packet.retain;
    if (version === 4 && !isReplay && this.#isEcho(packet.topic, payload)) return undefined;
    if (isReplay) this.#retainedTopics.add(topic);
    forgetOldest(this.#retainedTopics, rememberedMax);
    const isRetained = packet.retain || (version === 4 && this.#retainedTopics.has(topic));
    const isOutdated = isRetained && this.#hasNewerRetained(topic);
    this.#isReplayPostponed ||= isOutdated;
    if (isOutdated && isReplay) return undefined;
    const properties = packet.properties && removeMarks(selectMessageProperties(packet.properties));
    return { topic, payload, qos: packet.qos, retain: isRetained && !isOutdated, properties };
  }

  #isEcho(topic: string, payload: Buffer): boolean {
    const checksum = crc32(payload, crc32(topic));
    const [first, ...others] = this.#takeExpectedEchoes(checksum);
    if (others.length > 0) this.#echoes.set(checksum, others);
    return first !== undefined;
  }

  #takeExpectedEchoes(checksum: number): number[] {
    const expected = this.#echoes.get(checksum) ?? [];
    this.#echoes.delete(checksum);
    return expected.filter((untilMs) => untilMs > this.#options.clock.monotonicMs());
  }

  /** Whether the backlog may have a retained message on this topic, which will replace the destination's. */
  #hasNewerRetained(topic: string): boolean {
    const { backlog, settings } = this.#options;
    const end = this.#ownRetainedEnds.get(topic) ?? this.#inheritedEnd;
    return backlog.state.cursor < end && findRoute(settings().send, topic) !== undefined;
  }

  #mayHaveNewerRetained(): boolean {
    const { backlog, settings } = this.#options;
    const { cursor } = backlog.state;
    if (cursor < this.#inheritedEnd) return shareTopics(settings().send, settings().receive);
    return this.#ownRetainedEnds.values().some((end) => cursor < end);
  }
}
