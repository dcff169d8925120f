/** Decodes the text of a file: UTF-8, or UTF-16 as Windows editors save it. */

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

const utf8 = new TextDecoder("utf-8", { fatal: true });

/** Without its byte-order mark. Throws `UnreadableTextError` where the bytes are neither encoding. */
export function textOfBytes(bytes: Uint8Array): string {
  const encoding = encodingOf(bytes);
  try {
    return (encoding === "utf-8" ? utf8 : new TextDecoder(encoding, { fatal: true })).decode(bytes);
  } catch {
    const before = new TextDecoder(encoding).decode(bytes).split("\uFFFD", 1)[0] ?? "";
    const line = before.split(/\r\n?|\n/).length;
    throw new UnreadableTextError("a character is not UTF-8: save the file as UTF-8", line);
  }
}

/** By the mark, or by the zero that every second byte of plain letters is in UTF-16. */
function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
  return "utf-8";
}
