/** Finds the kubeconfigs of fleets on this machine, and saves new ones. No existing file is ever changed. */
import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";
import { administratorKubeconfig, kubeconfigUser } from "#platform/host/clients/administrator.ts";
import { writeKubeconfig } from "#platform/host/clients/kubeconfig.ts";
import { fleetNameFromCa, readKubeconfig } from "#platform/host/clients/read-kubeconfig.ts";
import { kubeDirectory, listSavedKubeconfigs, savedKubeconfigPath } from "#platform/host/clients/saved-kubeconfigs.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { requireNewFile } from "#platform/host/new-file.ts";
import { syncDirectory } from "#platform/host/write-durably.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";
import { nodeNamePattern } from "#protocol/join-exchange.ts";
import type { VoterKubeconfig } from "../cli/laptop-actions.ts";
import type { KnownFleet } from "../cli/plan.ts";

/** Lists the fleets with a kubeconfig on this machine, or throws `UsageError`. `--kubeconfig` may name a new file. */
export async function findKnownFleets(files: AdministratorFiles): Promise<readonly KnownFleet[]> {
  const { kubeconfig, kubeconfigList, dataDir, context } = files;
  if (kubeconfig !== undefined && !existsSync(kubeconfig)) {
    await requireNewFile(kubeconfig);
    return [];
  }
  if (kubeconfig !== undefined || context !== undefined) {
    const path = kubeconfig ?? kubeconfigList ?? (await administratorKubeconfig(files)).path;
    const fleet = await readFleet(files, path, true);
    if (fleet !== undefined) return [fleet];
    throw new UsageError(
      `${path} is for a cluster that is not a fleet of bramble: give --kubeconfig the name of a new file`,
    );
  }
  const saved = await listSavedKubeconfigs();
  // Look for a voter's own kubeconfig only on Linux. On Windows, any user could create that path.
  const ofVoter = process.platform === "linux" ? [new FleetDirectory(dataDir).adminKubeconfigPath] : [];
  const usual = [join(kubeDirectory(), "config"), ...ofVoter];
  // Ignore errors in the default files: they may be missing, or be for other clusters and unreadable to bramble.
  const found = await Promise.all([
    kubeconfigList === undefined ? undefined : readFleet(files, kubeconfigList, true).catch(() => undefined),
    ...saved.map((path) => readFleet({ dataDir, kubeconfig: path }, path, false)),
    ...usual.map((path) => readFleet({ dataDir, kubeconfig: path }, path, false).catch(() => undefined)),
  ]);
  return found.flatMap((fleet) => fleet ?? []);
}

/** Reads which fleet a kubeconfig is for; undefined if its cluster is not a Bramble fleet. */
async function readFleet(files: AdministratorFiles, path: string, isChosen: boolean): Promise<KnownFleet | undefined> {
  const { caPem } = await kubeconfigUser(files);
  const fleet = fleetNameFromCa(caPem);
  return fleet === undefined ? undefined : { fleet, caSha256: certificateSha256(caPem), path, isChosen };
}

/** Saves a voter's kubeconfig as a new file and returns its path. Throws `UsageError` if that fails. */
export async function saveKubeconfig(kubeconfig: VoterKubeconfig, given: string | undefined): Promise<string> {
  const { fleet, text } = rewriteKubeconfig(kubeconfig);
  const path = resolve(given ?? savedKubeconfigPath(fleet));
  await createPrivateFile(
    path,
    text,
    "to save the fleet's kubeconfig, run this command again with --kubeconfig NEW-FILE",
  );
  return path;
}

/** Writes a new file that only the user can read, and flushes it. Throws `UsageError`, which ends with `remedy`. */
export async function createPrivateFile(path: string, text: string, remedy: string): Promise<void> {
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await writeFile(path, text, { flag: "wx", mode: 0o600, flush: true });
    await syncDirectory(dirname(path));
  } catch (cause) {
    const why = hasErrorCode(cause, "EEXIST") ? "exists already" : `cannot be written (${messageOf(cause)})`;
    throw new UsageError(`${path} ${why}: ${remedy}`, { cause });
  }
}

/** Rebuilds the kubeconfig from names, addresses and keys only. Other fields could make kubectl run a program. */
function rewriteKubeconfig({ text, voterHosts }: VoterKubeconfig): { fleet: string; text: string } {
  const source = "the voter's kubeconfig";
  const { fleet, server, caPem, certificatePem, keyPem } = readKubeconfig(text, source);
  const { host, port } = new URL(server);
  const voters = [...voterHosts].map(([node, address]) => ({
    node,
    server: `https://${new URL(`https://${address}:${port}`).host}`,
  }));
  const names = [fleet, ...voterHosts.keys()];
  if (certificatePem === undefined || keyPem === undefined || !names.every((name) => nodeNamePattern.test(name)))
    throw new UsageError(
      `${source} is not the one that bramble writes: delete admin.kubeconfig there, and restart bramble`,
    );
  return { fleet, text: writeKubeconfig({ fleet, server: `https://${host}`, caPem, certificatePem, keyPem, voters }) };
}
