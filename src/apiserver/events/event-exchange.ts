/**
 * Replicates events among voters, without guarantee: each change is sent to the others at once, and a voter that finds
 * a leader again compares its events with theirs. Without changes nothing is sent.
 */
import { unreachable } from "#lib/assert.ts";
import { backoffMs } from "#lib/backoff.ts";
import type { Clock } from "#lib/clock.ts";
import { fnv1a } from "#lib/fnv.ts";
import type { Random } from "#lib/random.ts";
import type { ReplicatedStore, VoterId, VoterTransport } from "#replication/ports.ts";
import type { StoreKey } from "#store/types.ts";
import { decodeEventMessage, type EventMessage, encodeEventMessage, splitIntoMessages } from "./event-message.ts";
import type { EventStore } from "./event-store.ts";

export interface ExchangeOptions {
  readonly self: VoterId;
  readonly events: EventStore;
  readonly transport: Pick<VoterTransport, "send" | "onMessage">;
  readonly fleet: Pick<ReplicatedStore, "members" | "onLeadership">;
  readonly clock: Clock;
  readonly random: Random;
}

/** Changes within this time are sent in one message. */
const gatherMs = 100;
/** The backoff for repeating the comparison of events, because a link may still be down after an election. */
const retry = { delayMsMin: 1_000, delayMsMax: 16_000 };
const attemptsMax = 6;

export class EventExchange {
  readonly #options: ExchangeOptions;
  readonly #changed = new Set<StoreKey>();
  /** The voters that have not answered the comparison yet. */
  readonly #asked = new Set<VoterId>();
  /** The events received so far from each voter that is sending all of its events in parts. */
  readonly #heard = new Map<VoterId, Map<StoreKey, string>>();
  readonly #unsubscribe: () => void;
  #cancelTelling: (() => void) | undefined;
  #cancelAsking: (() => void) | undefined;

  constructor(options: ExchangeOptions) {
    this.#options = options;
    options.events.onChange((keys) => this.#noteChange(keys));
    options.transport.onMessage((from, channel, payload) => {
      if (channel !== "events" || !this.#otherVoters().includes(from)) return;
      const message = decodeEventMessage(payload);
      if (message !== undefined) this.#receive(from, message);
    });
    // Only followers start a comparison. The leader gets its missing events from them.
    this.#unsubscribe = options.fleet.onLeadership((leadership) => {
      if (leadership.role === "follower" && leadership.leader !== undefined) this.#compareWithAll();
    });
  }

  close(): void {
    this.#unsubscribe();
    this.#cancelTelling?.();
    this.#cancelAsking?.();
  }

  #otherVoters(): VoterId[] {
    return this.#options.fleet.members.map(({ id }) => id).filter((id) => id !== this.#options.self);
  }

  #send(to: VoterId, message: EventMessage): void {
    this.#options.transport.send(to, "events", encodeEventMessage(message));
  }

  #noteChange(keys: readonly StoreKey[]): void {
    for (const key of keys) this.#changed.add(key);
    this.#cancelTelling ??= this.#options.clock.after(gatherMs, () => {
      this.#cancelTelling = undefined;
      this.#broadcastChanges();
    });
  }

  #broadcastChanges(): void {
    const keys = Array.from(this.#changed);
    this.#changed.clear();
    for (const to of this.#otherVoters()) this.#sendChanges(to, keys);
  }

  #sendChanges(to: VoterId, keys: readonly StoreKey[]): void {
    const copies = keys.map((key) => ({ key, copy: this.#options.events.copyOf(key) }));
    const gone = copies.filter(({ copy }) => copy === undefined).map(({ key }) => key);
    const parts = splitIntoMessages(copies.flatMap(({ copy }) => copy ?? []));
    for (const [place, events] of parts.entries()) {
      this.#send(to, { type: "changed", events, gone: place === 0 ? gone : [] });
    }
  }

  #compareWithAll(): void {
    this.#asked.clear();
    this.#heard.clear();
    for (const id of this.#otherVoters()) this.#asked.add(id);
    this.#cancelAsking?.();
    this.#requestComparison(0);
  }

  #requestComparison(attempts: number): void {
    this.#cancelAsking = undefined;
    if (this.#asked.size === 0 || attempts === attemptsMax) return;
    const digest = this.#digest();
    for (const id of this.#asked) this.#send(id, { type: "compare", digest });
    const delayMs = backoffMs(retry, attempts, this.#options.random);
    this.#cancelAsking = this.#options.clock.after(delayMs, () => this.#requestComparison(attempts + 1));
  }

  #receive(from: VoterId, message: EventMessage): void {
    const { events } = this.#options;
    switch (message.type) {
      case "compare":
        this.#answerComparison(from, message.digest);
        break;
      case "same":
        this.#asked.delete(from);
        break;
      case "all":
        this.#receiveAllEvents(from, message);
        break;
      case "changed":
        events.merge(message.events);
        if (message.gone.length > 0) events.remove(message.gone);
        break;
      default:
        unreachable(message);
    }
  }

  #answerComparison(to: VoterId, digest: string): void {
    if (digest === this.#digest()) {
      this.#send(to, { type: "same" });
      return;
    }
    const parts = splitIntoMessages(this.#options.events.copies());
    for (const [place, events] of parts.entries()) {
      this.#send(to, { type: "all", events, isLast: place === parts.length - 1 });
    }
  }

  #receiveAllEvents(from: VoterId, { events, isLast }: Extract<EventMessage, { readonly type: "all" }>): void {
    const theirs = this.#heard.getOrInsert(from, new Map());
    for (const { key, value } of events) theirs.set(key, value);
    this.#options.events.merge(events);
    if (!isLast) return;
    this.#heard.delete(from);
    this.#asked.delete(from);
    const better = this.#options.events.copies().filter(({ key, value }) => theirs.get(key) !== value);
    if (better.length > 0)
      this.#sendChanges(
        from,
        better.map(({ key }) => key),
      );
  }

  /** A digest of all events that does not depend on their order. */
  #digest(): string {
    const copies = this.#options.events.copies();
    const sum = copies.reduce((total, { key, value }) => (total + fnv1a(`${key} ${value}`)) >>> 0, 0);
    return `${copies.length}.${sum}`;
  }
}
