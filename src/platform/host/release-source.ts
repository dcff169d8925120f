/** Reads the files of a release from a directory, or from a web server. */
import { createHash } from "node:crypto";
import { stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { countBytes } from "#lib/counted.ts";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";
import { download, downloadFailure } from "../http/download.ts";
import { readLargeFile, withFreedBuffers } from "./large-files.ts";

export interface ReleaseSource {
  /** The file's location for messages, without a URL's password or query. */
  displayLocation(name: string): string;
  /** What to do about a damaged file. */
  readonly remedy: string;
  /** The release's local directory; undefined if its files must be fetched before they can be used. */
  readonly directory: string | undefined;
  /** Reads a file in chunks; undefined if it is missing. Opening and reading throw `UsageError`. */
  read(name: string, signal: AbortSignal): Promise<AsyncIterable<Uint8Array> | undefined>;
}

const silenceMsMax = 60_000;
const remedy = "copy the release again";

/** Finds the release at a path or URL. If `text` names a file, its directory is used. Throws `UsageError`. */
export async function findReleaseSource(text: string): Promise<ReleaseSource> {
  if (/^[a-z][a-z0-9+.-]+:\/\//i.test(text)) return webSource(text);
  const found = await stat(text).catch((cause: unknown) => {
    const why = hasErrorCode(cause, "ENOENT") ? "does not exist" : `cannot be read (${messageOf(cause)})`;
    throw new UsageError(`${JSON.stringify(text)} ${why}: give the directory of a release`, { cause });
  });
  if (found.isFile() && /\.(tar|tgz|zip|tar\.\w+)$/i.test(text))
    throw new UsageError(`${text} is an archive: unpack it, and give the directory with release.json`);
  const directory = found.isDirectory() ? text : dirname(text);
  const displayLocation = (name: string) => join(directory, name);
  return {
    directory,
    remedy,
    displayLocation,
    async read(name, signal) {
      const isFile = (await stat(displayLocation(name)).catch(() => undefined))?.isFile();
      return isFile
        ? withExplainedErrors(readLargeFile(displayLocation(name), signal), displayLocation(name))
        : undefined;
    },
  };
}

/** Reads a release's file list or signature; undefined if it is missing. Throws `UsageError` beyond `bytesMax`. */
export async function readSmallFile(
  source: ReleaseSource,
  name: string,
  bytesMax: number,
  signal: AbortSignal,
): Promise<Buffer | undefined> {
  const chunks = await source.read(name, signal);
  const refuse = (bytes: number) => {
    if (bytes > bytesMax)
      throw new UsageError(
        `${source.displayLocation(name)} has more than ${bytesMax} bytes: it is not part of a release`,
      );
  };
  if (chunks === undefined) return undefined;
  const parts: Buffer[] = [];
  // Copy each chunk, because the source may reuse its buffers.
  for await (const chunk of countBytes(chunks, refuse)) parts.push(Buffer.from(chunk));
  return Buffer.concat(parts);
}

/** Verifies a release file's size and SHA-256, and downloads it to `path` if it is remote. Throws `UsageError`. */
export async function checkReleaseFile(
  source: ReleaseSource,
  file: { readonly name: string; readonly size: number; readonly sha256: string },
  path: string,
  onProgress: (what: string, bytes: number, totalBytes: number) => void,
  signal: AbortSignal,
): Promise<void> {
  const { name, size } = file;
  const fileError = (what: string) => new UsageError(`${source.displayLocation(name)} ${what}: ${source.remedy}`);
  const chunks = await source.read(name, signal);
  if (chunks === undefined) throw fileError("is missing");
  const hash = createHash("sha256");
  let readBytes = 0;
  const limited = countBytes(chunks, (bytes, chunk) => {
    if (bytes > size) throw fileError(`has more than the ${size} bytes that were signed`);
    hash.update(chunk);
    readBytes = bytes;
    onProgress(`${name}: reading`, bytes, size);
  });
  if (source.directory === undefined) await writeFile(path, limited, { mode: 0o600 });
  else for await (const _chunk of limited);
  if (readBytes < size) throw fileError(`is cut short, with ${readBytes} of ${size} bytes`);
  if (hash.digest("hex") !== file.sha256) throw fileError("was changed after the release was signed");
}

function webSource(text: string): ReleaseSource {
  const base = URL.parse(text);
  if (base === null || !/^https?:$/.test(base.protocol))
    throw new UsageError("the release's URL cannot be used: give one that begins with https:// or http://");
  const namesFile = /\/release\.json(\.minisig)?$/.test(base.pathname);
  const path = namesFile ? base.pathname.replace(/[^/]*$/, "") : base.pathname.replace(/\/?$/, "/");
  const displayLocation = (name: string) => `${base.origin}${path}${name}`;
  return {
    directory: undefined,
    remedy,
    displayLocation,
    async read(name, signal) {
      const url = new URL(base);
      url.pathname = path + name;
      const { status, body } = await download(url, { stallMs: silenceMsMax, signal }).catch((cause: unknown) => {
        throw unreadableError(displayLocation(name), cause);
      });
      if (status === 404) return undefined;
      if (body === undefined)
        throw unreadableError(displayLocation(name), new Error(`the server answers with the status ${status}`));
      return withExplainedErrors(withFreedBuffers(body), displayLocation(name));
    },
  };
}

async function* withExplainedErrors(chunks: AsyncIterable<Uint8Array>, place: string) {
  try {
    yield* chunks;
  } catch (cause) {
    throw unreadableError(place, cause);
  }
}

function unreadableError(place: string, cause: unknown): UsageError {
  const message = `${place} cannot be read (${downloadFailure(cause)}): check it, and run the command again`;
  return new UsageError(message, { cause });
}
