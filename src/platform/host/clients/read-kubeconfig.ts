/** Reads kubeconfigs as kubectl does: several files are merged, and keys may be in files of their own. */
import { X509Certificate } from "node:crypto";
import * as fs from "node:fs";
import { dirname, resolve } from "node:path";
import { messageOf, UsageError } from "#lib/errors.ts";
import { readUserFile } from "#lib/read-user-file.ts";
import type { Place, VoterPlace } from "./kubeconfig.ts";
import { type Kubeconfig, parseKubeconfig } from "./parse-kubeconfig.ts";

export interface KubeconfigFile {
  readonly path: string;
  readonly text: string;
}

/** The server and credentials of a kubeconfig context: a certificate, a token, or both. */
export interface KubeconfigUser extends Place {
  readonly certificatePem?: string;
  readonly keyPem?: string;
  readonly token?: string;
  /** The default namespace of commands. */
  readonly namespace?: string;
  /** The URLs of the kubeconfig's other servers with the same CA, and thus of the same fleet. */
  readonly otherServers: readonly string[];
}

/** Returns the server and credentials of the current context. Throws `UsageError` if something is missing. */
export function readKubeconfig(source: string, path: string): KubeconfigUser {
  return readKubeconfigs([{ path, text: source }]);
}

/**
 * Returns the server and credentials of the context `wanted`, or of the current one. If entries share a name, the first
 * file wins. Throws `UsageError` if something is missing.
 */
export function readKubeconfigs(files: readonly KubeconfigFile[], wanted?: string): KubeconfigUser {
  const configs = files.map(({ path, text: source }) => ({ path, config: parseKubeconfig(source, path) }));
  const shown = files.map(({ path }) => path).join(":");
  const contexts = configs.flatMap(({ config }) => config.contexts);
  if (contexts.length === 0)
    throw new UsageError(`${shown} is empty or has no contexts: save a new kubeconfig with \`bramble access grant\``);
  const contextName = wanted ?? configs.flatMap(({ config }) => config["current-context"] ?? [])[0];
  const context = contexts.find(({ name }) => name === contextName)?.context;
  if (context === undefined) {
    const known = contexts.map(({ name }) => name).join(", ");
    const missing = contextName === undefined ? "current context" : `context ${JSON.stringify(contextName)}`;
    throw new UsageError(`${shown} has no ${missing}: choose one with --context (there is ${known})`);
  }
  const clusters = configs.flatMap(({ path, config }) => config.clusters.map((each) => ({ ...each, path })));
  const users = configs.flatMap(({ path, config }) => config.users.map((each) => ({ ...each, path })));
  const cluster = clusters.find(({ name }) => name === context.cluster);
  const user = users.find(({ name }) => name === context.user);
  if (cluster === undefined || user === undefined) {
    throw new UsageError(
      `${shown} has no cluster and user for the context ${contextName}: print a fresh file with bramble kubeconfig`,
    );
  }
  const { server } = cluster.cluster;
  const caPem = readCaPem(cluster);
  if (server === undefined || !URL.canParse(server) || caPem === undefined) {
    throw new UsageError(
      `${cluster.path} has no server with its certificate authority for ${cluster.name}, which a fleet of bramble needs: choose another context with --context`,
    );
  }
  return {
    fleet: fleetNameFromCa(caPem) ?? cluster.name,
    server,
    caPem,
    ...readCredentials(user),
    ...(context.namespace !== undefined && { namespace: context.namespace }),
    otherServers: otherServers(clusters, server, caPem),
  };
}

/** Lists the files of their own in which a kubeconfig's users have their certificates. */
export function listCertificateFiles({ path, text: source }: KubeconfigFile): string[] {
  const files = parseKubeconfig(source, path).users.flatMap(({ user }) => user["client-certificate"] ?? []);
  return files.map((file) => resolve(dirname(path), file));
}

/** Lists the voters that have entries in a kubeconfig. Throws `UsageError` if the file is invalid. */
export function votersOfKubeconfig(source: string, path: string): VoterPlace[] {
  const { clusters } = parseKubeconfig(source, path);
  return clusters.flatMap(({ name, cluster: { server } }) => {
    const [node = "", fleet] = name.split("@");
    return fleet === undefined || server === undefined ? [] : [{ node, server }];
  });
}

type Cluster = Kubeconfig["clusters"][number] & { readonly path: string };
type User = Kubeconfig["users"][number] & { readonly path: string };

function readCredentials({ name, path, user }: User) {
  const certificatePem = readInlineOrFile(path, user["client-certificate-data"], user["client-certificate"]);
  const keyPem = readInlineOrFile(path, user["client-key-data"], user["client-key"]);
  const token = user.token ?? (user.tokenFile && readReferencedFile(path, user.tokenFile).trim());
  if (!token && (certificatePem === undefined || keyPem === undefined)) {
    throw new UsageError(`${path} has neither a certificate with its key nor a token for ${name}: add one of them`);
  }
  return {
    ...(certificatePem !== undefined && { certificatePem }),
    ...(keyPem !== undefined && { keyPem }),
    ...(token && { token }),
  };
}

function readCaPem({ path, cluster }: Cluster): string | undefined {
  return readInlineOrFile(path, cluster["certificate-authority-data"], cluster["certificate-authority"]);
}

function otherServers(clusters: readonly Cluster[], asked: string, caPem: string): string[] {
  const inline = Buffer.from(caPem).toString("base64");
  const servers = clusters.flatMap(({ cluster }) =>
    cluster["certificate-authority-data"] === inline && cluster.server !== undefined && URL.canParse(cluster.server)
      ? cluster.server
      : [],
  );
  return [...new Set(servers)].filter((server) => server !== asked);
}

/** Returns the decoded inline data, or else the file's content. `file` is relative to the kubeconfig. */
function readInlineOrFile(path: string, data: string | undefined, file: string | undefined): string | undefined {
  if (data !== undefined) return Buffer.from(data, "base64").toString();
  return file === undefined ? undefined : readReferencedFile(path, file);
}

function readReferencedFile(path: string, file: string): string {
  const place = resolve(dirname(path), file);
  try {
    return new TextDecoder().decode(readUserFile(fs, place));
  } catch (cause) {
    throw new UsageError(`${place}, which ${path} names, cannot be read (${messageOf(cause)})`, { cause });
  }
}

/** Reads the fleet's name from its CA, since users rename kubeconfig clusters. Undefined for any other CA. */
export function fleetNameFromCa(caPem: string): string | undefined {
  try {
    return /^CN=bramble (.+)$/m.exec(new X509Certificate(caPem).subject)?.[1];
  } catch {
    return undefined;
  }
}
