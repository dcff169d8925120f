/** Finds the kubeconfigs that `bramble boards add` and `bramble card sign-in` save in the user's home. */
import { readdir } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { ignoreMissingPath } from "#lib/errors.ts";

export function kubeDirectory(): string {
  return join(homedir(), ".kube");
}

export function savedKubeconfigPath(fleet: string): string {
  return join(kubeDirectory(), `bramble-${fleet}.yaml`);
}

/** Returns the paths of the saved kubeconfigs, sorted by name. */
export async function listSavedKubeconfigs(): Promise<readonly string[]> {
  const names = (await readdir(kubeDirectory()).catch(ignoreMissingPath)) ?? [];
  return names
    .filter((name) => /^bramble-.+\.yaml$/.test(name))
    .sort()
    .map((name) => join(kubeDirectory(), name));
}
