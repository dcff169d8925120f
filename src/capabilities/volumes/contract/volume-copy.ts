/**
 * Transfers of PersistentVolumes as tar archives between a board and a client.
 *
 * A client opens a WebSocket at `volumesPath` and the volume's name. `from` or `to` in the query names the board; the
 * client is the other end. Binary messages carry the archive, and text messages are notes.
 * With `namespace` in the query, the rights of that namespace's users are enough to read the volume of one of its claims.
 */
import { z } from "zod";
import { encodeJsonLine, readJsonLines } from "#protocol/json-lines.ts";

export const volumesPath = "/bramble/v1/volumes/";

const byteCount = z.number().nonnegative();

export const volumeNoteSchema = z.discriminatedUnion("type", [
  /** The estimated size of the archive, sent before its first bytes. */
  z.object({ type: z.literal("size"), bytes: byteCount }),
  /** Sent to a client while its archive passes to the board. */
  z.object({ type: z.literal("progress"), bytes: byteCount }),
  /** From the sender of an archive, after its last byte. `problems` names files that could not be read. */
  z.object({
    type: z.literal("whole"),
    bytes: byteCount,
    sha256: z.string(),
    problems: z.array(z.string()).optional(),
  }),
  /** Sent by the receiver when the whole archive is on its disk, but not in use yet. */
  z.object({ type: z.literal("received"), bytes: byteCount, sha256: z.string() }),
  /** Sent to the receiver: the checksum matches, so the archive must replace the volume's content. */
  z.object({ type: z.literal("keep") }),
  /** Sent to the client when its request is complete. */
  z.object({ type: z.literal("done") }),
  z.object({ type: z.literal("failed"), message: z.string() }),
]);
export type VolumeNote = Readonly<z.infer<typeof volumeNoteSchema>>;
export type NoteOf<Type extends VolumeNote["type"]> = Extract<VolumeNote, { readonly type: Type }>;

/** Encodes a note as one JSON line for a board's stream. */
export const encodeNote: (note: VolumeNote) => Uint8Array = encodeJsonLine;

/** Parses the JSON lines of a board's stream as notes. Throws on an invalid line. */
export async function* readNotes(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<VolumeNote, void, undefined> {
  for await (const line of readJsonLines(chunks, Number.POSITIVE_INFINITY)) yield volumeNoteSchema.parse(line);
}
