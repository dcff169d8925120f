/**
 * Sends a slice message that is too large for common brokers in parts (`down/part`). The board asks for each part
 * (`up/part`) when it has the one before, so that a slow link never carries more than one.
 *
 * A part is a header line of JSON, followed by bytes of the message as it would be in `down/slice`.
 */
import { z } from "zod";
import { encodeJsonLine } from "./json-lines.ts";

/** The size of one part of a slice message, far below the message size limit of any broker. */
export const partBytesMax = 64 << 10;

/** Identifies one part of one message of the session. */
const place = { session: z.string().max(64), sequence: z.int().nonnegative(), index: z.int().nonnegative() };

/** The message `up/part`, with which a board requests the next part. */
export const partQuestionSchema = z.object(place);
export type PartQuestion = z.infer<typeof partQuestionSchema>;

const partHeadSchema = z.object({ ...place, count: z.int().positive() });
export type PartHead = z.infer<typeof partHeadSchema>;

const lineFeed = 10;

/** The bytes of a message, in pieces that messages to other boards may share. */
export type Pieces = readonly Uint8Array[];

export function partCount(message: Pieces): number {
  return Math.ceil(byteLengthOf(message) / partBytesMax);
}

/** Encodes the requested part of `message`, with its header line. */
export function encodePart(message: Pieces, question: PartQuestion): Uint8Array {
  const { session, sequence, index } = question;
  const head: PartHead = { session, sequence, index, count: partCount(message) };
  const line = encodeJsonLine(head);
  let start = index * partBytesMax;
  const part = new Uint8Array(line.byteLength + Math.min(partBytesMax, byteLengthOf(message) - start));
  part.set(line);
  for (const piece of message) {
    const inside = piece.subarray(Math.max(0, start), Math.max(0, start + partBytesMax));
    if (inside.byteLength > 0) part.set(inside, line.byteLength + Math.max(0, -start));
    start -= piece.byteLength;
  }
  return part;
}

function byteLengthOf(message: Pieces): number {
  return message.reduce((sum, piece) => sum + piece.byteLength, 0);
}

/** Splits a part into header and bytes. Throws if the header is invalid. */
export function decodePart(part: Uint8Array): { readonly head: PartHead; readonly bytes: Uint8Array } {
  const end = part.indexOf(lineFeed);
  const head = partHeadSchema.parse(JSON.parse(new TextDecoder().decode(part.subarray(0, Math.max(0, end)))));
  return { head, bytes: part.subarray(end + 1) };
}
