/** Keeps control characters in users' text away from the terminal. All output of commands passes through here. */
import { createAnswerPrinter } from "./answer-printer.ts";
import type { CliContext } from "./cli-actions.ts";

/** The process's own context, whose output is not escaped. */
export type ProcessContext = Omit<CliContext, "verbatim" | "show" | "wantsData" | "selectFormat">;

/** Control characters except tabs and line ends, and the marks that change the direction of text. */
const unsafe = /(?![\t\n]|\r\n)[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;

/** Escapes control characters as `\uXXXX`, so that JSON output keeps its meaning. */
function escapeControls(text: string): string {
  return text.replace(unsafe, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

export function withEscapedOutput(io: ProcessContext): CliContext {
  const { ask } = io;
  const out = (text: string) => io.out(escapeControls(text));
  const err = (text: string) => io.err(escapeControls(text));
  return {
    ...io,
    // Use a getter, because the user may resize the terminal while a command runs.
    get terminalColumns() {
      return io.terminalColumns;
    },
    ...(ask && { ask: (question: string) => ask(escapeControls(question)) }),
    ...createAnswerPrinter({ out, err }),
    err,
    verbatim: io,
  };
}
