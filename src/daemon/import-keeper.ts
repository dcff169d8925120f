/**
 * Keeps the text of every part that the loaded parts import, once the program has settled. A board whose disk has stalled
 * or died can then still run code for the first time, such as that of an election or of the fault's report.
 */
import type { Clock } from "#lib/clock.ts";
import type { Part } from "./parts-format.ts";

/** Imports are read after this time without a load. A kept part lacks V8's code, which a slow start still needs. */
const settleMs = 5_000;
/** Reads block the event loop, so there is a pause after each. */
const pauseMs = 1;

type Timers = Pick<Clock, "after">;

export class ImportKeeper {
  readonly #read: (number: number) => Part;
  readonly #timers: Timers;
  /** The parts that are loaded or kept. */
  readonly #seen = new Set<number>();
  readonly #kept = new Map<number, Part>();
  /** The imports of those parts that are still to be read. */
  readonly #wanted = new Set<number>();
  /** The kept parts of a dynamic import, with V8's code. Most are loaded at once; the others lose that code soon. */
  readonly #whole = new Map<number, Part>();
  #hasSettled = false;
  #cancelTimer = () => {};

  constructor(read: (number: number) => Part, timers: Timers) {
    this.#read = read;
    this.#timers = timers;
  }

  /** Returns a part that is about to be loaded: from memory if it is kept there. */
  read(number: number): Part {
    const part = this.#whole.get(number) ?? this.#kept.get(number) ?? this.#readFromFile(number);
    this.#whole.delete(number);
    this.#kept.delete(number);
    this.#schedule(settleMs);
    return part;
  }

  /**
   * Keeps a part that is imported dynamically, and all that it imports statically, so that none of them can fail later.
   * Rejects if one is unreadable. Does nothing during the program's start, which must be quick.
   */
  async keepWithImports(first: number): Promise<void> {
    if (!this.#hasSettled) return;
    const numbers = new Set([first]);
    for (const number of numbers) {
      if (!this.#seen.has(number)) {
        this.#whole.set(number, this.#keep(number));
        this.#schedule(settleMs);
        await new Promise(setImmediate);
      }
      for (const needed of this.#kept.get(number)?.needs ?? []) numbers.add(needed);
    }
  }

  #keep(number: number): Part {
    const part = this.#readFromFile(number);
    this.#kept.set(number, { name: part.name, needs: part.needs, text: part.text });
    return part;
  }

  #readFromFile(number: number): Part {
    const part = this.#read(number);
    this.#seen.add(number);
    this.#wanted.delete(number);
    for (const needed of part.needs) if (!this.#seen.has(needed)) this.#wanted.add(needed);
    return part;
  }

  #schedule(delayMs: number): void {
    this.#cancelTimer();
    this.#cancelTimer = this.#timers.after(delayMs, () => this.#keepNext());
  }

  #keepNext(): void {
    this.#hasSettled = true;
    this.#whole.clear();
    const [number] = this.#wanted;
    if (number === undefined) return;
    try {
      this.#keep(number);
    } catch {
      // The part may never be used. If it is, it is read again, and a failure then ends the program.
      this.#wanted.delete(number);
    }
    this.#schedule(pauseMs);
  }
}
