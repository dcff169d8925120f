/** The helper programs that a board starts as child processes, keyed by their first argument. Not user commands. */
import { parserWord } from "#capabilities/sources/linux/parser-messages.ts";

export const innerPrograms: ReadonlyMap<string, () => Promise<void>> = new Map([
  [parserWord, async () => (await import("#capabilities/sources/linux/parser-program.ts")).runParser()],
]);
