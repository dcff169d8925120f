/** Gathers each author's writes on this voter, so that one apply is one entry and a busy program gives few. */

import type { ObjectWrite } from "#apiserver/api-plugin.ts";
import type { StreamedChange } from "#apiserver/streams/upgrade.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { fnv1a } from "#lib/fnv.ts";
import { Rates } from "#lib/rates.ts";
import type { FleetHistory } from "../record/fleet-history.ts";
import { findAuthor, nameUser } from "./authors.ts";
import { describeRestore } from "./claim-restore.ts";
import { describeWrite } from "./describe-write.ts";
import { describeFleetUpdate } from "./fleet-update.ts";
import { type Author, describeBatch, joinChanges, type ObjectChange } from "./plan.ts";
import { readRelatedObjects } from "./related-objects.ts";

/** A batch ends after this time without a write, or at the latest after `batchMsMax`. */
const quietMs = 5_000;
const batchMsMax = 60_000;
const objectsMax = 200;
/** An author gets `burst` entries at once, and one more after each `refillMs`. Beyond that, its batch stays open. */
const personLimits = { burst: 100, refillMs: 10 * 60_000 };
const programLimits = { burst: 5, refillMs: 4 * 3_600_000 };

interface OpenBatch {
  readonly key: string;
  author: Author;
  readonly changes: Map<string, ObjectChange>;
  omitted: number;
  omitsElsewhere: boolean;
  readonly firstMs: number;
  lastMs: number;
}

export class ChangeRecorder {
  readonly #history: FleetHistory;
  readonly #clock: Clock;
  readonly #batches = new Map<string, OpenBatch>();
  readonly #people = new Rates(personLimits);
  readonly #programs = new Rates(programLimits);
  #sequence = 0;

  constructor(history: FleetHistory, clock: Clock) {
    this.#history = history;
    this.#clock = clock;
  }

  async noteWrite(write: ObjectWrite): Promise<void> {
    const author = findAuthor(write);
    if (author === undefined) {
      const result = write.isInProcess ? (describeFleetUpdate(write) ?? describeRestore(write)) : undefined;
      if (result !== undefined) this.#history.record(result);
      return;
    }
    // An entry with fewer facts is better than none.
    const related = await readRelatedObjects(this.#history.store, write).catch(() => ({}));
    const change = describeWrite(write, author, related);
    if (change !== undefined) this.#noteChange(`writes of ${author.name}`, author, change);
  }

  /** Changes of files have a batch of their own: the entry of an apply or a deletion would leave them out. */
  noteStreamedChange({ user, what, ...object }: StreamedChange): void {
    const author = { name: nameUser(user), isProgram: false };
    this.#noteChange(`files of ${author.name}`, author, { ...object, verb: "changed", differences: [what] });
  }

  #noteChange(batchKey: string, author: Author, change: ObjectChange): void {
    const batch = this.#batches.get(batchKey) ?? this.#openBatch(batchKey, author);
    batch.author = author;
    batch.lastMs = this.#clock.monotonicMs();
    const key = `${change.kind} ${change.namespace}/${change.name}`;
    const known = batch.changes.get(key);
    if (known !== undefined) batch.changes.set(key, joinChanges(known, change));
    else if (batch.changes.size < objectsMax) batch.changes.set(key, change);
    else {
      batch.omitted += 1;
      batch.omitsElsewhere ||= change.namespace !== batch.changes.values().next().value?.namespace;
    }
  }

  #openBatch(key: string, author: Author): OpenBatch {
    const nowMs = this.#clock.monotonicMs();
    const batch = { key, author, changes: new Map(), omitted: 0, omitsElsewhere: false, firstMs: nowMs, lastMs: nowMs };
    this.#batches.set(key, batch);
    this.#clock.after(quietMs, () => this.#closeWhenDue(batch));
    return batch;
  }

  #closeWhenDue(batch: OpenBatch): void {
    const { author, firstMs, lastMs } = batch;
    const rates = author.isProgram ? this.#programs : this.#people;
    const nowMs = this.#clock.monotonicMs();
    const dueMs = Math.max(Math.min(lastMs + quietMs, firstMs + batchMsMax), nowMs + rates.waitMs(author.name, nowMs));
    if (dueMs > nowMs) {
      this.#clock.after(dueMs - nowMs, () => this.#closeWhenDue(batch));
      return;
    }
    const entries = describeBatch({ ...batch, changes: [...batch.changes.values()] });
    const times = { agoMs: nowMs - firstMs, lastedMs: lastMs - firstMs > batchMsMax ? lastMs - firstMs : undefined };
    const stamp = `${fnv1a(author.name).toString(36)}.${epochMs(this.#clock.now()).toString(36)}`;
    for (const entry of entries) {
      this.#sequence += 1;
      this.#history.record({ ...entry, ...times, id: `change:${stamp}.${this.#sequence}` });
    }
    this.#batches.delete(batch.key);
    rates.spend(author.name, nowMs, entries.length);
  }
}
