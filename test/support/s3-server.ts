/** As much of S3 as restic needs, with one bucket in memory. It checks no signature, and refuses what a test tells it to. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { buffer } from "node:stream/consumers";

export interface S3Server extends Disposable {
  /** In restic's notation. */
  readonly address: string;
  readonly files: Map<string, Buffer>;
  /** Such as `GET index/3f…` and `LIST snapshots/`. */
  readonly requests: string[];
  /** Returns the message with which a request is refused. */
  refuse: (request: string) => string | undefined;
}

const modified = new Date(0);

export async function startS3Server(): Promise<S3Server> {
  const server = createServer(
    (request, response) => void answer(s3, request, response).catch(() => response.destroy()),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const bound = server.address();
  const s3: S3Server = {
    address: `s3:http://127.0.0.1:${typeof bound === "object" ? bound?.port : ""}/bucket`,
    files: new Map(),
    requests: [],
    refuse: () => undefined,
    [Symbol.dispose]() {
      server.close();
      server.closeAllConnections();
    },
  };
  return s3;
}

async function answer(s3: S3Server, request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  const { pathname, searchParams } = new URL(request.url ?? "", "http://s3");
  const key = pathname.slice("/bucket/".length);
  const prefix = searchParams.get("prefix");
  const body = await buffer(request);
  const line = prefix === null ? `${request.method} ${key}` : `LIST ${prefix}`;
  const fail = (status: number, code: string, message: string) =>
    response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);
  s3.requests.push(line);
  const refusal = s3.refuse(line);
  if (refusal !== undefined) return fail(403, "AccessDenied", refusal);
  if (prefix !== null) return response.end(listing(s3.files, prefix));
  if (key === "") return response.end("<LocationConstraint></LocationConstraint>");
  if (request.method === "PUT") {
    s3.files.set(key, request.headers["x-amz-decoded-content-length"] === undefined ? body : withoutChunks(body));
    return response.writeHead(200, { etag: '"0"' }).end();
  }
  if (request.method === "DELETE") {
    s3.files.delete(key);
    return response.writeHead(204).end();
  }
  const file = s3.files.get(key);
  if (file === undefined) return fail(404, "NoSuchKey", "The specified key does not exist.");
  const [isPart, from = "0", to] = /^bytes=(\d+)-(\d+)?$/.exec(request.headers.range ?? "") ?? [];
  const part = file.subarray(Number(from), to === undefined ? undefined : Number(to) + 1);
  const headers = { etag: '"0"', "last-modified": modified.toUTCString(), "content-length": part.length };
  return response.writeHead(isPart === undefined ? 200 : 206, headers).end(part);
}

function listing(files: ReadonlyMap<string, Buffer>, prefix: string): string {
  const entries = Array.from(files)
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, { length }]) => `<Contents><Key>${key}</Key><Size>${length}</Size></Contents>`);
  return `<ListBucketResult><IsTruncated>false</IsTruncated>${entries.join("")}</ListBucketResult>`;
}

/** Without TLS, each part of an upload has a line with its length and its signature. */
function withoutChunks(body: Buffer): Buffer {
  const parts: Buffer[] = [];
  for (let at = 0; at < body.length;) {
    const start = body.indexOf("\r\n", at) + 2;
    const length = Number.parseInt(body.toString("latin1", at, start), 16);
    if (length === 0) break;
    parts.push(body.subarray(start, start + length));
    at = start + length + 2;
  }
  return Buffer.concat(parts);
}
