/** Finds the administrator's kubeconfig and connects the `bramble` command to the fleet with it. */
import { X509Certificate } from "node:crypto";
import * as fs from "node:fs";
import { delimiter, join } from "node:path";
import type { AdministratorFiles, ExecRequest, FleetConnection, Place } from "#cli/cli-actions.ts";
import { defaultDataDir } from "#cli/shared-options.ts";
import { FleetUnreachableError, hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { readUserFile } from "#lib/read-user-file.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { certificateSha256 } from "../../pki/fingerprint.ts";
import { FleetDirectory } from "../fleet-directory.ts";
import { systemClock } from "../system-clock.ts";
import { findRespondingVoter } from "./answering-voter.ts";
import { checkCredentials } from "./check-credentials.ts";
import { executeInPod, toTerminal } from "./exec-client.ts";
import { HttpsTransport } from "./https-transport.ts";
import { explainMissingKubeconfig, isLaptop } from "./missing-kubeconfig.ts";
import { fleetNameFromCa, type KubeconfigFile, type KubeconfigUser, readKubeconfigs } from "./read-kubeconfig.ts";
import { kubeDirectory, listSavedKubeconfigs } from "./saved-kubeconfigs.ts";

/**
 * Finds the kubeconfig for a command that names none, on a machine that is no board or for a user who cannot read the
 * board's data: kubectl's file, or else the only one that bramble has saved.
 */
export async function findUserKubeconfig(dataDir: string): Promise<string | undefined> {
  const boardFiles = ["identity.json", join("alone", "identity.json")].map((name) => join(dataDir, name));
  const isBoard = process.platform === "linux" && boardFiles.some((path) => fs.existsSync(path));
  if (dataDir !== defaultDataDir || isBoard) return undefined;
  const usual = join(kubeDirectory(), "config");
  if (fs.existsSync(usual)) return usual;
  const saved = await listSavedKubeconfigs().catch(() => []);
  return saved.length === 1 ? saved[0] : undefined;
}

/** Reads the given kubeconfig, or a voter's own (on Linux) or kubectl's (elsewhere). Throws `UsageError` if missing. */
export async function administratorKubeconfig({ dataDir, kubeconfig }: AdministratorFiles): Promise<KubeconfigFile> {
  const usual =
    process.platform === "linux" ? new FleetDirectory(dataDir).adminKubeconfigPath : join(kubeDirectory(), "config");
  const path = kubeconfig ?? usual;
  try {
    return { path, text: textOfBytes(readUserFile(fs, path)) };
  } catch (cause) {
    const problem = `the administrator's kubeconfig cannot be read (${messageOf(cause)})`;
    if (kubeconfig !== undefined) throw new UsageError(`${problem}: correct --kubeconfig`, { cause });
    const message = hasErrorCode(cause, "ENOENT")
      ? await explainMissingKubeconfig(dataDir)
      : `${problem}: run this with sudo, or give --kubeconfig`;
    throw new FleetUnreachableError(message, { cause });
  }
}

export async function findPlace(files: AdministratorFiles, root = "/"): Promise<Place> {
  if (!isLaptop(files.dataDir, root)) return "board";
  if ((await listSavedKubeconfigs().catch(() => [])).length > 0) return "laptopWithFleet";
  // The user's kubeconfig may be that of another Kubernetes cluster.
  const user = await kubeconfigUser(files).catch(() => undefined);
  return user !== undefined && fleetNameFromCa(user.caPem) !== undefined ? "laptopWithFleet" : "newLaptop";
}

/** Creates an HTTPS transport to the fleet with the administrator's credentials. Throws `UsageError`. */
export async function administratorTransport(files: AdministratorFiles) {
  const { server, at, user } = await chooseVoter(files);
  const servers = [user.server, ...user.otherServers].map(hostAndPortOf);
  return { transport: at(server), at, server, servers, user };
}

export async function connectAsAdministrator(files: AdministratorFiles): Promise<FleetConnection> {
  const { transport, at, server, user } = await administratorTransport(files);
  const { fleet, caPem, namespace = "default" } = user;
  const text: FleetConnection["text"] = (path, query, signal) => transport.stream(path, query, signal);
  return { api: transport, at, fleet, text, namespace, caSha256: certificateSha256(caPem), server };
}

/** Runs a program in a pod, joined to this process's terminal. Throws `ApiError` and `UsageError`. */
export async function executeAsAdministrator(files: AdministratorFiles, request: ExecRequest): Promise<number> {
  const user = await findStreamVoter(files);
  const terminal = request.output === undefined ? process : toTerminal(request.output);
  return executeInPod(user, { ...request, namespace: request.namespace ?? user.namespace ?? "default" }, terminal);
}

/**
 * Returns the kubeconfig's user with the address of a voter that answers. A failed stream cannot be retried on another
 * voter, because it may have run its program. Throws `UsageError`.
 */
export async function findStreamVoter(files: AdministratorFiles): Promise<KubeconfigUser> {
  const { server, user } = await chooseVoter(files, { mustAnswer: true });
  return { ...user, server: `https://${server}` };
}

/** The user and the fleet of the selected kubeconfig. Throws `UsageError`. */
export async function kubeconfigUser(files: AdministratorFiles): Promise<KubeconfigUser> {
  return readKubeconfigs(await loadKubeconfigFiles(files), files.context);
}

/** Chooses a voter, and renews an administrator's certificate there if it is due, or once the voter refuses it. */
async function chooseVoter(files: AdministratorFiles, { mustAnswer = false } = {}) {
  const loaded = await loadKubeconfigFiles(files);
  let user = readKubeconfigs(loaded, files.context);
  checkCredentials(user, loaded);
  const saved = user;
  const endMs = findAdministratorEnd(saved);
  let renewal: Promise<string | undefined> | undefined;
  const renewAt = (server: string) => {
    renewal ??= import("./renew-kubeconfig.ts").then((module) => module.renewKubeconfig(loaded, saved, server));
    return renewal;
  };
  const transports = new Map<string, HttpsTransport>();
  const at = (server: string) => {
    const renewing = endMs !== undefined && { renewCertificate: () => renewAt(server) };
    return transports.getOrInsertComputed(server, () => new HttpsTransport({ ...user, server, ...renewing }));
  };
  const server = await findVoter(files, saved, at, mustAnswer);
  const isDue = endMs !== undefined && endMs - Date.now() < lifetimes.boardCertificate.renewMs;
  const certificatePem = isDue ? await renewAt(server) : undefined;
  if (certificatePem !== undefined) {
    user = { ...saved, certificatePem };
    for (const transport of transports.values()) transport.close();
    transports.clear();
  }
  return { server, at, user };
}

/** Returns the end of the user's certificate, if that is an administrator's. No other one can be renewed. */
function findAdministratorEnd({ certificatePem }: KubeconfigUser): number | undefined {
  if (certificatePem === undefined) return undefined;
  const { subject, validToDate } = new X509Certificate(certificatePem);
  return subject === "CN=admin\nO=system:masters" ? validToDate.getTime() : undefined;
}

/** Returns the voter in the kubeconfig, or another of the same fleet if that one does not answer. */
async function findVoter(
  files: AdministratorFiles,
  user: KubeconfigUser,
  at: (server: string) => HttpsTransport,
  mustAnswer: boolean,
): Promise<string> {
  const named = hostAndPortOf(user.server);
  const others = user.otherServers.map(hostAndPortOf);
  const isByVariable = files.kubeconfig === undefined && files.kubeconfigList !== undefined;
  if (others.length === 0 && !isByVariable && !mustAnswer) return named;
  const ask = (server: string, signal: AbortSignal) => at(server).request({ method: "GET", path: "/livez" }, signal);
  try {
    return await findRespondingVoter([named, ...others], ask, systemClock);
  } catch (cause) {
    // KUBECONFIG may point to another cluster, and the user may have forgotten that it is set.
    const hint = isByVariable ? `; the address comes from KUBECONFIG (${files.kubeconfigList})` : "";
    throw new UsageError(`${messageOf(cause)}${hint}`, { cause });
  }
}

/** Reads the existing files listed in `KUBECONFIG`, as kubectl does, or else the given or default kubeconfig. */
export async function loadKubeconfigFiles(files: AdministratorFiles): Promise<readonly KubeconfigFile[]> {
  const { kubeconfig, kubeconfigList } = files;
  if (kubeconfig !== undefined || kubeconfigList === undefined) {
    const path = kubeconfig ?? (await findUserKubeconfig(files.dataDir));
    return [await administratorKubeconfig({ ...files, ...(path !== undefined && { kubeconfig: path }) })];
  }
  const found = await Promise.all(kubeconfigList.split(delimiter).filter(Boolean).map(readIfThere));
  const there = found.flatMap((file) => file ?? []);
  if (there.length > 0) return there;
  throw new UsageError(`KUBECONFIG names no existing file (${kubeconfigList}): correct it, or unset it`);
}

async function readIfThere(path: string): Promise<KubeconfigFile | undefined> {
  try {
    return { path, text: textOfBytes(readUserFile(fs, path)) };
  } catch (cause) {
    if (hasErrorCode(cause, "ENOENT")) return undefined;
    throw new UsageError(`${path}, which KUBECONFIG names, cannot be read (${messageOf(cause)})`, { cause });
  }
}

/** Returns a URL's `host:port`. The default port is 443. */
function hostAndPortOf(url: string): string {
  const { host, port } = new URL(url);
  return port === "" ? `${host}:443` : host;
}
