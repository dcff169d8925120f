/** The programs that a board starts as processes of their own, by their first argument. They are not commands. */
import { parserWord } from "../../capabilities/sources/linux/parser-messages.ts";

export const innerPrograms: ReadonlyMap<string, () => Promise<void>> = new Map([
  [parserWord, async () => (await import("../../capabilities/sources/linux/parser-program.ts")).runParser()],
]);
