/** The requests of `bramble image load` to the board that receives an image. */
import type { z } from "zod";
import { messageOf, UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type UploadRequest, uploadFailureSchema, uploadLineBytesMax } from "../../contract/image-upload.ts";
import { ByteReader } from "../bytes.ts";
import { encodeJsonLine, type UploadLink } from "./upload-link.ts";

export type ConnectUpload = () => Promise<UploadLink & Disposable>;

/** Sends upload requests to a board. Connects for the first request, and reconnects after a failed one. */
export class UploadClient implements Disposable {
  /** Bytes sent and received. */
  bytes = 0;
  readonly #board: string;
  readonly #connect: ConnectUpload;
  #session: { readonly link: UploadLink & Disposable; readonly reader: ByteReader } | undefined;

  constructor(board: string, connect: ConnectUpload) {
    this.#board = board;
    this.#connect = connect;
  }

  /** Sends a request with an optional body, and parses the answer. Throws `UsageError`, or `ApiError` if refused. */
  async request<T>(
    request: UploadRequest,
    schema: z.ZodType<T>,
    body?: { readonly chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>; onSent(bytes: number): void },
  ): Promise<T> {
    if (this.#session === undefined) {
      const link = await this.#connect();
      this.#session = { link, reader: new ByteReader(link.input) };
    }
    const { link, reader } = this.#session;
    const send = async () => {
      await this.#write(link, encodeJsonLine(request));
      let sent = 0;
      for await (const chunk of body?.chunks ?? []) {
        await this.#write(link, chunk);
        sent += chunk.length;
        body?.onSent(sent);
      }
    };
    // The board may refuse before it has read everything. Its reason is more useful than the write error.
    send().catch(() => link[Symbol.dispose]());
    try {
      const line = await reader.readLine(uploadLineBytesMax).catch(() => {
        throw new Error("the connection was lost: run the command again, which continues where it stopped");
      });
      this.bytes += line.length;
      const answer: unknown = JSON.parse(line);
      const failure = uploadFailureSchema.safeParse(answer).data?.failure;
      if (failure !== undefined) throw new Error(failure);
      return schema.parse(answer);
    } catch (cause) {
      this[Symbol.dispose]();
      throw new UsageError(`${this.#board} has not received the image: ${toOneLine(messageOf(cause))}`, { cause });
    }
  }

  [Symbol.dispose](): void {
    this.#session?.link[Symbol.dispose]();
    this.#session = undefined;
  }

  #write(link: UploadLink, bytes: Uint8Array): Promise<void> {
    this.bytes += bytes.length;
    return link.write(bytes);
  }
}
