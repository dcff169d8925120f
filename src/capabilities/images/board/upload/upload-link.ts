/** The connection between `bramble image load` and a board (`contract/image-upload.ts`). */

export interface UploadLink {
  readonly input: AsyncIterable<Uint8Array>;
  /** Resolves when more can be written. */
  write(bytes: Uint8Array): Promise<void>;
}

export function encodeJsonLine(message: object): Uint8Array {
  return Buffer.from(`${JSON.stringify(message)}\n`);
}
