/** Transfers of volumes as archives, which commands and the leader make. */
import type { RequestSession } from "#api/typed-requests.ts";
import { messageOf } from "#lib/errors.ts";
import { retryUntilReady } from "./claim-operations.ts";

/** A transfer of a PersistentVolume's archive between two boards, or between a board and a file of this machine. */
export interface ArchiveRequest {
  readonly volume: string;
  readonly from?: string;
  readonly to?: string;
  /** Only for the leader: another volume, on the board `from`, whose content is sent. */
  readonly source?: string;
  /** Only with `file`: runs after the last byte. If it rejects, neither the file nor the volume is changed. */
  readonly confirm?: () => Promise<void>;
  /** The local archive file. It is the source or the target if only one board is given. */
  readonly file?: string;
  /** Sends the request with the rights of this namespace, which only allow saving one of its own claims. */
  readonly namespace?: string;
  /** Skips unreadable files. */
  readonly partial?: boolean;
  /** Reads while pods use the volume. */
  readonly live?: boolean;
  /** A board that must move its old directory of the volume to the trash. If set, nothing is transferred. */
  readonly remove?: string;
}

/** Transfers an archive, and shows the progress. Resolves with the files that could not be read. */
export type TransferArchive = (request: ArchiveRequest, signal: AbortSignal) => Promise<readonly string[]>;

/** `io.signal` outlasts an interruption, so that the cleanup can use it. */
export type TransferSession = RequestSession & { readonly io: { readonly signal: AbortSignal } };

/** Moves the old directory to the trash. The move is complete without this, so a failure is only a warning. */
export async function removeOldDirectory(
  session: TransferSession,
  volume: string,
  board: string,
  transfer: TransferArchive,
): Promise<void> {
  const { signal } = session.io;
  await retryUntilReady(session, signal, () => transfer({ volume, remove: board }, signal)).catch((thrown: unknown) => {
    session.io.err(
      `Warning: ${board} still has its directory of ${volume} (${messageOf(thrown)}): see \`bramble volume strays\`\n`,
    );
  });
}
