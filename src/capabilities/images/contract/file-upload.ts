/** Types for uploading any file as an image, which boards store and share but never run. */

interface Content {
  readonly digest: string;
  readonly size: number;
}

export interface FileUpload {
  readonly file: Content & { readonly path: string };
  readonly board: string;
  /** Boards of this architecture compare a compressed file with their running program. */
  readonly architecture: string | undefined;
  /** Path for a compressed version of the file, which is sent instead of the original. */
  readonly packedPath: string | undefined;
  readonly onProgress: (doing: "compressing" | "sending", bytes: number, totalBytes: number) => void;
}

/** The image's manifest, and its only layer. */
export interface SentFile extends Content {
  readonly layer: Content & { readonly diffID: string };
  readonly sentBytes: number;
}
