/** The client for a claim's files, which the command and the dashboard share. */
import { UsageError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { ClaimName } from "../claim-groups.ts";
import {
  type FileNote,
  type FileNoteOf,
  type FileRequest,
  type FileRequestOf,
  fileNoteSchema,
  filesPath,
  type TrashedFile,
  uploadEndText,
} from "./file-messages.ts";
import { parseFilePath } from "./file-path.ts";

/** Somebody else has changed the file since it was read. */
export class FileConflictError extends UsageError {}

export interface FilesSocket {
  /** Resolves when there is space for more. */
  send(data: string | Uint8Array): Promise<void>;
  close(): void;
}

export interface FilesSocketEvents {
  /** The socket passes on nothing else, also not its end, until this has resolved. Never rejects. */
  onMessage(data: string | Uint8Array): Promise<void>;
  /** Called when the socket has closed, or with the reason if it did not open. */
  onEnd(error?: unknown): void;
}

/** Opens a WebSocket with `filesProtocol` to a voter. */
export type OpenFilesSocket = (pathAndQuery: string, events: FilesSocketEvents) => FilesSocket;

type Content = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
type WriteContent = (bytes: Uint8Array) => Promise<void> | void;

interface Transfer {
  readonly content?: Content;
  readonly write?: WriteContent;
}

const messageBytesMax = 64 * 1024;

/** Paths are texts of `file-path.ts`. Each method throws `UsageError` with the cause and the remedy of a refusal. */
export class ClaimFiles {
  readonly claim: ClaimName;
  readonly #open: OpenFilesSocket;

  constructor(open: OpenFilesSocket, claim: ClaimName) {
    this.claim = claim;
    this.#open = open;
  }

  /** Describes what is at the path, and lists a folder's entries that come after the name `after`. */
  list(path: string, after?: string): Promise<FileNoteOf<"listed">> {
    return this.#ask({ action: "list", path, after }, "listed");
  }

  get(path: string, write: WriteContent): Promise<FileNoteOf<"sent">> {
    return this.#ask({ action: "get", path }, "sent", { write });
  }

  /** Creates or replaces a file, with its missing folders. Throws `FileConflictError` if another write came first. */
  put(file: Omit<FileRequestOf<"put">, "action">, content: Content): Promise<FileNoteOf<"changed">> {
    return this.#ask({ action: "put", ...file }, "changed", { content });
  }

  remove(path: string, isRecursive: boolean): Promise<FileNoteOf<"changed">> {
    return this.#ask({ action: "remove", path, isRecursive }, "changed");
  }

  async listTrash(): Promise<readonly TrashedFile[]> {
    return (await this.#ask({ action: "listTrash" }, "trash")).entries;
  }

  /** Puts an entry of the trash back at its path. Whatever is there now goes to the trash. */
  restore(id: string): Promise<FileNoteOf<"changed">> {
    return this.#ask({ action: "restore", id }, "changed");
  }

  /** Removes the claim's files from the trash for good, and returns them. */
  async emptyTrash(): Promise<readonly TrashedFile[]> {
    return (await this.#ask({ action: "emptyTrash" }, "trash")).entries;
  }

  async #ask<Type extends FileNote["type"]>(
    request: FileRequest,
    expected: Type,
    { content = [], write }: Transfer = {},
  ): Promise<FileNoteOf<Type>> {
    if ("path" in request) parseFilePath(request.path);
    const answer = Promise.withResolvers<FileNoteOf<Type>>();
    const isExpected = (note: FileNote): note is FileNoteOf<Type> => note.type === expected;
    let isOver = false;

    const upload = async () => {
      for await (const chunk of content) {
        for (let at = 0; at < chunk.length; at += messageBytesMax) {
          if (isOver || !(await trySend(chunk.subarray(at, at + messageBytesMax)))) return;
        }
      }
      await trySend(uploadEndText);
    };
    // A socket that takes no more has a refusal on its way, or ends. Either tells more than the failed send.
    const trySend = (data: string | Uint8Array) =>
      socket.send(data).then(
        () => true,
        () => false,
      );
    const receive = async (data: string | Uint8Array) => {
      if (isOver) return;
      if (typeof data !== "string") return write?.(data);
      const note = jsonAs(fileNoteSchema, data);
      if (note === undefined) throw new UsageError("the voter's answer is of a later release: upgrade this client");
      if (note.type === "failed") throw new (note.isConflict ? FileConflictError : UsageError)(note.message);
      if (note.type === "ready") upload().catch(answer.reject);
      if (isExpected(note)) answer.resolve(note);
    };

    const socket = this.#open(this.#addressOf(request), {
      onMessage: (data) => receive(data).catch(answer.reject),
      onEnd: (error) => answer.reject(error ?? new UsageError(describeLostConnection(request))),
    });
    try {
      return await answer.promise;
    } finally {
      isOver = true;
      socket.close();
    }
  }

  /** The request is part of the address, so that the audit log has it. */
  #addressOf(request: FileRequest): string {
    const { namespace, name } = this.claim;
    const query = `namespace=${encodeURIComponent(namespace)}&request=${encodeURIComponent(JSON.stringify(request))}`;
    return `${filesPath}${encodeURIComponent(name)}?${query}`;
  }
}

function describeLostConnection({ action }: FileRequest): string {
  const outcome = action === "put" ? ", so the file is either as it was or replaced as a whole" : "";
  return `the connection to the voter was lost${outcome}: try again`;
}
