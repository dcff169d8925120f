/** Splits a `.env` file into its entries (Compose specification, "Env_file format"). */
import { UnreadableTextError } from "#lib/text-of-bytes.ts";

export interface EnvEntry {
  readonly line: number;
  readonly name: string;
  /** What stands between the name and the value, such as `=`. Empty if the name stands alone. */
  readonly separator: string;
  /** The value with its escapes, variables and comment, but without the quotes that `quote` names. */
  readonly written: string;
  readonly quote?: string;
}

/**
 * Lines may end in LF, CRLF or CR. With `isRaw`, a value is the rest of its line, quotes included, as for kubectl.
 * Throws `UnreadableTextError`, which shows no value.
 */
export function readEnvEntries(text: string, { isRaw }: { readonly isRaw: boolean }): EnvEntry[] {
  const entries: EnvEntry[] = [];
  const lines = text.split(/\r\n?|\n/);
  for (let index = 0; index < lines.length; index += 1) {
    const line = index + 1;
    const content = (lines[index] ?? "").trimStart();
    if (content === "" || content.startsWith("#")) continue;
    const [, name, separator = "", written = ""] =
      /^(?:export\s+)?([\p{L}\d_.[\]-]+)(?:(\s*[=:])(.*)|\s*)$/su.exec(content) ?? [];
    if (name === undefined)
      throw new UnreadableTextError("this line is not NAME=value: correct it, or begin it with #", line);
    const value = isRaw ? written : written.trimStart();
    const [quote] = value;
    if (isRaw || (quote !== '"' && quote !== "'")) {
      entries.push({ line, name, separator, written: value });
      continue;
    }
    const closed = new RegExp(`^((?:[^\\\\${quote}]|\\\\.)*)${quote}`, "s");
    const parts: string[] = [];
    let rest: string | undefined = value.slice(1);
    for (; rest !== undefined && !closed.test(rest); rest = lines[++index]) parts.push(rest);
    if (rest === undefined) throw new UnreadableTextError(`the value of ${name} lacks its closing ${quote}`, line);
    if (/^\s*(?![\s#])[^=:]*["']/.test(rest.replace(closed, "")))
      throw new UnreadableTextError(
        `the value of ${name} goes on after its closing ${quote}: inside it, write \\${quote}`,
        line,
      );
    entries.push({ line, name, separator, written: [...parts, closed.exec(rest)?.[1]].join("\n"), quote });
  }
  return entries;
}
