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

/** Decodes the bytes and drops a byte-order mark. Throws `UnreadableTextError` if they are not valid UTF-8 or UTF-16. */
export function textOfBytes(bytes: Uint8Array): string {
  const encoding = detectEncoding(bytes);
  try {
    return (encoding === "utf-8" ? utf8 : new TextDecoder(encoding, { fatal: true })).decode(bytes);
  } catch {
    const before = new TextDecoder(encoding).decode(bytes).split("\uFFFD", 1)[0] ?? "";
    const line = before.split(/\r\n?|\n/).length;
    throw new UnreadableTextError("a character is not UTF-8: save the file as UTF-8", line);
  }
}

/** Decodes the bytes as text, and ignores an invalid encoding. The file's parser reports that later. */
export function decodeLeniently(bytes: Uint8Array): string {
  try {
    return textOfBytes(bytes);
  } catch {
    return new TextDecoder().decode(bytes);
  }
}

/** Detects the encoding by the byte-order mark, or by the zero byte that ASCII letters have in UTF-16. */
function detectEncoding([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
  return "utf-8";
}
