/** Reads the files of a release from a directory, or from a web server. */
import { stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { unescape as decoded } from "node:querystring";
import { hasErrorCode, messageOf, UsageError } from "../../../lib/errors.ts";
import { freeingBuffers, readLargeFile } from "../../../platform/host/large-files.ts";
import { releaseListName, signatureName } from "../contract/release-list.ts";

export interface ReleaseSource {
  /** For messages; without a URL's password or query. */
  placeOf(name: string): string;
  /** Undefined for a web server. */
  readonly directory: string | undefined;
  /** Undefined if there is no such file. Both it and its chunks throw `UsageError`. */
  read(name: string, signal: AbortSignal): Promise<AsyncIterable<Uint8Array> | undefined>;
}

const silenceMsMax = 60_000;

/** A file stands for the directory that it is in. Throws `UsageError`. */
export async function findReleaseSource(text: string): Promise<ReleaseSource> {
  if (/^[a-z][a-z0-9+.-]+:\/\//i.test(text)) return webSource(text);
  const found = await stat(text).catch((cause: unknown) => {
    const why = hasErrorCode(cause, "ENOENT") ? "does not exist" : `cannot be read (${messageOf(cause)})`;
    throw new UsageError(`${JSON.stringify(text)} ${why}: give the directory of a release`, { cause });
  });
  if (found.isFile() && /\.(tar|tgz|zip|tar\.\w+)$/i.test(text))
    throw new UsageError(`${text} is an archive: unpack it, and give the directory with ${releaseListName}`);
  const directory = found.isDirectory() ? text : dirname(text);
  const placeOf = (name: string) => join(directory, name);
  return {
    directory,
    placeOf,
    async read(name, signal) {
      const isFile = (await stat(placeOf(name)).catch(() => undefined))?.isFile();
      return isFile ? explained(readLargeFile(placeOf(name), signal), placeOf(name)) : undefined;
    },
  };
}

function webSource(text: string): ReleaseSource {
  const base = URL.parse(text);
  if (base === null || !/^https?:$/.test(base.protocol))
    throw new UsageError("the release's URL cannot be used: give one that begins with https:// or http://");
  const { username, password } = base;
  const login = Buffer.from(`${decoded(username)}:${decoded(password)}`).toString("base64");
  const headers = username === "" ? {} : { authorization: `Basic ${login}` };
  const namesFile = [releaseListName, signatureName].some((name) => base.pathname.endsWith(`/${name}`));
  const path = namesFile ? base.pathname.replace(/[^/]*$/, "") : base.pathname.replace(/\/?$/, "/");
  const placeOf = (name: string) => `${base.origin}${path}${name}`;
  return {
    directory: undefined,
    placeOf,
    async read(name, signal) {
      const silence = new AbortController();
      const timer = setTimeout(() => silence.abort(new Error("the server sends nothing")), silenceMsMax).unref();
      const options = { headers, signal: AbortSignal.any([signal, silence.signal]) };
      const { ok, status, body } = await fetch(placeOf(name) + base.search, options).catch((cause: unknown) => {
        throw unreadable(placeOf(name), cause);
      });
      if (status === 404) return undefined;
      if (!ok || body === null)
        throw unreadable(placeOf(name), new Error(`the server answers with the status ${status}`));
      return explained(freeingBuffers(body), placeOf(name), () => timer.refresh());
    },
  };
}

async function* explained(chunks: AsyncIterable<Uint8Array>, place: string, onChunk = () => {}) {
  try {
    for await (const chunk of chunks) {
      onChunk();
      yield chunk;
    }
  } catch (cause) {
    throw unreadable(place, cause);
  }
}

function unreadable(place: string, cause: unknown): UsageError {
  const inner = cause instanceof TypeError ? (cause.cause ?? cause) : cause;
  return new UsageError(`${place} cannot be read (${messageOf(inner)}): check it, and run the command again`, {
    cause,
  });
}
