/** Turns a file into the text of an editor, and the edited text into a file with the same encoding and line ends. */
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";

/** Larger files are downloaded and uploaded instead. */
export const editableBytesMax = 256 * 1024;

export interface EditableText {
  /** Without a byte-order mark, and with `\n` as the only line end, as a browser's text field has it. */
  readonly text: string;
  encode(edited: string): Uint8Array;
}

type Encoding = "utf-8" | "utf-16le" | "utf-16be";

const byteOrderMark = "\ufeff";

/** Returns undefined unless the bytes are text: UTF-8, or UTF-16 with a byte-order mark. */
export function toEditableText(bytes: Uint8Array): EditableText | undefined {
  const encoding = getBOMEncoding(bytes) ?? "utf-8";
  const decoded = decodeExactly(bytes, encoding);
  if (decoded === undefined || decoded.includes("\0")) return undefined;
  const mark = decoded.startsWith(byteOrderMark) ? byteOrderMark : "";
  const original = decoded.slice(mark.length);
  return {
    text: original.replace(/\r\n?/g, "\n"),
    encode: (edited) => encodeText(mark + restoreLineEnds(original, edited), encoding),
  };
}

/** A line that the original has keeps its own end, also in a file that mixes them. Others get the commonest. */
function restoreLineEnds(original: string, edited: string): string {
  const pieces = original.split(/(\r\n|\r|\n)/);
  const lines = pieces.flatMap((end, index) => (index % 2 === 1 ? { text: pieces[index - 1], end } : []));
  const byCount = Array.from(Map.groupBy(lines, ({ end }) => end)).sort(([, a], [, b]) => b.length - a.length);
  const commonest = byCount[0]?.[0] ?? "\n";
  const unused = Map.groupBy(lines.toReversed(), ({ text }) => text);
  const editedLines = edited.split("\n");
  const last = editedLines.pop();
  return editedLines.map((text) => text + (unused.get(text)?.pop()?.end ?? commonest)).join("") + last;
}

function decodeExactly(bytes: Uint8Array, encoding: Encoding): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

function encodeText(text: string, encoding: Encoding): Uint8Array {
  if (encoding === "utf-8") return new TextEncoder().encode(text);
  const units = new DataView(new ArrayBuffer(2 * text.length));
  for (let at = 0; at < text.length; at += 1) units.setUint16(2 * at, text.charCodeAt(at), encoding === "utf-16le");
  return new Uint8Array(units.buffer);
}
