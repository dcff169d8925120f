/** A manifest of static pods on a web server. */

import type { IncomingHttpHeaders } from "node:http";
import type { Manifest, ManifestSource } from "#agent/ports/manifests.ts";

/** The polling interval, the same as the kubelet's. */
const intervalMs = 20_000;
const answerMsMax = 10_000;
const bytesMax = 1024 * 1024;

/** Polls a manifest URL with conditional requests. Credentials in the URL are sent, but never shown. */
export function manifestUrl(address: string): ManifestSource {
  const url = new URL(address);
  const shown = new URL(address);
  shown.username = "";
  shown.password = "";
  let known: { readonly version: Readonly<Record<string, string>>; readonly manifests: readonly Manifest[] } = {
    version: {},
    manifests: [],
  };
  return {
    type: "http",
    place: shown.href,
    intervalMs,
    async read(signal) {
      const { download, downloadFailure } = await import("../http/download.ts");
      const noAnswer = (cause: unknown): never => {
        throw new Error(`the server does not answer (${downloadFailure(cause)})`, { cause });
      };
      const limits = { stallMs: 2 * answerMsMax, signal: AbortSignal.any([signal, AbortSignal.timeout(answerMsMax)]) };
      const { status, statusText, headers, body } = await download(url, limits, known.version).catch(noAnswer);
      if (status === 304) return known.manifests;
      if (body === undefined) throw new Error(`the server answers ${status} ${statusText}`.trimEnd());
      const bytes = await readCappedBody(body).catch(noAnswer);
      if (bytes.length > bytesMax) throw new Error("the manifest is larger than 1 MB");
      const { readManifest } = await import("./manifest-documents.ts");
      known = { version: conditionalHeaders(headers), manifests: [readManifest("", bytes)] };
      return known.manifests;
    },
  };
}

/** Reads the body, but stops once it exceeds `bytesMax`. */
async function readCappedBody(body: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of body) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > bytesMax) break;
  }
  return Buffer.concat(chunks);
}

/** Headers with which the server can answer that nothing has changed. */
function conditionalHeaders({
  etag,
  "last-modified": modified,
}: IncomingHttpHeaders): Readonly<Record<string, string>> {
  if (etag !== undefined) return { "if-none-match": etag };
  return modified === undefined ? {} : { "if-modified-since": modified };
}
