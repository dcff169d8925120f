/** Joins a bridge's queues on the disk with its connection to the destination. */

import { join } from "node:path";
import { type FreeSpace, freeSpaceOf } from "#agent/disk/free-space.ts";
import { defaultUpkeep } from "#api/rules/node-pressure/upkeep-settings.ts";
import type { Clock } from "#lib/clock.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import type { Logger } from "#lib/logger.ts";
import { sameJson } from "#lib/same-json.ts";
import type { BridgeFigures, DropReason } from "#protocol/telemetry/bridge-figures.ts";
import { ArrivalClock } from "../board/arrival-clock.ts";
import { ErrorRecord } from "../board/error-record.ts";
import {
  type BridgeMessage,
  type Forwarder,
  type ForwarderSettings,
  MessageTooLargeError,
} from "../board/forwarder.ts";
import { OriginProperties } from "../board/origin-properties.ts";
import { findRoute } from "../board/routes.ts";
import type { ArrivedMessage } from "../board/stored-group.ts";
import type { RoutedMessage } from "./broker/routed-message.ts";
import { CommandInbox, limitInbox } from "./destination/command-inbox.ts";
import { CommandReceiver } from "./destination/command-receiver.ts";
import { DestinationLink } from "./destination/destination-link.ts";
import type { ResolveHost } from "./destination/open-stream.ts";
import { RetainedRepeater } from "./destination/retained-repeater.ts";
import { SessionRecord } from "./destination/session-record.ts";
import { type ForwarderPorts, systemPorts } from "./forwarder-ports.ts";
import { describeDiskError } from "./queue/disk-error.ts";
import { MessageQueue } from "./queue/message-queue.ts";
import { ParkedMessages } from "./queue/parked-messages.ts";
import { readBacklogFigures } from "./read-backlog-figures.ts";

export interface ForwarderOptions {
  /** The directory of this bridge alone. It is created if it is missing. */
  readonly directory: string;
  readonly board: string;
  /** The bridge's namespace and name, such as `farm/readings`. */
  readonly bridge: string;
  readonly settings: ForwarderSettings;
  readonly isMetered: boolean;
  /** A large backlog stays above the board's limits, so that it costs no image, trash or pod. */
  readonly freeSpace?: Pick<FreeSpace, "floorBytes">;
  readonly clock: Clock;
  /** Returns the time, or undefined while the board's clock may be wrong. */
  readonly certainMs: () => number | undefined;
  readonly log: Logger;
  readonly resolve: ResolveHost;
  readonly ports?: ForwarderPorts;
  /** Publishes a command to the pods. Returns whether any subscription has matched. */
  readonly deliver: (message: BridgeMessage) => boolean;
  /** The local broker's retained messages: the same objects that `append` has got. */
  readonly listRetained?: () => Iterable<RoutedMessage>;
}

/** Refusals and disk errors are noted where they occur, with their details. */
const dropTexts: Partial<Record<DropReason, string>> = {
  size: "the backlog has reached its limit, and its oldest messages are dropped: restore the connection, or raise `keep.size`",
  age: "messages are dropped, because they have waited too long: restore the connection, or raise `keep.age` or their own expiry",
  damaged: "messages are lost, because the backlog is damaged: see `dmesg` on the board, and replace a failing card",
  looped: "messages come back to the bridge that has sent them, and are dropped: correct `url`",
};
const parkedDropTexts: typeof dropTexts = {
  ...dropTexts,
  size: "parked messages are dropped at the backlog's limit: remove the cause for which they are parked, or raise `keep.size`",
  age: "parked messages are dropped at `keep.age` or their own expiry: remove the cause for which they are parked",
};
const droppedCommandText = "messages from the destination are dropped, because no pod has subscribed to them in time";
const lostMemoryText = "the board has stopped suddenly, so messages that `keep.inMemory` had not written may be lost";

interface Queues {
  readonly backlog: MessageQueue;
  readonly parked: ParkedMessages;
  readonly commands: MessageQueue;
  readonly inbox: CommandInbox;
  readonly receiver: CommandReceiver;
  readonly record: SessionRecord;
  readonly repeater: RetainedRepeater;
}

/** Opens the queues and begins to connect. Rejects if the directory cannot be made or read. */
export async function openForwarder(options: ForwarderOptions): Promise<Forwarder> {
  const forwarder = new DiskForwarder(options);
  await forwarder.open();
  return forwarder;
}

class DiskForwarder implements Forwarder {
  readonly #options: ForwarderOptions;
  readonly #ports: ForwarderPorts;
  readonly #arrivals: ArrivalClock;
  readonly #origin: OriginProperties;
  readonly #errors: ErrorRecord;
  #settings: ForwarderSettings;
  #queues!: Queues;
  #link: DestinationLink | undefined;
  /** The last change of the link. Changes run one after the other, so that only one connection sends the backlog. */
  #linkChange = Promise.resolve();
  #isClosed = false;

  constructor(options: ForwarderOptions) {
    this.#options = options;
    this.#settings = options.settings;
    this.#ports = options.ports ?? systemPorts;
    this.#arrivals = new ArrivalClock(options.clock, options.certainMs, this.#ports.random);
    this.#origin = new OriginProperties(options.board, options.bridge);
    this.#errors = new ErrorRecord(options.clock, options.log);
  }

  async open(): Promise<void> {
    const { directory, clock, deliver } = this.#options;
    const arrivals = this.#arrivals;
    const errors = this.#errors;
    const { backlog, parked } = await this.#openBacklog();
    const commands = await MessageQueue.open({
      disk: await this.#ports.openDisk(join(directory, "commands")),
      keep: limitInbox(this.#settings),
      clock,
      arrivals,
      onMessages: () => {},
      onDrop: () => errors.note(droppedCommandText),
      onDiskError: (error) =>
        errors.setCurrent("commandDisk", error === undefined ? undefined : describeDiskError(error)),
    }).catch(async (error: unknown) => {
      await Promise.all([backlog.close(), parked.close()]);
      throw error;
    });
    const inbox = new CommandInbox(commands, arrivals, deliver);
    const record = await SessionRecord.open({ directory, files: this.#ports, clock, errors });
    const settings = () => this.#settings;
    const receiver = new CommandReceiver({ record, backlog, inbox, settings, clock, errors });
    const repeater = new RetainedRepeater({
      listRetained: this.#options.listRetained ?? (() => []),
      settings,
      backlog,
      parked: parked.queue,
      hasSpaceFor: (bytes) => this.hasSpaceFor(bytes),
      append: (message) => this.#store(message),
      clock,
    });
    this.#queues = { backlog, parked, commands, inbox, receiver, record, repeater };
    if (backlog.mayHaveLostMemory) errors.note(lostMemoryText);
    this.#replaceLink();
  }

  append(message: BridgeMessage): Promise<void> {
    const storing = this.#store(message, () => this.#link?.noteArrival());
    return message.retain ? this.#queues.repeater.track(message, storing) : storing;
  }

  /** Only a new message counts as an arrival, which may leave faster than a backlog. */
  async #store(message: BridgeMessage, noteArrival?: () => void): Promise<void> {
    const { backlog, receiver } = this.#queues;
    const route = findRoute(this.#settings.send, message.topic);
    if (route === undefined) return;
    if (this.#origin.hasPassedHere(message.properties)) return backlog.countDrops("looped", 1);
    noteArrival?.();
    try {
      await backlog.append({ ...message, prefix: route.prefix, arrival: this.#arrivals.stampArrival() });
    } catch (error) {
      const refusal =
        error instanceof MessageTooLargeError ? error : new Error(describeDiskError(error), { cause: error });
      this.#errors.note(refusal.message);
      throw refusal;
    }
    if (message.retain) receiver.noteOwnRetained(message.topic);
  }

  appendRestored(message: ArrivedMessage): Promise<void> {
    return this.#queues.backlog.appendCopy(message);
  }

  hasSpaceFor(bytes: number): boolean {
    const { backlogMessages, backlogBytes } = this.readFigures();
    return backlogMessages === 0 || backlogBytes + bytes < this.#settings.keep.bytes / 2;
  }

  countDamaged(count: number): void {
    this.#queues.backlog.countDrops("damaged", count);
  }

  offerWaitingCommands(): void {
    if (this.#isClosed) return;
    this.#queues.inbox.offerWaiting().catch((error: unknown) => this.#errors.note(withDiskRemedy(error)));
  }

  returnCommand(message: BridgeMessage): void {
    if (!message.retain) void this.#queues.inbox.store(message).then(() => this.offerWaitingCommands());
  }

  configure(settings: ForwarderSettings): void {
    const before = this.#settings;
    this.#settings = settings;
    if (!sameJson([before.keep, before.messageBytesMax], [settings.keep, settings.messageBytesMax])) {
      this.#queues.backlog.configure(settings.keep);
      this.#queues.parked.configure(settings.keep);
      this.#queues.commands.configure(limitInbox(settings));
    }
    if (!sameJson(selectLinkSettings(before), selectLinkSettings(settings))) this.#replaceLink();
    else this.#link?.retryNow();
  }

  readFigures(): BridgeFigures {
    const { backlog, parked, commands } = this.#queues;
    const { dropped, ...figures } = readBacklogFigures(backlog, parked, this.#link, this.#settings.send);
    const droppedCommands = Object.values(commands.state.dropped).reduce((sum, count) => sum + count);
    const version = this.#link?.version;
    const { lastError } = this.#errors;
    const session = this.#settings.receive.length === 0 ? undefined : this.#queues.record.figures;
    return {
      isConnected: version !== undefined,
      ...(version !== undefined && { protocol: version === 5 ? "5" : "3.1.1" }),
      ...figures,
      waitingCommands: commands.length,
      ...(session !== undefined && { session }),
      dropped: { ...dropped, commands: dropped.commands + droppedCommands },
      ...(lastError !== undefined && { lastError }),
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#replaceLink();
    await this.#linkChange;
    await this.#queues.repeater.stop();
    await Promise.all([
      this.#queues.backlog.close(),
      this.#queues.parked.close(),
      this.#queues.inbox.close(),
      this.#queues.record.whenSaved(),
    ]);
  }

  async #openBacklog(): Promise<Pick<Queues, "backlog" | "parked">> {
    const { directory, clock } = this.#options;
    const errors = this.#errors;
    const disk = await this.#ports.openDisk(join(directory, "backlog"));
    const parkedDisk = await this.#ports.openDisk(join(directory, "parked"));
    const shared = {
      reservedBytes: (this.#options.freeSpace ?? freeSpaceOf(defaultUpkeep)).floorBytes(
        await this.#ports.measureDiskBytes(directory),
      ),
      keep: this.#settings.keep,
      clock,
      arrivals: this.#arrivals,
    };
    let parked: ParkedMessages | undefined;
    const backlog = await MessageQueue.open({
      ...shared,
      disk,
      onMessages: () => this.#link?.wake(),
      onDrop: (reason) => dropTexts[reason] && errors.note(dropTexts[reason]),
      onGrowth: () => parked?.noteBacklogGrowth(),
      onDiskError: (error) => errors.setCurrent("disk", error === undefined ? undefined : describeDiskError(error)),
    });
    parked = await ParkedMessages.open({
      ...shared,
      disk: parkedDisk,
      backlog,
      onDrop: (reason) => parkedDropTexts[reason] && errors.note(parkedDropTexts[reason]),
      onDiskError: (error) => error !== undefined && errors.note(describeDiskError(error, "parked")),
    }).catch(async (error: unknown) => {
      await backlog.close();
      throw error;
    });
    return { backlog, parked };
  }

  #replaceLink(): void {
    this.#linkChange = this.#linkChange.then(async () => {
      await this.#link?.stop();
      this.#link = undefined;
      const { destination } = this.#settings;
      this.#errors.setCurrent("connection", undefined);
      this.#errors.setCurrent("state", undefined);
      this.#queues.receiver.reset();
      this.#errors.setSettingsProblem(typeof destination === "string" ? destination : undefined);
      if (this.#isClosed || typeof destination === "string") return;
      const { clock, isMetered, resolve } = this.#options;
      this.#link = new DestinationLink({
        destination,
        resolve,
        isMetered,
        clock,
        openStream: this.#ports.openStream,
        random: this.#ports.random,
        queue: this.#queues.backlog,
        parked: this.#queues.parked,
        receiver: this.#queues.receiver,
        repeater: this.#queues.repeater,
        settings: () => this.#settings,
        arrivals: this.#arrivals,
        origin: this.#origin,
        errors: this.#errors,
      });
    });
  }
}

/** Returns the settings whose change needs a new connection. */
function selectLinkSettings({ destination, receive, stateTopic, messageBytesMax }: ForwarderSettings): unknown {
  return { destination, receive, stateTopic, messageBytesMax };
}
