/** How long "not now" has delayed a stop. It is kept in a file, so that no restart begins a limit again. */

import { readFile, rename, writeFile } from "node:fs/promises";
import { z } from "zod";
import type { AgentContext } from "#agent/agent-context.ts";
import { messageOf } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { sameJson } from "#lib/same-json.ts";

const recordSchema = z.object({
  waitedMs: z.number(),
  round: z.string().optional(),
  passedTurn: z.number().optional(),
  /** The uids of the pods of a turn that has begun. */
  released: z.array(z.string()).optional(),
});
type Stored = z.infer<typeof recordSchema>;

/** The file has the time rounded up to this part of the limit, which bounds the writes of one wait. */
const stepsPerLimit = 20;

export class WaitRecord {
  readonly #path: string;
  readonly #context: Pick<AgentContext, "clock" | "log">;
  #now: Stored;
  #stored: Stored;
  /** When the running wait was last counted; undefined while nothing waits. */
  #countedMs: number | undefined;

  private constructor(path: string, context: Pick<AgentContext, "clock" | "log">, stored: Stored) {
    this.#path = path;
    this.#context = context;
    this.#now = stored;
    this.#stored = stored;
  }

  /** Begins at zero if the file is missing, unreadable, or about another `round`. */
  static async open(path: string, context: Pick<AgentContext, "clock" | "log">, round?: string): Promise<WaitRecord> {
    const stored = jsonAs(recordSchema, await readFile(path, "utf8").catch(() => ""));
    return new WaitRecord(
      path,
      context,
      stored !== undefined && stored.round === round ? stored : { waitedMs: 0, round },
    );
  }

  get waitedMs(): number {
    const nowMs = this.#context.clock.monotonicMs();
    return this.#now.waitedMs + nowMs - (this.#countedMs ?? nowMs);
  }

  get passedTurn(): number | undefined {
    return this.#now.passedTurn;
  }

  get released(): readonly string[] {
    return this.#now.released ?? [];
  }

  /** Records an answer. The time counts from a "not now" until the next yes, or until `pause`. */
  async count(isRefused: boolean, limitMs: number, turn: Pick<Stored, "passedTurn" | "released"> = {}): Promise<void> {
    this.#now = { ...this.#now, ...turn, waitedMs: this.waitedMs };
    this.#countedMs = isRefused ? this.#context.clock.monotonicMs() : undefined;
    const stepMs = limitMs / stepsPerLimit;
    await this.#write({ ...this.#now, waitedMs: Math.ceil(this.#now.waitedMs / stepMs) * stepMs });
  }

  pause(): void {
    this.#now = { ...this.#now, waitedMs: this.waitedMs };
    this.#countedMs = undefined;
  }

  async reset(): Promise<void> {
    this.#now = { ...this.#now, waitedMs: 0 };
    this.#countedMs = undefined;
    await this.#write(this.#now);
  }

  /** A full disk must not hold up the answer. The record in memory then serves until the program restarts. */
  async #write(next: Stored): Promise<void> {
    if (sameJson(next, this.#stored)) return;
    this.#stored = next;
    try {
      await writeFile(`${this.#path}.new`, JSON.stringify(next), { flush: true });
      await rename(`${this.#path}.new`, this.#path);
    } catch (thrown) {
      this.#context.log.warn('cannot record how long "not now" has lasted', { error: messageOf(thrown) });
    }
  }
}
