/** Reads the dotenv and INI files of SOPS. */
import { UnreadableTextError } from "#lib/text-of-bytes.ts";
import { createLineFinder, type StoredFile, type StoredValue, type TextEdit } from "./stored-file.ts";

/** Throws `UnreadableTextError`. SOPS takes all text after the first `=` as the value, including quotes. */
export function parseDotenvStore(text: string): StoredFile {
  const values: StoredValue[] = [];
  const metadata = new Map<string, string>();
  const removals: TextEdit[] = [];
  for (const { 0: line, index } of text.matchAll(/[^\n]+/g)) {
    if (line.startsWith("#") || line.trim() === "") continue;
    const equals = line.indexOf("=");
    if (equals < 0) throw invalidLineError(text, index);
    const key = line.slice(0, equals);
    const value = line.slice(equals + 1).replaceAll("\\n", "\n");
    const end = index + line.length;
    if (key.startsWith("sops_")) {
      metadata.set(key.slice("sops_".length), value);
      removals.push({ start: index, end: end + 1, text: "" });
    } else values.push({ path: [key], start: index + equals + 1, end, text: value });
  }
  const formatValue = (plain: string) => plain.replaceAll("\n", "\\n");
  return { documents: [{ start: 0, values, metadata }], removals, formatValue };
}

const iniKey = String.raw`(?<key>"""[^\n]+?"""|\x60[^\x60\n]+\x60|[^=\n]+)`;
const iniValue = String.raw`(?<value>"""[^]*?"""(?=\n|$)|[^\n]*)`;
const iniEntry = String.raw`\s*(?:[#;][^\n]*|\[(?<section>[^\n]*)\]|${iniKey} *= ?${iniValue}|$)`;

/** Parses the INI syntax that SOPS writes. Throws `UnreadableTextError`. */
export function parseIniStore(text: string): StoredFile {
  const values: StoredValue[] = [];
  const metadata = new Map<string, string>();
  const removals: TextEdit[] = [];
  const entries = new RegExp(iniEntry, "y");
  let section = "DEFAULT";
  for (let start = 0; start < text.length; start = entries.lastIndex) {
    const groups = entries.exec(text)?.groups;
    if (groups === undefined) throw invalidLineError(text, start + text.slice(start).search(/\S/));
    const { key, value } = groups;
    const end = entries.lastIndex;
    section = groups["section"] ?? section;
    if (section === "sops" && text.slice(start, end).trim() !== "") removals.push({ start, end, text: "" });
    if (key === undefined || value === undefined) continue;
    const plain = removeIniQuotes(value);
    if (section === "sops") metadata.set(removeIniQuotes(key), plain.replaceAll("\\n", "\n"));
    else values.push({ path: [section, removeIniQuotes(key)], start: end - value.length, end, text: plain });
  }
  return { documents: [{ start: 0, values, metadata }], removals, formatValue: formatIniValue };
}

function removeIniQuotes(text: string): string {
  return /^("""|`|")(.*)\1$/s.exec(text.trim())?.[2] ?? text.trim();
}

function formatIniValue(plain: string): string {
  if (/[\n`]/.test(plain)) return `"""${plain}"""`;
  if (/[#;]/.test(plain)) return `\`${plain}\``;
  return plain.trim() === plain ? plain : `"${plain}"`;
}

function invalidLineError(text: string, offset: number): UnreadableTextError {
  const why = "this line of an encrypted file is not NAME=value: remove it, and change the file only with `sops edit`";
  return new UnreadableTextError(why, createLineFinder(text)(offset));
}
