/**
 * Paths in a claim. A file's name is any bytes, so commands, pages and messages all use its *text*: `\xNN` stands for
 * a byte that is not UTF-8 or would not show, and `\\` for a backslash. A listed name can thus be typed back.
 */
import { concatenate } from "#lib/byte-arrays.ts";
import { UsageError } from "#lib/errors.ts";

const nameBytesMax = 255;
/** A path travels in a URL, where each byte may take nine characters. */
const pathBytesMax = 1_024;
const slash = 0x2f;

/** Control and formatting characters, apart from the joiners that scripts and emoji need, and spaces at either end. */
const unseen = /(?![\u200c\u200d])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|^ | $/gu;
const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export function nameText(bytes: Uint8Array): string {
  let text = "";
  for (let at = 0; at < bytes.length;) {
    const piece = bytes.subarray(at, at + sequenceLength(bytes[at] ?? 0));
    const character = decodeOrUndefined(piece);
    text += character === "\\" ? "\\\\" : (character ?? escapeBytes(piece.subarray(0, 1)));
    at += character === undefined ? 1 : piece.length;
  }
  return text.replace(unseen, (character) => escapeBytes(new TextEncoder().encode(character)));
}

/** The text of a name that a browser or this machine's file system has given. */
export function plainNameText(name: string): string {
  return nameText(new TextEncoder().encode(name));
}

/** Splits a path into its names; none for the claim's top, at which `/` begins too. Throws `UsageError`. */
export function parseFilePath(path: string): readonly Uint8Array[] {
  const names = path
    .split("/")
    .map(nameBytes)
    .filter((name) => name.length > 0 && nameText(name) !== ".");
  if (names.reduce((sum, name) => sum + name.length + 1, 0) > pathBytesMax)
    throw new UsageError(`the path is longer than ${pathBytesMax} bytes: use \`bramble volume save\` for this file`);
  for (const name of names) {
    if (nameText(name) === "..") throw new UsageError('a path cannot have "..": write it from the top of the claim');
    if (name.includes(0) || name.includes(slash)) throw new UsageError("a name cannot have the bytes \\x00 and \\x2f");
    if (name.length > nameBytesMax) throw new UsageError(`a name is longer than ${nameBytesMax} bytes: shorten it`);
  }
  return names;
}

/** The text of a path: `config/app.yaml`, or `/` for the claim's top. */
export function pathText(names: readonly Uint8Array[]): string {
  return names.map(nameText).join("/") || "/";
}

/** The inverse of `nameText`. A backslash that begins no escape stands for itself. */
export function nameBytes(text: string): Uint8Array {
  const pieces = text.split(/(\\\\|\\x[0-9a-fA-F]{2})/).map((piece, index) => {
    if (index % 2 === 0) return new TextEncoder().encode(piece);
    return Uint8Array.of(piece === "\\\\" ? 0x5c : Number.parseInt(piece.slice(2), 16));
  });
  return concatenate(pieces);
}

function sequenceLength(first: number): number {
  if (first < 0xc0) return 1;
  return first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
}

function decodeOrUndefined(bytes: Uint8Array): string | undefined {
  try {
    return utf8.decode(bytes);
  } catch {
    return undefined;
  }
}

function escapeBytes(bytes: Uint8Array): string {
  return bytes.toHex().replace(/../g, "\\x$&");
}
