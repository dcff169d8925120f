/** The source and the sink of an archive transfer. */
import { type BoardStream, BoardStreamError, type BoardStreams } from "#protocol/board-stream.ts";
import { encodeNote, type NoteOf, readNotes } from "../../contract/volume-copy.ts";

export interface ArchiveSource {
  /** The estimated size of the archive. */
  readonly sizeBytes: number;
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Returns the archive's size and checksum, after the last chunk. Throws if the archive is incomplete. */
  whole(): Promise<NoteOf<"whole">>;
  close(): void;
}

export interface ArchiveSink {
  write(bytes: Uint8Array): Promise<void>;
  /** Resolves when the archive is verified and in place. Throws if it differs from the source. */
  finish(whole: NoteOf<"whole">): Promise<void>;
  close(): void;
}

/** A PersistentVolume, and its `spec.local.path`. */
export interface NamedVolume {
  readonly volume: string;
  readonly path: string;
}

/** Reads a volume of a board. Throws `BoardStreamError`. */
export async function openBoardSource(
  boards: BoardStreams,
  node: string,
  volume: NamedVolume & { readonly partial: boolean; readonly live: boolean },
  signal: AbortSignal,
): Promise<ArchiveSource> {
  const stream = await boards.open(node, { type: "volumeRead", ...volume }, signal);
  const notes = readNotes(stream.read(2));
  const { value: first } = await notes.next();
  return {
    sizeBytes: first?.type === "size" ? first.bytes : 0,
    chunks: stream.read(1),
    async whole() {
      const { value: note } = await notes.next();
      if (note?.type === "whole") return note;
      throw await streamEndError(stream, node);
    },
    close: () => stream.close(),
  };
}

/** Writes to a volume of a board. Throws `BoardStreamError`. */
export async function openBoardSink(
  boards: BoardStreams,
  node: string,
  volume: NamedVolume & { readonly sizeBytes: number },
  signal: AbortSignal,
): Promise<ArchiveSink> {
  const stream = await boards.open(node, { type: "volumeWrite", ...volume }, signal);
  return {
    write: (bytes) => stream.write(0, bytes),
    async finish(whole) {
      stream.finish(0);
      const notes = readNotes(stream.read(1));
      const { value: note } = await notes.next();
      if (note?.type !== "received") throw await streamEndError(stream, node);
      if (note.sha256 !== whole.sha256 || note.bytes !== whole.bytes) {
        throw new BoardStreamError(
          "Internal",
          `the data that board ${node} received differs from its source: try again`,
        );
      }
      await stream.write(2, encodeNote({ type: "keep" }));
      stream.finish(2);
      // Reads the channel to its end, because `ended` resolves only after that.
      await notes.next();
      const end = await stream.ended;
      if (end.type === "failed") throw new BoardStreamError(end.reason, end.message);
    },
    close: () => stream.close(),
  };
}

async function streamEndError(stream: BoardStream, node: string): Promise<BoardStreamError> {
  const end = await stream.ended;
  if (end.type === "failed") return new BoardStreamError(end.reason, end.message);
  return new BoardStreamError("Unavailable", `board ${node} ended the transfer early: try again`);
}

export async function pipeArchive(
  source: ArchiveSource,
  sink: ArchiveSink,
  onProgress: (bytes: number) => Promise<void>,
): Promise<void> {
  let bytes = 0;
  for await (const chunk of source.chunks) {
    await sink.write(chunk);
    bytes += chunk.byteLength;
    await onProgress(bytes);
  }
  await sink.finish(await source.whole());
}
