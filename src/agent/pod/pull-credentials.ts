/** Finds the credentials for an image's registry in a pod's pull Secrets. Pure. */

import { z } from "zod";
import type { Secret } from "#api/kinds/secret.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import type { RegistryCredential } from "../ports/images.ts";

const entries = z.record(
  z.string(),
  z.object({ username: z.string().default(""), password: z.string().default(""), auth: z.string().optional() }),
);
const dockerConfig = z.object({ auths: entries });

interface Entry {
  /**
   * The registry, as `docker login` stores it: `registry.example.com:5000/farm`, `*.example.com`,
   * `https://index.docker.io/v1/`.
   */
  readonly server: string;
  readonly credential: RegistryCredential;
}

/**
 * All credentials that match `reference`, those with the longest path first, as a kubelet does. Throws if a Secret is
 * not in the format of `docker login`.
 */
export function pullCredentials(reference: string, secrets: readonly Secret[]): readonly RegistryCredential[] {
  const repository = parseRepository(reference);
  const places = secrets
    .flatMap(readLoginEntries)
    .map(({ server, credential }) => ({ place: parseServerKey(server), credential }));
  return places
    .filter(({ place }) => matchesRepository(place, repository))
    .sort((a, b) => b.place.path.length - a.place.path.length)
    .map(({ credential }) => credential);
}

function readLoginEntries({ metadata: { name }, data = {} }: Secret): readonly Entry[] {
  const config = data[".dockerconfigjson"];
  const olderConfig = data[".dockercfg"];
  if (config === undefined && olderConfig === undefined) return [];
  try {
    const found =
      config === undefined ? entries.parse(readJson(olderConfig)) : dockerConfig.parse(readJson(config)).auths;
    return Object.entries(found).map(([server, { username, password, auth }]) => ({
      server,
      credential: auth === undefined || auth === "" ? { username, password } : decodeBasicAuth(auth),
    }));
  } catch (cause) {
    throw new Error(`the Secret ${name} is not what \`docker login\` writes (a Docker config.json)`, { cause });
  }
}

function readJson(base64 = ""): unknown {
  return JSON.parse(textOfBytes(Uint8Array.fromBase64(base64)));
}

/** Decodes `user:password` from base64. The password may contain colons. */
function decodeBasicAuth(auth: string): RegistryCredential {
  const text = Buffer.from(auth, "base64").toString("utf8").replace(/\0+$/, "");
  const end = text.indexOf(":");
  if (end < 0) throw new Error("`auth` contains no colon");
  return { username: text.slice(0, end), password: text.slice(end + 1) };
}

interface Place {
  readonly host: string;
  /** The repository path, such as `/farm/tool`; may be empty. */
  readonly path: string;
}

const dockerHub = "docker.io";

/** Splits an image name into registry and path, with defaults: `busybox:1` gives `docker.io` and `/library/busybox`. */
function parseRepository(reference: string): Place {
  const [name = ""] = reference.split("@");
  const tag = name.indexOf(":", name.lastIndexOf("/") + 1);
  const repository = tag < 0 ? name : name.slice(0, tag);
  const [first = "", ...rest] = repository.split("/");
  const isHost = rest.length > 0 && (/[.:]/.test(first) || first === "localhost");
  if (isHost) return { host: normalizeDockerHubHost(first), path: `/${rest.join("/")}` };
  return { host: dockerHub, path: rest.length === 0 ? `/library/${first}` : `/${repository}` };
}

/** Splits a server key into host and path. Drops an API version, as in `https://index.docker.io/v1/`. */
function parseServerKey(server: string): Place {
  const [host = "", ...rest] = server.replace(/^https?:\/\//, "").split("/");
  const path = `/${rest.join("/")}`.replace(/^\/v[12]\//, "/").replace(/\/+$/, "");
  return { host: normalizeDockerHubHost(host), path };
}

function normalizeDockerHubHost(host: string): string {
  return ["index.docker.io", "registry-1.docker.io"].includes(host) ? dockerHub : host;
}

function matchesRepository(place: Place, { host, path }: Place): boolean {
  const [names = "", port] = host.split(":");
  const [patterns = "", wantedPort] = place.host.split(":");
  const labels = names.split(".");
  const wanted = patterns.split(".");
  const isHost = port === wantedPort && labels.length === wanted.length;
  return (
    isHost &&
    path.startsWith(place.path) &&
    wanted.every((pattern, index) => matchesWildcard(pattern, labels[index] ?? ""))
  );
}

/** Matches a host label against a pattern with `*` wildcards. It never backtracks, so no pattern is slow. */
function matchesWildcard(pattern: string, label: string): boolean {
  const [first = "", ...middle] = pattern.split("*");
  const last = middle.pop();
  if (last === undefined) return pattern === label;
  if (!label.startsWith(first)) return false;
  let at = first.length;
  for (const part of middle) {
    const found = label.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return label.length - last.length >= at && label.endsWith(last);
}
