/** A board's durable record of its decisions. A decision takes effect only once it is on the disk. */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import type { StandbySpec } from "../../contract/standby.ts";
import type { RecordFile } from "./ports.ts";

const recordSchema = z.object({
  podUid: z.string(),
  holder: z.string(),
  standby: z.string().optional(),
  /** The order's epoch when the board decided. The record counts for all orders with the same holder and standby. */
  epoch: z.int(),
  state: z.enum(["ordered", "bound", "armed", "voted", "tookOver", "yielded", "unsure"]),
  /** When the standby took over, in RFC 3339. */
  since: z.string().optional(),
});
export type DecisionRecord = z.infer<typeof recordSchema>;

type Records = ReadonlyMap<string, DecisionRecord>;
type Roles = Pick<StandbySpec, "holder" | "standby">;

export function haveSameRoles(one: Roles, other: Roles): boolean {
  return one.holder === other.holder && one.standby === other.standby;
}

export class DecisionRecords {
  readonly #file: RecordFile;
  readonly #onStored: () => void;
  #stored: Records;
  #desired: Records;
  #isDamaged: boolean;
  #isWriting = false;
  /** Why the last write failed. */
  failure: string | undefined;

  constructor(file: RecordFile, onStored: () => void) {
    this.#file = file;
    this.#onStored = onStored;
    const records = jsonAs(z.array(recordSchema), file.text);
    this.#isDamaged = file.text !== undefined && records === undefined;
    this.#stored = new Map(records?.map((record) => [record.podUid, record]));
    this.#desired = this.#stored;
  }

  /** Whether the board has lost a decision with a damaged file, and has not yet learnt it from the other boards. */
  get hasLostRecords(): boolean {
    return [...this.#desired.values()].some(({ state }) => state === "unsure");
  }

  findStored(order: StandbySpec): DecisionRecord | undefined {
    return findRecord(this.#stored, order);
  }

  /** Returns the order's new record while it is not yet on the disk. */
  findPending(order: StandbySpec): DecisionRecord | undefined {
    const desired = findRecord(this.#desired, order);
    return desired === this.findStored(order) ? undefined : desired;
  }

  /** Starts to store a decision. Must not be called while an earlier one for the same order is pending. */
  store(order: StandbySpec, state: DecisionRecord["state"], since?: string): void {
    this.#desired = new Map(this.#desired).set(order.podUid, { ...createRecord(order, state), since });
    this.flush();
  }

  /** Removes the records of all other orders. After a damaged file, it marks these orders as `unsure`. */
  keepOnly(orders: readonly StandbySpec[]): void {
    if (this.#isDamaged) {
      this.#isDamaged = false;
      const lost = orders.filter(({ standby }) => standby !== undefined);
      this.#stored = new Map(lost.map((order) => [order.podUid, createRecord(order, "unsure")]));
      this.#desired = new Map(this.#stored);
    }
    const kept = orders.flatMap((order) => findRecord(this.#desired, order) ?? []);
    if (kept.length < this.#desired.size) this.#desired = new Map(kept.map((record) => [record.podUid, record]));
    this.flush();
  }

  /** Writes the pending changes, if there are any. Call it again after a failure. */
  flush(): void {
    if (this.#isWriting || this.#desired === this.#stored) return;
    const records = this.#desired;
    this.#isWriting = true;
    this.#file.write(JSON.stringify([...records.values()]), (failure) => {
      this.#isWriting = false;
      this.failure = failure;
      if (failure !== undefined) return;
      this.#stored = records;
      this.#onStored();
    });
  }
}

function createRecord({ podUid, holder, standby, epoch }: StandbySpec, state: DecisionRecord["state"]): DecisionRecord {
  return { podUid, holder, standby, epoch, state };
}

function findRecord(records: Records, order: StandbySpec): DecisionRecord | undefined {
  const record = records.get(order.podUid);
  return record !== undefined && haveSameRoles(record, order) ? record : undefined;
}
