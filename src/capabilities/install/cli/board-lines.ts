/** Shows the progress of several boards on standard error: a redrawn line for each on a terminal, or each step in a file. */
import type { CliContext } from "../../../cli/cli-actions.ts";
import { oneLine } from "../../../lib/one-line.ts";
import { Semaphore } from "../../../lib/semaphore.ts";

const redrawMs = 100;
/** More lines than the terminal has could not be redrawn. */
const linesMax = 16;

export class BoardLines {
  readonly #io: CliContext;
  readonly #texts = new Map<string, string>();
  readonly #terminal = new Semaphore(1);
  /** Lines that wait while the user answers a question. */
  #held = "";
  #drawnLines = 0;
  #drawnMs = 0;

  constructor(io: CliContext) {
    this.#io = io;
  }

  /** Shows the step that a board is at. */
  show(board: string, step: string): void {
    const text = oneLine(`${board}: ${step}`);
    if (this.#texts.get(board) === text) return;
    this.#texts.set(board, text);
    this.#draw(this.#io.terminalColumns === undefined ? `${text}\n` : "");
  }

  /** Shows a detail that changes quickly, on a terminal only. */
  update(board: string, detail: string): void {
    if (this.#io.terminalColumns !== undefined && this.#io.nowMs() - this.#drawnMs >= redrawMs)
      this.show(board, detail);
  }

  /** Replaces a board's line with one that stays. */
  finish(board: string, result: string): void {
    this.#texts.delete(board);
    this.#draw(`${oneLine(`${board}: ${result}`)}\n`);
  }

  /** Gives the terminal to one question at a time. */
  async withTerminal<T>(ask: () => Promise<T>): Promise<T> {
    try {
      return await this.#terminal.run(() => {
        this.#erase();
        return ask();
      });
    } finally {
      this.#draw("");
    }
  }

  /** Erases the redrawn lines. Call this before printing anything else. */
  clear(): void {
    this.#texts.clear();
    this.#draw("");
  }

  #draw(lasting: string): void {
    this.#held += lasting;
    if (this.#terminal.isFull) return;
    const { terminalColumns: columns } = this.#io;
    const lines =
      columns === undefined
        ? []
        : [...this.#texts.values()].slice(0, linesMax).map((text) => `${text.slice(0, columns - 1)}\n`);
    this.#erase();
    this.#io.err(this.#held + lines.join(""));
    this.#held = "";
    this.#drawnLines = lines.length;
    this.#drawnMs = this.#io.nowMs();
  }

  #erase(): void {
    if (this.#drawnLines > 0) this.#io.verbatim.err(`\x1b[${this.#drawnLines}A\r\x1b[J`);
    this.#drawnLines = 0;
  }
}
