/** The `Repository` port: a repository at the fleet's mirrors, the engine's, and its own registry, in this order. */

import type { IncomingMessage } from "node:http";
import { type Credentials, FetchError } from "#agent/ports/images.ts";
import { digestPattern, splitImageName } from "#api/rules/images/image-name.ts";
import { type Exchange, readLimitedBody, streamBody } from "#platform/http/http-exchange.ts";
import { describeBlob } from "../board/bytes.ts";
import { documentBytesMax, mediaTypes } from "../board/manifests.ts";
import { type Blob, type Chunks, isFetchFailure, type Repository } from "../board/ports.ts";
import type { ImageSettings } from "../contract/image-settings.ts";
import type { TagFilter } from "../contract/registry-reader.ts";
import type { EngineNetwork } from "./engine-network.ts";
import { listTags } from "./list-tags.ts";
import { RegistryEndpoint } from "./registry-endpoint.ts";

const accept = [mediaTypes.index, mediaTypes.dockerIndex, mediaTypes.manifest, mediaTypes.dockerManifest].join(", ");

export interface ListingRepository extends Repository {
  listTags(isWanted: TagFilter, signal: AbortSignal): Promise<readonly string[]>;
}

export function registryRepository(
  reference: string,
  credentials: Credentials,
  { mirrors }: Pick<ImageSettings, "mirrors">,
  network: EngineNetwork,
): ListingRepository {
  const { registry, path } = splitImageName(reference);
  const isHub = registry === "docker.io";
  const ofMirrors = [...(mirrors.get(registry.toLowerCase()) ?? []), ...(isHub ? network.mirrors : [])].flatMap(
    (address) => {
      const url = URL.parse(address);
      if (url === null) return [];
      const below = [...url.pathname.split("/").filter(Boolean), path].join("/");
      // Like any registry, a mirror gets only the credentials that are stored for its own name.
      return {
        host: url.host,
        path: below,
        scheme: url.protocol,
        mirrorOf: registry,
        credentials: credentials(`${url.host}/${below}`),
      };
    },
  );
  const own = { host: isHub ? "registry-1.docker.io" : registry, path, credentials: credentials(reference) };
  const endpoints = [...ofMirrors, own].map(
    (place) => new RegistryEndpoint({ ...place, findCredentials: credentials }, network),
  );
  let preferred = endpoints[0];

  /** Tries each endpoint, starting with the last one that answered. If all fail, throws the registry's own error. */
  async function tryEndpoints<T>(ask: (endpoint: RegistryEndpoint) => Promise<T>): Promise<T> {
    let failure: unknown;
    for (const endpoint of endpoints.toSorted(
      (one, other) => Number(other === preferred) - Number(one === preferred),
    )) {
      try {
        const answer = await ask(endpoint);
        preferred = endpoint;
        return answer;
      } catch (thrown) {
        if (!(thrown instanceof FetchError)) throw thrown;
        if (endpoint === endpoints.at(-1) || failure === undefined) failure = thrown;
      }
    }
    throw failure;
  }

  return {
    resolve: (version, signal) => tryEndpoints((endpoint) => resolveVersion(endpoint, version, signal)),
    listTags: (isWanted, signal) => tryEndpoints((endpoint) => listTags(endpoint, isWanted, signal)),
    async *read(blob, from, signal) {
      yield* await tryEndpoints((endpoint) => readBlob(endpoint, blob, from, signal));
    },
  };
}

async function resolveVersion(endpoint: RegistryEndpoint, version: string, signal: AbortSignal): Promise<Blob> {
  const request = { path: `manifests/${version}`, headers: { accept }, signal };
  const isDigest = digestPattern.test(version);
  const { headers } = (await endpoint.request({ ...request, method: "HEAD" })).resume();
  const digest = isDigest ? version : String(headers["docker-content-digest"]);
  const size = Number(headers["content-length"]);
  if (digestPattern.test(digest) && size > 0) return { digest, size };
  const read = (response: IncomingMessage) =>
    readLimitedBody(response, endpoint.exchangeOptions(signal), documentBytesMax);
  const found = describeBlob(await endpoint.requestAndRead({ ...request, method: "GET" }, read));
  return isDigest ? { ...found, digest } : found;
}

async function readBlob(endpoint: RegistryEndpoint, blob: Blob, from: number, signal: AbortSignal): Promise<Chunks> {
  const { digest, size, isManifest } = blob;
  const request = {
    method: "GET",
    path: `${isManifest === true ? "manifests" : "blobs"}/${digest}`,
    // The range has an explicit end, because some servers refuse an open range.
    headers: { ...(isManifest === true && { accept }), ...(from > 0 && { range: `bytes=${from}-${size - 1}` }) },
    signal,
  } as const;
  const options = endpoint.exchangeOptions(signal);
  // A connection that breaks before the first byte is tried again here. After that, the caller resumes the download.
  return endpoint.requestAndRead(request, (response) => awaitFirstChunk(streamRange(response, size, from, options)));
}

function streamRange(response: IncomingMessage, size: number, from: number, options: Exchange): Chunks {
  const { statusCode, headers } = response;
  const start = statusCode === 206 ? Number(/^bytes (\d+)-/.exec(headers["content-range"] ?? "")?.[1]) : 0;
  const length = Number(headers["content-length"] ?? size);
  if (!(start <= from) || (statusCode === 200 && length !== size)) {
    response.destroy();
    throw new FetchError("final", `${options.who} returned something other than the image: check proxies and mirrors`);
  }
  return start === from ? streamBody(response, options) : skipBytes(streamBody(response, options), from - start);
}

/** Resolves with all of the chunks as soon as the first one has arrived. */
async function awaitFirstChunk(chunks: Chunks): Promise<Chunks> {
  const rest = chunks[Symbol.asyncIterator]();
  const first = await rest.next();
  async function* resumeChunks(): Chunks {
    try {
      for (let next = first; next.done !== true; next = await rest.next()) yield next.value;
    } finally {
      await rest.return?.();
    }
  }
  return resumeChunks();
}

/** Skips the first `bytes`, for a server that ignores the Range header. */
async function* skipBytes(chunks: Chunks, bytes: number): Chunks {
  let left = bytes;
  try {
    for await (const chunk of chunks) {
      if (left < chunk.length) yield chunk.subarray(Math.max(0, left));
      left -= chunk.length;
    }
  } catch (thrown) {
    if (left < 0 || !isFetchFailure(thrown, "unreachable")) throw thrown;
    const remedy =
      "it ignores ranges (HTTP Range requests), so each attempt starts from the beginning: use a mirror, or bramble image load";
    throw new FetchError("unreachable", `${thrown.message}; ${remedy}`, { cause: thrown });
  }
}
