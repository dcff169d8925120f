/** Sends single blobs to a board, skipping the bytes that it already has. */
import { z } from "zod";
import { storedBytesAnswerSchema } from "../../contract/image-upload.ts";
import { describeBlob, type FileRange, readRange } from "../bytes.ts";
import { serializeManifest } from "../manifests.ts";
import type { Blob } from "../ports.ts";
import type { UploadClient } from "./upload-client.ts";

const anything = z.unknown();

export async function sendDocument(client: UploadClient, content: string | Buffer): Promise<Blob> {
  const bytes = Buffer.from(content);
  const blob = describeBlob(bytes);
  if ((await client.request({ type: "held", blob }, storedBytesAnswerSchema)).bytes < blob.size)
    await client.request({ type: "blob", blob, bytes: blob.size }, anything, { chunks: [bytes], onSent: () => {} });
  return blob;
}

/** Sends the part of a blob that the board lacks. `onStored` receives the number of bytes that the board has. */
export async function sendBlob(
  client: UploadClient,
  range: FileRange,
  digest: string,
  onStored: (bytes: number) => void,
): Promise<Blob> {
  const blob = { digest, size: range.size };
  const { bytes: from } = await client.request({ type: "held", blob }, storedBytesAnswerSchema);
  if (from >= blob.size) return blob;
  const chunks = readRange({ path: range.path, start: range.start + from, size: range.size - from });
  await client.request({ type: "blob", blob, bytes: blob.size - from }, anything, {
    chunks,
    onSent: (bytes) => onStored(from + bytes),
  });
  return blob;
}

/**
 * Sends a file as the only layer of an image that boards store and share but never run. Returns its manifest. With
 * `contents`, boards can get the file as a difference.
 */
export async function sendFile(
  client: UploadClient,
  file: Blob & { readonly path: string },
  onStored: (bytes: number) => void,
  contents?: { readonly architecture: string | undefined; readonly diffID: string },
): Promise<Blob> {
  const config = contents && { architecture: contents.architecture, rootfs: { diff_ids: [contents.diffID] } };
  const layer = await sendBlob(client, { ...file, start: 0 }, file.digest, onStored);
  return sendDocument(client, serializeManifest(await sendDocument(client, JSON.stringify(config ?? {})), [layer]));
}
