/** Asks a voter to transfer a PersistentVolume, and sends or receives its archive. */
import { UsageError } from "#lib/errors.ts";
import type { KubeconfigUser } from "#platform/host/clients/read-kubeconfig.ts";
import { openVoterSocket } from "#platform/host/clients/voter-socket.ts";
import { type NoteOf, type VolumeNote, volumeNoteSchema, volumesPath } from "../contract/volume-copy.ts";

/** The client's end of a transfer. */
export interface ClientEnds {
  /** Receives the archive, one chunk at a time. */
  readonly write?: (bytes: Buffer) => Promise<void>;
  /** The archive to send, and its sum, which is read after its last byte. */
  readonly read?: { readonly archive: AsyncIterable<Uint8Array>; readonly whole: () => NoteOf<"whole"> };
}

/** Asks a voter for a transfer (see `contract/volume-copy.ts`), and waits. Throws `ApiError` and `UsageError`. */
export function requestArchiveTransfer(
  user: KubeconfigUser,
  volume: string,
  query: Readonly<Record<string, string>>,
  { write, read }: ClientEnds,
  onNote: (note: VolumeNote) => void,
  signal: AbortSignal,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const path = `${volumesPath}${encodeURIComponent(volume)}?${new URLSearchParams(query)}`;
    const socket = openVoterSocket(user, path, [], reject);
    const fail = (error: unknown) => {
      reject(error);
      socket.terminate();
    };
    signal.addEventListener("abort", () => fail(signal.reason), { once: true });
    if (signal.aborted) return fail(signal.reason);
    // Handles messages in order, so that the final status is not processed before the archive's data.
    let handled: Promise<void> = Promise.resolve();
    const handle = async (data: Buffer, isBinary: boolean): Promise<void> => {
      if (isBinary) {
        await write?.(data);
        return;
      }
      const note = volumeNoteSchema.parse(JSON.parse(data.toString()));
      if (note.type === "failed") throw new UsageError(note.message);
      onNote(note);
      if (note.type === "done") resolve();
    };
    socket.on("message", (data: Buffer, isBinary: boolean) => {
      socket.pause();
      handled = handled.then(() => handle(data, isBinary)).then(() => socket.resume());
      handled.catch(fail);
    });
    socket.on("open", () => {
      if (read !== undefined) sendArchive(read).catch(fail);
    });
    socket.on("close", () => {
      const lost = () => reject(new UsageError("the connection was lost during the transfer: run the command again"));
      handled.then(lost, lost);
    });

    async function sendArchive({ archive, whole }: NonNullable<ClientEnds["read"]>): Promise<void> {
      for await (const chunk of archive) {
        await new Promise<void>((sent, failed) => socket.send(chunk, (error) => (error ? failed(error) : sent())));
      }
      socket.send(JSON.stringify(whole()));
    }
  });
}
