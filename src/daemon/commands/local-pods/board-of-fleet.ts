/** Finds out whether this machine is a board of the fleet that a command has tried to reach. */

import { existsSync, statSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import type { BoardOfFleet } from "#cli/local/local-pods.ts";
import { kubeconfigUser } from "#platform/host/clients/administrator.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";

/** The directory with the board's identity (`alone` for static pods without a fleet); undefined if this is no board. */
export function boardDataDir(dataDir: string): string | undefined {
  return [dataDir, join(dataDir, "alone")].find((directory) => existsSync(join(directory, "identity.json")));
}

/** Returns this board if it is in the kubeconfig's fleet. Pods of another fleet may have the same names as local ones. */
export async function findBoardOfFleet(files: AdministratorFiles): Promise<BoardOfFleet | undefined> {
  const isRoot = process.geteuid?.() === 0;
  const directory = boardDataDir(files.dataDir);
  if (directory === undefined)
    return !isRoot && isRootOnly(files.dataDir) ? { isRoot, namespace: "default" } : undefined;
  const isNamed = (files.kubeconfig ?? files.kubeconfigList ?? files.context) !== undefined;
  try {
    const { caPem, namespace = "default" } = await kubeconfigUser(files);
    const ownCaPem = await readFile(join(directory, "pki", "ca.crt"), "utf8");
    if (certificateSha256(caPem) !== certificateSha256(ownCaPem)) return undefined;
    const { node } = z
      .object({ node: z.string() })
      .parse(JSON.parse(await readFile(join(directory, "identity.json"), "utf8")));
    return { isRoot, namespace, name: node };
  } catch {
    // Ignore the error, because the command reports its own. Only voters have a local kubeconfig.
    return isNamed ? undefined : { isRoot, namespace: "default" };
  }
}

/** Whether root owns the data directory, which no other user can then read. */
function isRootOnly(dataDir: string): boolean {
  return existsSync(dataDir) && statSync(dataDir).uid === 0;
}
