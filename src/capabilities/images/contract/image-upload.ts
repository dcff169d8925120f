/**
 * Gives an image to one board, for `bramble image load`.
 *
 * A client opens a WebSocket at `uploadsPath` and the board's name; the voter passes the bytes on in both directions. The
 * client sends requests one after another, each a line of JSON, followed by `bytes` bytes if it has that field. The board
 * answers each with one line. A failure ends the session.
 */
import { z } from "zod";
import { digestSchema } from "#api/rules/images/image-build.ts";

export const uploadsPath = "/bramble/v1/images/";

/** Size limit for an unpacked archive, and for each of its layers. */
export const imageBytesMax = 32 * 2 ** 30;
export const uploadLineBytesMax = 16 * 2 ** 20;

const byteCount = z.int().min(0).max(imageBytesMax);
export const blobSchema = z.object({ digest: digestSchema, size: byteCount });

export const uploadRequestSchema = z.discriminatedUnion("type", [
  /** Asks how many bytes of a blob the board has. Answer: `storedBytesAnswerSchema`. */
  z.object({ type: z.literal("held"), blob: blobSchema }),
  /** Sends the last `bytes` bytes of the blob. */
  z.object({ type: z.literal("blob"), blob: blobSchema, bytes: byteCount }),
  /** Unpacks a stored layer as the base for a delta. The answer (`hashesAnswerSchema`) has the hashes of its files. */
  z.object({ type: z.literal("base"), blob: blobSchema }),
  /** Asks for the piece hashes of the named files in the base layer. Answer: `hashesAnswerSchema`. */
  z.object({ type: z.literal("pieces"), names: z.array(z.uint32()) }),
  /** Sends a layer as its difference from the base. Answer: the `blobSchema` of the board's compressed result. */
  z.object({ type: z.literal("difference"), diffID: digestSchema, size: byteCount, bytes: byteCount }),
  /** Completes the build from the boards in `holders`, which have the layers that were not sent. */
  z.object({ type: z.literal("complete"), blob: blobSchema, holders: z.array(z.string()) }),
]);
export type UploadRequest = z.infer<typeof uploadRequestSchema>;

/** How many of the blob's first bytes the board has. */
export const storedBytesAnswerSchema = z.object({ bytes: byteCount });
/** A list of hashes, concatenated and encoded in base64; see `board/delta`. */
export const hashesAnswerSchema = z.object({ hashes: z.string() });
export const uploadFailureSchema = z.object({ failure: z.string() });
