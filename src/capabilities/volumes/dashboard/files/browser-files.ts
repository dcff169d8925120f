/** The browser's end of a claim's files: its WebSocket, its uploads and downloads, and the addresses of the pages. */
import type { Action } from "#dashboard/link/kube-api.ts";
import { saveFile } from "#dashboard/parts/save-file.ts";
import type { Route } from "#dashboard/routes.ts";
import { session } from "#dashboard/store.ts";
import { UsageError } from "#lib/errors.ts";
import type { ClaimName } from "../../contract/claim-groups.ts";
import { ClaimFiles, type OpenFilesSocket } from "../../contract/files/claim-files.ts";
import { type FileEntry, filesProtocol } from "../../contract/files/file-messages.ts";

const sliceBytes = 1024 * 1024;
const drainEveryMs = 20;

export function filesOf(claim: ClaimName): ClaimFiles {
  return new ClaimFiles(openSocket, claim);
}

export function execRight({ namespace }: ClaimName): Action {
  return { verb: "create", group: "", resource: "pods", subresource: "exec", namespace };
}

export function filesRoute({ namespace, name }: ClaimName, names: readonly string[]): Route {
  return { view: "added", name: "storage", path: [namespace, name, "files", ...names] };
}

const openSocket: OpenFilesSocket = (address, { onMessage, onEnd }) => {
  const bearer = session.value?.api.bearerProtocol ?? [];
  const socket = new WebSocket(location.origin.replace(/^http/, "ws") + address, [filesProtocol, bearer].flat());
  socket.binaryType = "arraybuffer";
  let handled = Promise.resolve();
  let failure: UsageError | undefined = new UsageError(
    "the voter is unreachable, or has refused the request: check your connection, and sign in again",
  );
  socket.onopen = () => {
    failure = undefined;
  };
  socket.onmessage = ({ data }: MessageEvent<string | ArrayBuffer>) => {
    handled = handled.then(() => onMessage(typeof data === "string" ? data : new Uint8Array(data)));
  };
  socket.onclose = () => void handled.then(() => onEnd(failure));
  return {
    async send(data) {
      // A browser has no event for space in its buffer.
      while (socket.readyState === WebSocket.OPEN && socket.bufferedAmount > sliceBytes)
        await new Promise((resolve) => window.setTimeout(resolve, drainEveryMs));
      if (socket.readyState !== WebSocket.OPEN) throw new Error("the connection is closed");
      socket.send(typeof data === "string" ? data : data.slice());
    },
    close: () => socket.close(),
  };
};

/** Reads a chosen file piece by piece. `onProgress` gets the share that has left, and may throw to end the upload. */
export async function* readSlices(file: File, onProgress: (share: number) => void): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < file.size; at += sliceBytes) {
    onProgress(at / file.size);
    const reading = file.slice(at, at + sliceBytes).arrayBuffer();
    const unreadable = () => Promise.reject(new UsageError("the browser cannot read the file: choose it again"));
    yield new Uint8Array(await reading.catch(unreadable));
  }
}

/** Saves the file with a type that no browser shows. Returns whether it has changed while it was read. */
export async function downloadFile(
  files: ClaimFiles,
  path: string,
  { name, bytes }: FileEntry,
  onProgress: (share: number) => void,
): Promise<boolean> {
  // A browser may keep blobs on its disk, unlike arrays.
  const parts: Blob[] = [];
  let received = 0;
  const { hasChanged } = await files.get(path, (chunk) => {
    parts.push(new Blob([chunk.slice()]));
    received += chunk.length;
    onProgress(Math.min(1, received / bytes));
  });
  saveFile(name, new Blob(parts, { type: "application/octet-stream" }));
  return hasChanged;
}
