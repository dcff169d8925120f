import type { CliContext } from "../cli-actions.ts";

// biome-ignore lint/suspicious/noControlCharactersInRegex: colours are what is removed
const colours = /\u001b\[[\d;]*m/g;

/** Lines without a prefix are a program's own output. Behind one they are escaped, so that none can pass for another board's. */
export function writeLogText(io: CliContext, text: string, hasPrefixes: boolean): void {
  if (hasPrefixes) io.out(text.replace(colours, ""));
  else io.verbatim.out(text);
}
