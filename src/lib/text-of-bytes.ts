/** Decodes the text of a file: UTF-8, or UTF-16 with a byte-order mark, as Windows saves it. */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";

/** A file that cannot be read; the message has the reason and the line. */
export class UnreadableTextError extends Error {
  override readonly name = "UnreadableTextError";
  readonly why: string;
  readonly line: number;

  constructor(why: string, line = 1, column?: number) {
    super(`${why} (line ${line}${column === undefined ? "" : ` column ${column}`})`);
    this.why = why;
    this.line = line;
  }
}

/** Decodes the bytes and drops a byte-order mark. Throws `UnreadableTextError` for another encoding, or binary data. */
export function textOfBytes(bytes: Uint8Array): string {
  const text = legacyHookDecode(bytes);
  const refuseAt = (index: number, why: string) => {
    const line = text.slice(0, index).split(/\r\n?|\n/).length;
    throw new UnreadableTextError(`${why}: save the file as UTF-8`, line);
  };
  // The decoder writes this sign for invalid bytes, but a file may also have the sign itself.
  const replaced = text.indexOf("\uFFFD");
  if (replaced >= 0 && !bytes.toHex().endsWith(new TextEncoder().encode(text).toHex()))
    refuseAt(replaced, "a character is not UTF-8");
  if (text.includes("\0")) refuseAt(text.indexOf("\0"), "there is a zero byte, as in UTF-16 without a byte-order mark");
  return text;
}

/** Decodes without refusing, for a look at what kind of file it is. Its parser reports a wrong encoding later. */
export function decodeLeniently(bytes: Uint8Array): string {
  return legacyHookDecode(bytes);
}
