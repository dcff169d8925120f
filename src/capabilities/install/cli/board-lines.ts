/** Shows the progress of several boards on standard error: a redrawn line for each on a terminal, or each step in a file. */

import pLimit from "p-limit";
import type { CliContext } from "#cli/cli-actions.ts";
import { toOneLine } from "#lib/one-line.ts";

const redrawMs = 100;
/** The maximum number of progress lines. Lines that scroll out of the terminal could not be redrawn. */
const linesMax = 16;

export class BoardLines {
  readonly #io: CliContext;
  readonly #texts = new Map<string, string>();
  readonly #terminal = pLimit(1);
  /** Output that is held back while the user answers a question. */
  #held = "";
  #drawnLines = 0;
  #drawnMs = 0;

  constructor(io: CliContext) {
    this.#io = io;
  }

  /** Shows the step that a board is at. */
  show(board: string, step: string): void {
    const text = toOneLine(`${board}: ${step}`);
    if (this.#texts.get(board) === text) return;
    this.#texts.set(board, text);
    this.#draw(this.#io.terminalColumns === undefined ? `${text}\n` : "");
  }

  /** Shows quickly changing progress for a board, at a limited rate and only on a terminal. */
  update(board: string, detail: string): void {
    if (this.#io.terminalColumns !== undefined && this.#io.nowMs() - this.#drawnMs >= redrawMs)
      this.show(board, detail);
  }

  /** Removes the board's progress line, and prints its result as a permanent line. */
  finish(board: string, result: string): void {
    this.#texts.delete(board);
    this.#draw(`${toOneLine(`${board}: ${result}`)}\n`);
  }

  /** Runs `ask` with the progress lines hidden. Only one question at a time uses the terminal. */
  async withTerminal<T>(ask: () => Promise<T>): Promise<T> {
    try {
      return await this.#terminal(() => {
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
    if (this.#terminal.activeCount > 0) return;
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
