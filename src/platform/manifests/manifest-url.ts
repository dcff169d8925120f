/** A manifest of static pods on a web server. */
import type { Manifest, ManifestSource } from "../../agent/ports/manifests.ts";
import { messageOf } from "../../lib/errors.ts";

/** As a kubelet does. */
const intervalMs = 20_000;
const answerMsMax = 10_000;
const bytesMax = 1024 * 1024;

/** User name and password in the URL are sent, but never shown. An unchanged manifest is not sent again by most servers. */
export function manifestUrl(address: string): ManifestSource {
  const url = new URL(address);
  const { username, password } = url;
  url.username = "";
  url.password = "";
  const login = username === "" ? {} : { authorization: basicLogin(username, password) };
  let known: { readonly version: Readonly<Record<string, string>>; readonly manifests: readonly Manifest[] } = {
    version: {},
    manifests: [],
  };
  return {
    type: "http",
    place: url.href,
    intervalMs,
    async read(signal) {
      const headers = { ...login, ...known.version };
      const ended = AbortSignal.any([signal, AbortSignal.timeout(answerMsMax)]);
      const response = await reached(fetch(url, { headers, signal: ended }));
      if (response.status === 304) return known.manifests;
      if (!response.ok) {
        await response.body?.cancel();
        throw new Error(`the server answers ${response.status} ${response.statusText}`.trimEnd());
      }
      const { readManifest } = await import("./manifest-documents.ts");
      const manifest = readManifest("", await reached(bytesOf(response)));
      known = { version: versionOf(response.headers), manifests: [manifest] };
      return known.manifests;
    },
  };
}

function basicLogin(username: string, password: string): string {
  const login = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
  return `Basic ${Buffer.from(login).toString("base64")}`;
}

/** `fetch` hides the reason of a failure in its cause. */
async function reached<T>(answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (thrown) {
    const reason = thrown instanceof Error && thrown.cause !== undefined ? thrown.cause : thrown;
    throw new Error(`the server does not answer (${messageOf(reason)})`, { cause: thrown });
  }
}

async function bytesOf({ body }: Response): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of body ?? []) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > bytesMax) throw new Error("the manifest is larger than 1 MB");
  }
  return Buffer.concat(chunks);
}

/** Headers with which the server can answer that nothing has changed. */
function versionOf(headers: Headers): Readonly<Record<string, string>> {
  const etag = headers.get("etag");
  if (etag !== null) return { "if-none-match": etag };
  const modified = headers.get("last-modified");
  return modified === null ? {} : { "if-modified-since": modified };
}
