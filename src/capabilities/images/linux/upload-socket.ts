/** The client's WebSocket for uploading an image to a board (`contract/image-upload.ts`). */
import { on } from "node:events";
import type { KubeconfigUser } from "#platform/host/clients/read-kubeconfig.ts";
import { openVoterSocket } from "#platform/host/clients/voter-socket.ts";
import { bufferCollector } from "#platform/host/heap-tuning.ts";
import type { UploadLink } from "../board/upload/upload-link.ts";
import { uploadsPath } from "../contract/image-upload.ts";

/** Pings let the kernel detect a voter that has lost power, even while the client is idle. */
const pingEveryMs = 10_000;

/** Opens a WebSocket through a voter to the receiving board. Throws `ApiError` and `UsageError`. */
export async function openUploadLink(
  user: KubeconfigUser,
  board: string,
  purpose?: "upgrade",
): Promise<UploadLink & Disposable> {
  const opened = Promise.withResolvers<void>();
  const socket = openVoterSocket(
    user,
    `${uploadsPath}${encodeURIComponent(board)}${purpose ? `?for=${purpose}` : ""}`,
    [],
    opened.reject,
  );
  const messages = on(socket, "message", { close: ["close"] });
  socket.once("open", opened.resolve);
  await opened.promise;
  const freeBuffers = bufferCollector();
  const pings = setInterval(() => socket.ping(), pingEveryMs);
  return {
    input: (async function* () {
      for await (const [bytes] of messages) yield bytes as Buffer;
    })(),
    write(bytes) {
      freeBuffers(bytes.length);
      return new Promise((resolve, reject) => socket.send(bytes, (error) => (error ? reject(error) : resolve())));
    },
    [Symbol.dispose]() {
      clearInterval(pings);
      socket.terminate();
    },
  };
}
