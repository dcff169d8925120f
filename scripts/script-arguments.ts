/** Reads the arguments of a script that Node runs, before the script changes anything. Its opening comment is its help. */
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { type ParseArgsOptionsConfig, parseArgs } from "node:util";

/** `script` is its file. Ends the process for `--help`, for an unknown option, and for more or fewer than `words` others. */
export function readArguments<const T extends ParseArgsOptionsConfig>(script: string, words: number, options: T) {
  const args = process.argv.slice(2);
  if (args.includes("--help") || args.includes("-h")) {
    const [, comment = ""] = /^\/\*\*(.*?)\*\//s.exec(readFileSync(script, "utf8")) ?? [];
    console.log(comment.replaceAll(/^ \* ?/gm, "").trim());
    process.exit(0);
  }
  try {
    const read = parseArgs({ args, options, allowPositionals: true });
    if (read.positionals.length > words) throw new Error(`unknown argument '${read.positionals[words]}'`);
    if (read.positionals.length < words) throw new Error("an argument is missing");
    return read;
  } catch (error) {
    const [reason] = (error instanceof Error ? error.message : String(error)).split(". ");
    console.error(`${basename(script)}: ${reason}: see --help`);
    process.exit(1);
  }
}
