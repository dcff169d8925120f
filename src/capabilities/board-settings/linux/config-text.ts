/** Reads and edits the text of a board's configuration file. */
import { parseDocument } from "yaml";
import { type Configuration, parseConfiguration } from "#cli/configuration.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import type { BoardConfig } from "../contract/settings.ts";

/** Throws if the file has a mistake. `name` is for that message. */
export function parseValues(file: Uint8Array, name: string): Configuration {
  const read = parseConfiguration(file);
  if (read.kind === "read") return read.value;
  // The mistake's own text may quote the password of a proxy.
  throw new Error(`${name} has a mistake in line ${read.mistakes[0]?.line}: see \`bramble config check\` on the board`);
}

/** Keeps the file's comments and its other keys. */
export function withValues(file: Uint8Array, config: BoardConfig): string {
  const text = textOfBytes(file).replaceAll(/\r\n?/g, "\n");
  const document = parseDocument(text);
  // A file with only comments and a `---` has the value null.
  if (document.toJS() === null) document.contents = null;
  for (const [key, value] of Object.entries(config)) if (value !== undefined) document.set(key, value);
  return document.toString({ lineWidth: 0 });
}
