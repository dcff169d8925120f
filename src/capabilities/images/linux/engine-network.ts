/** The engine's registry settings: trusted certificates, proxies and mirrors. The agent's pulls use them too. */
import { lookup } from "node:dns/promises";
import { readdir, readFile } from "node:fs/promises";
import type { Agent } from "node:http";
import { join } from "node:path";
import { createSecureContext, rootCertificates } from "node:tls";
import { z } from "zod";
import { FetchError } from "#agent/ports/images.ts";
import { includesAddress, parseNetwork } from "#lib/ipv4.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { loadDockerode } from "#platform/docker/load-dockerode.ts";
import { findListeners } from "#platform/host/frozen-process.ts";
import { chooseProxy, configuredProxies, isUsableProxy, type Proxies } from "#platform/host/proxy-environment.ts";
import { createAgent } from "#platform/http/proxy-agent.ts";

export interface EngineNetwork {
  /** Mirrors of Docker Hub. */
  readonly mirrors: readonly string[];
  /** Registries that need no TLS: hosts with their ports, and ranges of addresses. */
  readonly insecure: readonly string[];
  /** Those of the setting `httpProxy`, or else the engine's. */
  readonly proxies: Proxies;
  /** A directory with one folder of certificates for each host. */
  readonly certificates: string;
}

const text = z.string().catch("");
const list = z.array(z.string()).catch([]);
const infoSchema = z.object({
  HttpProxy: text,
  HttpsProxy: text,
  NoProxy: text,
  RegistryConfig: z
    .object({
      Mirrors: list,
      InsecureRegistryCIDRs: list,
      IndexConfigs: z.record(z.string(), z.object({ Secure: z.boolean().catch(true) })).catch({}),
    })
    .catch({ Mirrors: [], InsecureRegistryCIDRs: [], IndexConfigs: {} }),
});

export async function readEngineNetwork(socketPath: string): Promise<EngineNetwork> {
  // Use defaults if the engine is down, because a voter must still be able to look up images.
  const info = infoSchema.parse(
    await loadDockerode(socketPath)
      .info()
      .catch(() => ({})),
  );
  const { Mirrors, InsecureRegistryCIDRs, IndexConfigs } = info.RegistryConfig;
  const named = Object.entries(IndexConfigs).flatMap(([host, { Secure }]) => (Secure ? [] : [host]));
  const [http = "", https = ""] = await Promise.all(
    [info.HttpProxy, info.HttpsProxy].map((shown) => unmaskProxyUrl(shown, socketPath)),
  );
  return {
    mirrors: Mirrors,
    insecure: [...named, ...InsecureRegistryCIDRs],
    proxies: configuredProxies() ?? { http, https, exceptions: info.NoProxy },
    certificates: "/etc/docker/certs.d",
  };
}

/** Finds the proxy URL with its credentials, which `docker info` masks, in dockerd's settings or environment. */
async function unmaskProxyUrl(shown: string, socketPath: string): Promise<string> {
  const [, place] = /xxxxx:xxxxx@(.*)$/.exec(shown) ?? [];
  if (place === undefined) return shown;
  const ofEngine = findListeners("dockerd", socketPath).flatMap((pid) => [
    `/proc/${pid}/environ`,
    `/proc/${pid}/cmdline`,
  ]);
  for (const path of ["/etc/docker/daemon.json", ...ofEngine]) {
    const words = (await readFile(path, "utf8").catch(() => "")).split(/[\0"\s]/);
    const found = words.find((word) => word.endsWith(`@${place}`));
    if (found !== undefined) return found.replace(/^[\w-]+=/, "");
  }
  return shown;
}

export async function isInsecureRegistry({ insecure }: EngineNetwork, host: string): Promise<boolean> {
  if (insecure.includes(host)) return true;
  const name = host.replace(/:\d+$/, "");
  const ranges = insecure.flatMap((each) => parseNetwork(each) ?? []);
  // Every engine lists the loopback range, so that range alone does not justify a DNS lookup.
  const isWorthAsking = name === "localhost" || ranges.some((range) => !includesAddress(range, "127.0.0.1"));
  const addresses = isWorthAsking ? await lookup(name, { all: true, family: 4 }).catch(() => []) : [{ address: name }];
  return addresses.some(({ address }) => ranges.some((range) => includesAddress(range, address)));
}

/** Keeps connections for reuse, and closes them after 5 idle seconds. */
const pooling = { keepAlive: true, timeout: 5_000 };

/** Creates an HTTP agent that uses the certificates of `registry`, even after a redirect. Throws `FetchError`. */
export async function createHttpAgent(
  network: EngineNetwork,
  url: URL,
  registry: string,
  isTrusted: boolean,
): Promise<Agent> {
  const proxy = chooseEngineProxy(network, url);
  if (url.protocol === "http:") return createAgent(url, proxy, pooling);
  const directory = join(network.certificates, registry);
  const names = await readdir(directory).catch(() => []);
  const read = (name: string) => readFile(join(directory, name)).then(textOfBytes);
  const own = names.find((name) => name.endsWith(".cert"));
  try {
    const system = await readFile("/etc/ssl/certs/ca-certificates.crt", "utf8").catch(() =>
      rootCertificates.join("\n"),
    );
    const secureContext = createSecureContext({
      ca: [
        ...(isTrusted ? [] : [system]),
        ...(await Promise.all(names.filter((name) => name.endsWith(".crt")).map(read))),
      ],
      ...(own !== undefined && { cert: await read(own), key: await read(own.replace(/\.cert$/, ".key")) }),
    });
    return createAgent(url, proxy, { ...pooling, secureContext, rejectUnauthorized: !isTrusted });
  } catch (cause) {
    throw new FetchError("unsupported", `the certificates in ${directory} cannot be read`, { cause });
  }
}

/** Throws `FetchError` for a proxy such as SOCKS. */
export function chooseEngineProxy({ proxies }: Pick<EngineNetwork, "proxies">, url: URL): string | undefined {
  const proxy = chooseProxy(proxies, url);
  if (proxy === undefined || (isUsableProxy(proxy) && !proxy.includes("xxxxx:xxxxx@"))) return proxy;
  throw new FetchError("unsupported", "only the engine can use the proxy that it is configured with");
}
