/**
 * Events in the memory of each voter, outside the Raft log, so that they cost no disk write.
 *
 * The store has the same interface as the fleet's store, but its revisions begin at a random number with each start. A
 * client with a revision of another voter, or of an earlier start, gets 410 Gone and lists again. An event expires an
 * hour after its last change, or earlier when there are too many.
 */
import type { Clock } from "#lib/clock.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import type { Random } from "#lib/random.ts";
import { StateMachine } from "#store/state-machine.ts";
import { type Mutation, revision, type StoreKey, type StoreReader, type Txn, type TxnResult } from "#store/types.ts";
import { type EventCopy, isNewerEvent } from "./event-copy.ts";

export interface EventLimits {
  readonly ageMsMax: number;
  readonly countMax: number;
  /** The total size of all events, in UTF-16 units. */
  readonly sizeMax: number;
  /** Revisions of history that a watch can resume from. */
  readonly historyRevisions: number;
}

const defaultLimits: EventLimits = {
  ageMsMax: lifetimes.events.ageMs,
  countMax: lifetimes.events.countMax,
  sizeMax: 1_000_000,
  historyRevisions: 250,
};

/** Expired events are removed in batches at least this far apart. */
const sweepMsMin = 60_000;
/** The first revision is one of about 2^19 values, 2^30 apart, so resource versions have at most 15 digits. */
const starts = 0x8_0000 - 1;
const revisionsAStart = 0x4000_0000;
/** A constant Raft term, because events from a former leader are still valid and need no fencing. */
const term = 0;

interface Kept {
  readonly value: string;
  readonly touchedMs: number;
}

export class EventStore {
  readonly #machine: StateMachine;
  readonly #clock: Clock;
  readonly #limits: EventLimits;
  /** The events, in the order in which this voter received them. */
  readonly #kept = new Map<StoreKey, Kept>();
  readonly #listeners = new Set<(keys: readonly StoreKey[]) => void>();
  #size = 0;
  #compacted: number;
  #cancelSweep: (() => void) | undefined;

  constructor(clock: Clock, random: Random, limits: Partial<EventLimits> = {}) {
    const first = revision((random.below(starts) + 1) * revisionsAStart);
    this.#machine = StateMachine.createInMemory(first);
    this.#compacted = first;
    this.#clock = clock;
    this.#limits = { ...defaultLimits, ...limits };
  }

  get reader(): StoreReader {
    return this.#machine.reader;
  }

  /** Events have no leader: this voter's state is always current. */
  async readBarrier(): Promise<void> {}

  async transact({ compares, mutations }: Txn): Promise<TxnResult> {
    const result = this.#apply({ compares, mutations }, 0);
    if (result.kind === "committed") {
      const keys = mutations.map(({ key }) => key);
      for (const listener of this.#listeners) listener(keys);
    }
    return result;
  }

  /** Registers a listener for changes by this voter's clients; merged and expired events do not trigger it. */
  onChange(listener: (keys: readonly StoreKey[]) => void): void {
    this.#listeners.add(listener);
  }

  /** Returns an event in the form sent to other voters; undefined if it does not exist. */
  copyOf(key: StoreKey): EventCopy | undefined {
    const kept = this.#kept.get(key);
    return kept && { key, value: kept.value, ageMs: this.#clock.monotonicMs() - kept.touchedMs };
  }

  copies(): EventCopy[] {
    return Array.from(this.#kept.keys()).flatMap((key) => this.copyOf(key) ?? []);
  }

  /** Whether the event is newer than this store's version, or is unknown and not expired. */
  lacks({ key, value, ageMs }: EventCopy): boolean {
    const known = this.#kept.get(key)?.value;
    if (known !== undefined) return known !== value && isNewerEvent(value, known);
    return ageMs < this.#limits.ageMsMax;
  }

  /** Stores those events from another voter that are missing or newer. */
  merge(copies: readonly EventCopy[]): void {
    for (const copy of copies) {
      const { key, value, ageMs } = copy;
      if (this.lacks(copy)) this.#apply({ compares: [], mutations: [{ type: "put", key, value }] }, ageMs);
    }
    // Schedule the sweep again, because events from other voters may expire before all present ones.
    this.#cancelSweep?.();
    this.#cancelSweep = undefined;
    this.#scheduleSweep();
  }

  /** Removes events by key, such as those deleted at another voter. */
  remove(keys: readonly StoreKey[]): void {
    this.#apply({ compares: [], mutations: keys.map((key) => ({ type: "delete", key })) }, 0);
  }

  /** Ends watches and timers. */
  async close(): Promise<void> {
    this.#cancelSweep?.();
    await this.#machine.close();
  }

  #apply(txn: Txn, ageMs: number): TxnResult {
    const result = this.#machine.apply(this.#machine.appliedIndex + 1, term, { type: "txn", txn });
    if (result.kind !== "committed") return result;
    for (const mutation of txn.mutations) this.#trackMutation(mutation, ageMs);
    this.#removeIfAny(this.#findExcessKeys());
    this.#compactIfDue();
    this.#scheduleSweep();
    return result;
  }

  #trackMutation(mutation: Mutation, ageMs: number): void {
    const { key } = mutation;
    this.#size -= this.#kept.get(key)?.value.length ?? 0;
    this.#kept.delete(key);
    if (mutation.type === "delete") return;
    this.#size += mutation.value.length;
    this.#kept.set(key, { value: mutation.value, touchedMs: this.#clock.monotonicMs() - ageMs });
  }

  /** The keys of the oldest events that exceed the count or size limit. */
  #findExcessKeys(): StoreKey[] {
    const { countMax, sizeMax } = this.#limits;
    const keys: StoreKey[] = [];
    let size = this.#size;
    for (const [key, { value }] of this.#kept) {
      if (this.#kept.size - keys.length <= countMax && size <= sizeMax) break;
      keys.push(key);
      size -= value.length;
    }
    return keys;
  }

  #removeIfAny(keys: readonly StoreKey[]): void {
    if (keys.length > 0) this.remove(keys);
  }

  #compactIfDue(): void {
    const { historyRevisions, sizeMax } = this.#limits;
    const { revision: current, overlaySize } = this.#machine;
    const isLong = current - this.#compacted >= 2 * historyRevisions;
    // Old values also take memory, so drop all history when they are large.
    const isLarge = overlaySize >= 4 * sizeMax;
    if (!isLong && !isLarge) return;
    this.#compacted = isLarge ? current : current - historyRevisions;
    const command = { type: "compact", revision: revision(this.#compacted) } as const;
    this.#machine.apply(this.#machine.appliedIndex + 1, term, command);
  }

  /** Schedules the removal of expired events. No timer runs while the store is empty. */
  #scheduleSweep(): void {
    if (this.#kept.size === 0 || this.#cancelSweep !== undefined) return;
    const oldestMs = Math.min(...this.#kept.values().map(({ touchedMs }) => touchedMs));
    const dueMs = oldestMs + this.#limits.ageMsMax - this.#clock.monotonicMs();
    this.#cancelSweep = this.#clock.after(Math.max(dueMs, sweepMsMin), () => {
      this.#cancelSweep = undefined;
      this.#removeExpired();
    });
  }

  #removeExpired(): void {
    const bornMs = this.#clock.monotonicMs() - this.#limits.ageMsMax;
    const old = Array.from(this.#kept).filter(([, { touchedMs }]) => touchedMs <= bornMs);
    this.#removeIfAny(old.map(([key]) => key));
    this.#scheduleSweep();
  }
}
