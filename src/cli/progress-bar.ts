/** Shows progress on standard error: one redrawn line on a terminal, or an occasional line in a file. */

import { byteText } from "#lib/byte-text.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { CliContext } from "./cli-actions.ts";

const barColumns = 20;
const everyMs = { terminal: 100, file: 5_000 };

export class ProgressBar {
  readonly #io: CliContext;
  #shownMs: number;
  #isShown = false;

  constructor(io: CliContext) {
    this.#io = io;
    this.#shownMs = io.nowMs();
  }

  show(what: string, bytes: number, totalBytes: number): void {
    const { terminalColumns: columns } = this.#io;
    const nowMs = this.#io.nowMs();
    if (bytes > 0 && nowMs - this.#shownMs < (columns === undefined ? everyMs.file : everyMs.terminal)) return;
    const amounts = `${byteText(bytes)} of ${byteText(totalBytes)}`;
    if (columns === undefined && bytes === 0) return;
    this.#shownMs = nowMs;
    if (columns === undefined) {
      this.#io.err(`${what}, ${amounts}\n`);
      return;
    }
    const done = Math.round((barColumns * Math.min(bytes, totalBytes)) / Math.max(1, totalBytes));
    const line = `[${"#".repeat(done).padEnd(barColumns, "-")}] ${what}, ${amounts}`;
    this.#io.verbatim.err(`\r${toOneLine(line).slice(0, columns - 1)}\x1b[K`);
    this.#isShown = true;
  }

  /** Erases the bar. Call this before printing anything else. */
  clear(): void {
    if (this.#isShown) this.#io.verbatim.err("\r\x1b[K");
    this.#isShown = false;
  }
}
