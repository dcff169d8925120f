/** Serves the stream for a claim's files on its board: content on channels 0 and 1, and notes on channel 2. */
import { getSystemErrorMessage } from "node:util";
import { StreamRefusal } from "#agent/streams/stream-refusal.ts";
import type { RequestOf } from "#agent/streams/stream-servers.ts";
import { diskRemedy } from "#lib/disk-faults.ts";
import { UsageError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import { encodeJsonLine, readJsonLines } from "#protocol/json-lines.ts";
import { FileConflictError } from "../../contract/files/claim-files.ts";
import {
  type FileNote,
  type FileRequest,
  fileNoteSchema,
  fileRequestSchema,
  isChange,
} from "../../contract/files/file-messages.ts";
import { trashRetentionMs } from "../../contract/trash-time.ts";
import { type ChangeContext, putFile, removeFile, restoreFile } from "./change-files.ts";
import { ClaimTrash } from "./claim-trash.ts";
import { listFiles, readClaimFile } from "./read-files.ts";
import { type FilesBoard, findServedVolume, requireChangeable } from "./served-volume.ts";

type Target = RequestOf<"volumeFiles">;

export async function serveFiles(
  board: FilesBoard,
  stream: StreamEndpoint,
  target: Target,
  signal: AbortSignal,
): Promise<void> {
  const request = jsonAs(fileRequestSchema, target.request);
  if (request === undefined) throw new StreamRefusal("BadRequest", `${board.node} is too old for this: upgrade it`);
  stream.accept();
  try {
    await sendNote(stream, await answer(board, stream, target, request, signal));
  } catch (thrown) {
    // Any other failure ends the stream, which also stops an upload that is under way.
    if (!(thrown instanceof FileConflictError)) throw explainSystemError(thrown, board.node);
    await sendNote(stream, { type: "failed", message: thrown.message, isConflict: true });
  }
}

async function answer(
  board: FilesBoard,
  stream: StreamEndpoint,
  target: Target,
  request: FileRequest,
  signal: AbortSignal,
): Promise<FileNote> {
  const { directories } = board;
  const served = await findServedVolume(board, target);
  const { directory } = served;
  if (isChange(request)) await requireChangeable(board, served);
  const keepMs = trashRetentionMs(served.volume);
  const { namespace, name: claim } = served.volume.spec.claimRef ?? {};
  const origin = namespace === undefined || claim === undefined ? undefined : { namespace, claim };
  const trash = new ClaimTrash(directories.trash, { directory, claimUid: target.claimUid, origin, keepMs });
  const context: ChangeContext = {
    directory,
    directories,
    trash,
    async *receive() {
      await sendNote(stream, { type: "ready" });
      yield* stream.read(0);
      signal.throwIfAborted();
    },
    async commit(change) {
      await requireChangeable(board, await findServedVolume(board, target));
      await awaitConsent(stream);
      const changed = await directories.changeFiles(directory, change);
      await trash.trim().catch(board.onError);
      return changed;
    },
  };
  switch (request.action) {
    case "list":
      return listFiles(directory, request, signal);
    case "get":
      return readClaimFile(directory, request, (content) => sendContent(stream, content));
    case "put":
      return putFile(context, request);
    case "remove":
      return removeFile(context, request);
    case "restore":
      return restoreFile(context, request);
    case "listTrash":
      return { type: "trash", entries: [...(await trash.list())] };
    case "emptyTrash":
      return { type: "trash", entries: [...(await trash.empty())] };
  }
}

function sendNote(stream: StreamEndpoint, note: FileNote): Promise<void> {
  return stream.write(2, encodeJsonLine(note));
}

async function sendContent(stream: StreamEndpoint, content: AsyncIterable<Uint8Array>): Promise<void> {
  await sendNote(stream, { type: "sending" });
  for await (const chunk of content) await stream.write(1, chunk);
  stream.finish(1);
}

/** Lets the voter look at the claim once more. The slice lacks a claim that no pod of the board uses. */
async function awaitConsent(stream: StreamEndpoint): Promise<void> {
  await sendNote(stream, { type: "prepared" });
  for await (const line of readJsonLines(stream.read(2), 1_024))
    if (fileNoteSchema.parse(line).type === "proceed") return;
  throw new UsageError("the voter has called the change off");
}

/** Node's messages name paths of the board, which mean nothing to the user. */
function explainSystemError(thrown: unknown, board: string): unknown {
  if (!(thrown instanceof Error && "errno" in thrown && typeof thrown.errno === "number")) return thrown;
  const remedy = diskRemedy(thrown) ?? "Try again, or run `bramble doctor` on the board";
  return new UsageError(`the disk of ${board} reports: ${getSystemErrorMessage(thrown.errno)}. ${remedy}`);
}
