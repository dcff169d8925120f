/**
 * Serves a repository on this board's disk to the restic of other boards, by version 2 of restic's REST protocol. Clients
 * can read and add files, and remove none but locks.
 */

import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { mkdir, open, readdir, rename, rm, stat, statfs } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { base64OfText } from "#api/meta/base64.ts";
import { hasErrorCode, ignoreCodes } from "#lib/errors.ts";
import { syncDirectory } from "#platform/host/write-durably.ts";

/** This much space stays free, because removing old backups has to write, too. */
const reservedBytes = 32 * 1024 * 1024;
const connectionsMax = 32;
const namePattern = /^[0-9a-f]{64}$/;
const pathPattern = /^\/(?:config|(data|index|keys|locks|snapshots)\/([0-9a-f]{64})?)$/;

export interface ServedRepository extends Disposable {
  /** The server's address in restic's notation, with a password that is valid for this server only. */
  readonly address: string;
}

/** Serves the repository in `directory` over HTTP, on a free port of `host`. */
export async function serveRepository(directory: string, host: string): Promise<ServedRepository> {
  const login = `bramble:${randomBytes(24).toString("hex")}`;
  const expected = sha256(`Basic ${base64OfText(login)}`);
  // No timeout, because uploading a pack file may take long on a slow link.
  const server = createServer({ requestTimeout: 0 }, (request, response) => {
    const end = (status: number) => response.writeHead(status, { "content-length": 0 }).end();
    if (!timingSafeEqual(sha256(request.headers.authorization ?? ""), expected)) return void end(401);
    handleRequest(directory, request, response).then(
      (status) => status !== undefined && end(status),
      (thrown: unknown) => (response.headersSent ? response.destroy() : end(httpStatusForError(thrown))),
    );
  });
  server.maxConnections = connectionsMax;
  await once(server.listen(0, host), "listening");
  const bound = server.address();
  return {
    address: `rest:http://${login}@${host}:${typeof bound === "object" ? bound?.port : ""}/`,
    [Symbol.dispose]() {
      server.close();
      server.closeAllConnections();
    },
  };
}

/** Handles a REST request. Returns the HTTP status to send, or undefined if the response is already sent. */
async function handleRequest(
  root: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<number | undefined> {
  const [isKnown, type, name] = pathPattern.exec(request.url ?? "") ?? [];
  if (isKnown === undefined) return 404;
  const { method } = request;
  if (type !== undefined && name === undefined)
    return method === "GET" ? sendFileList(join(root, type), response) : 405;
  const path = join(root, type ?? "config", type === "data" ? (name?.slice(0, 2) ?? "") : "", name ?? "");
  if (method === "GET" || method === "HEAD") return sendFile(path, request, response);
  if (method === "POST" && name !== undefined && type !== "keys") {
    const { bavail, bsize } = await statfs(root);
    const isFull = bavail * bsize < reservedBytes + Number(request.headers["content-length"] ?? 0);
    if (!isFull || type === "locks") return saveUpload(path, name, request);
    // Read the whole body first, or a client that is still sending would see a broken connection, not the status.
    await once(request.resume(), "end");
    return 507;
  }
  if (method !== "DELETE" || type !== "locks") return 403;
  await rm(path);
  return 200;
}

async function sendFileList(directory: string, response: ServerResponse): Promise<undefined> {
  const files: { name: string; size: number }[] = [];
  for (const { name, parentPath } of await readdir(directory, { recursive: true, withFileTypes: true })) {
    // Ignore errors, because a lock file may have been removed since the listing.
    const found = namePattern.test(name) ? await stat(join(parentPath, name)).catch(() => undefined) : undefined;
    if (found !== undefined) files.push({ name, size: found.size });
  }
  response.writeHead(200, { "content-type": "application/vnd.x.restic.rest.v2" }).end(JSON.stringify(files));
}

async function sendFile(path: string, request: IncomingMessage, response: ServerResponse): Promise<number | undefined> {
  await using file = await open(path);
  const { size } = await file.stat();
  const [isPart, from = "0", to = ""] = /^bytes=(\d+)-(\d*)$/.exec(request.headers.range ?? "") ?? [];
  const start = Number(from);
  const end = Math.min(to === "" ? size : Number(to), size - 1);
  if (start > end) return size === 0 ? 200 : 416;
  const range = isPart !== undefined && { "content-range": `bytes ${start}-${end}/${size}` };
  response.writeHead(range ? 206 : 200, { "content-length": end - start + 1, ...range });
  if (request.method === "HEAD") response.end();
  else await pipeline(file.createReadStream({ start, end, autoClose: false }), response);
  return undefined;
}

/** Stores an upload if its SHA-256 equals its name, so no client can replace a file with other content. */
async function saveUpload(path: string, name: string, body: AsyncIterable<Buffer>): Promise<number> {
  // Do not create parent directories: if they are missing, the disk may have been unmounted.
  await mkdir(dirname(path), 0o700).catch(ignoreCodes("EEXIST"));
  const aside = `${path}-tmp-${randomBytes(4).toString("hex")}`;
  try {
    const hash = createHash("sha256");
    {
      await using file = await open(aside, "wx", 0o400);
      for await (const chunk of body) {
        hash.update(chunk);
        await file.writeFile(chunk);
      }
      await file.sync();
    }
    if (hash.digest("hex") !== name) return 400;
    await rename(aside, path);
    await syncDirectory(dirname(path));
    return 200;
  } finally {
    await rm(aside, { force: true });
  }
}

function httpStatusForError(thrown: unknown): number {
  if (hasErrorCode(thrown, "ENOENT")) return 404;
  return hasErrorCode(thrown, "ENOSPC") || hasErrorCode(thrown, "EDQUOT") ? 507 : 500;
}

function sha256(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
