/** Sends a request to a board and reads its single text response. */
import type { BoardStreams, StreamRequest } from "#protocol/board-stream.ts";
import { boardErrorToApi, statusError, toApiError } from "./board-refusal.ts";

const answerBytesMax = 1024 * 1024;

/** Sends a request to a board and reads its response. Throws `ApiError`: 503 if it is offline, 504 on timeout. */
export async function queryBoard(
  boards: BoardStreams,
  node: string,
  request: StreamRequest,
  { signal, answerMsMax = 5_000 }: { readonly signal: AbortSignal | undefined; readonly answerMsMax?: number },
): Promise<Buffer> {
  const deadline = AbortSignal.timeout(answerMsMax);
  try {
    const stream = await boards.open(
      node,
      request,
      signal === undefined ? deadline : AbortSignal.any([signal, deadline]),
    );
    try {
      const parts: Uint8Array[] = [];
      let bytes = 0;
      for await (const part of stream.read(1)) {
        bytes += part.byteLength;
        if (bytes > answerBytesMax) throw statusError(502, "BadGateway", `the answer of ${node} is too large`);
        parts.push(part);
      }
      const end = await stream.ended;
      if (end.type === "failed") throw boardErrorToApi(end);
      return Buffer.concat(parts);
    } finally {
      stream.close();
    }
  } catch (thrown) {
    if (deadline.aborted) throw statusError(504, "Timeout", `${node} did not answer within ${answerMsMax / 1000} s`);
    throw toApiError(thrown);
  }
}
