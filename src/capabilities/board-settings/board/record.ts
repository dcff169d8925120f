/** A board's record of its trial and of earlier outcomes. Other releases read it too, so add only optional fields. */
import { z } from "zod";
import { messageOf } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { returnReasons } from "../contract/board-settings-status.ts";
import { orderIdSchema } from "../contract/order.ts";
import { settingsSchema } from "../contract/settings.ts";
import type { BoardPorts } from "./ports.ts";

const failureSchema = z.object({
  reason: z.enum(returnReasons),
  message: z.string(),
  isOfDisk: z.boolean().optional(),
});
export type Failure = z.infer<typeof failureSchema>;

const trialSchema = z.object({
  order: orderIdSchema,
  settings: settingsSchema,
  /** The setters' changes, by field. */
  changes: z.record(z.string(), z.unknown()),
  /** `returning`: the change is undone, and the board finds out whether the old settings reach a voter. */
  phase: z.enum(["applying", "awaitingReboot", "trying", "keeping", "undoing", "returning"]),
  /** The boot in which the phase began, and its uptime then. */
  bootId: z.string(),
  sinceMs: z.number(),
  limitMs: z.number(),
  /** The board's faults before the change. */
  faults: z.array(z.string()),
  /** Whether the board was the fleet's only voter, and another board was connected to it. */
  wasAttended: z.boolean(),
  /** Whether settings that need a reboot follow in a trial of their own. */
  hasSequel: z.boolean(),
  /** How many earlier trials of this order fell into an outage. */
  outages: z.int(),
  failure: failureSchema.optional(),
  /** Whether going back needs a reboot, unless `bootId` has ended. */
  mustReboot: z.boolean().optional(),
});
export type Trial = z.infer<typeof trialSchema>;

const outcomeSchema = orderIdSchema.extend({
  /**
   * `partlyKept`: the settings that need a reboot are still to do. `deferred`: an outage has prevented a verdict. `unjudged`:
   * a broken disk has, or an outage after a reboot, so a person must ask for the next trial.
   */
  result: z.enum(["kept", "partlyKept", "deferred", "unjudged", "goneBack"]),
  failure: failureSchema.optional(),
  outages: z.int().optional(),
});
export type TrialOutcome = z.infer<typeof outcomeSchema>;

const recordSchema = z.object({
  trial: trialSchema.optional(),
  /** The last outcome of each BoardSettings. It outlasts the order, so that a board that is selected again tries nothing again. */
  outcomes: z.array(outcomeSchema).default([]),
  secrets: z.array(z.string()).default([]),
});
export type SettingsRecord = z.infer<typeof recordSchema>;

const outcomesMax = 100;

export class RecordBook {
  readonly #ports: Pick<BoardPorts, "writeRecord">;
  #record: SettingsRecord;
  #isWritable = true;
  #exists: boolean;

  private constructor(ports: Pick<BoardPorts, "writeRecord">, record: SettingsRecord, exists: boolean) {
    this.#ports = ports;
    this.#record = record;
    this.#exists = exists;
  }

  /** Throws if the record is damaged: a guess could repeat a change that has failed. */
  static async open(ports: Pick<BoardPorts, "readRecord" | "writeRecord">): Promise<RecordBook> {
    const text = await ports.readRecord();
    const record = jsonAs(recordSchema, text ?? "{}");
    if (record === undefined) throw new Error("its record of earlier changes is damaged");
    return new RecordBook(ports, record, text !== undefined);
  }

  get record(): SettingsRecord {
    return this.#record;
  }

  async save(change: Partial<SettingsRecord>): Promise<void> {
    const next = { ...this.#record, ...change };
    this.#isWritable = false;
    await this.#ports.writeRecord(JSON.stringify(next));
    this.#isWritable = true;
    this.#exists = true;
    this.#record = next;
  }

  /** A board with a record goes on answering after a restart, also without an order. */
  async create(): Promise<void> {
    if (!this.#exists) await this.save({});
  }

  /** Why no trial can be recorded. It writes only if the last write has failed. */
  async findObstacle(): Promise<string | undefined> {
    try {
      if (!this.#isWritable) await this.save({});
      return undefined;
    } catch (error) {
      return `it cannot write to its data directory (${messageOf(error)}): free some space, or replace the card`;
    }
  }

  /** Like `save`, but a full or broken disk does not keep the board from going back. */
  async saveIfPossible(trial: Trial): Promise<void> {
    await this.save({ trial }).catch(() => {
      this.#record = { ...this.#record, trial };
    });
  }

  /** Ends the trial, if there is one. */
  conclude(outcome: TrialOutcome): Promise<void> {
    const others = this.#record.outcomes.filter(({ uid }) => uid !== outcome.uid);
    return this.save({ trial: undefined, outcomes: [...others, outcome].slice(-outcomesMax) });
  }
}
