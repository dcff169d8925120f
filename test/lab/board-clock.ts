/** The clock of a used board. It has no battery, and it is a directory: board-clock.c shows it to the board's programs. */
import { chmodSync, copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "#lib/errors.ts";
import { boardPaths } from "./lab-names.ts";

const stepsMax = 4_000;
/** The board sees `timesync` in the place of systemd-timesyncd's directory. */
const synchronized = "timesync/synchronized";

export class BoardClock {
  readonly #directory: string;

  constructor(lab: string, board: string) {
    this.#directory = boardPaths(lab, board).clock;
  }

  /** A new clock is right and synchronized. One that has stopped goes on from its last date. */
  start(library: string): void {
    if (!existsSync(this.#directory)) this.#create(library);
    if (!existsSync(this.#at("stopped"))) return;
    this.#step(Number(readFileSync(this.#at("stopped"), "utf8")) - Date.now());
    rmSync(this.#at("stopped"));
  }

  #create(library: string): void {
    for (const name of ["given", "timesync"]) mkdirSync(this.#at(name), { recursive: true });
    copyFileSync(library, this.#at("board-clock.so"));
    writeFileSync(this.#at("history"), new BigInt64Array(1 + 2 * stepsMax));
    writeFileSync(this.#at(synchronized), "");
    // For programs of every user, whatever the umask is.
    for (const name of [".", "timesync", "history"]) chmodSync(this.#at(name), 0o755);
    chmodSync(this.#at("given"), 0o1777);
  }

  /** With any offset but 0, the board has no time server from now on. */
  move(offsetMs: number): void {
    this.#mark("no-time-server", offsetMs !== 0);
    // The board must never look synchronized while its date is wrong.
    this.#mark(synchronized, false);
    this.#step(offsetMs);
    if (existsSync(this.#at("stopped"))) this.stop();
    else this.#mark(synchronized, offsetMs === 0);
  }

  get awaitsTimeServer(): boolean {
    return !existsSync(this.#at(synchronized)) && !existsSync(this.#at("no-time-server"));
  }

  stop(): void {
    this.#mark(synchronized, false);
    const history = this.#readHistory();
    // Without a step, this reads the count, which is 0.
    const offsetMs = Number(history[2 * Number(history[0])]);
    writeFileSync(this.#at("stopped"), String(Date.now() + offsetMs));
  }

  #step(offsetMs: number): void {
    const history = this.#readHistory();
    const count = Number(history[0]);
    if (count === stepsMax) throw new UsageError(`A board's clock can move only ${stepsMax} times: start a new lab`);
    history.set([BigInt(Date.now()), BigInt(offsetMs)], 1 + 2 * count);
    // In place, and the count last: running programs have mapped the file.
    writeFileSync(this.#at("history"), history, { flag: "r+" });
    writeFileSync(this.#at("history"), BigInt64Array.of(BigInt(count + 1)), { flag: "r+" });
  }

  /** As `struct history`: the count, then the date and the offset of each step. */
  #readHistory(): BigInt64Array {
    return new BigInt64Array(new Uint8Array(readFileSync(this.#at("history"))).buffer);
  }

  #mark(name: string, isSo: boolean): void {
    if (isSo) writeFileSync(this.#at(name), "");
    else rmSync(this.#at(name), { force: true });
  }

  #at(name: string): string {
    return join(this.#directory, name);
  }
}
