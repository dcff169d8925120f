/** Says how a command gets a fleet. The advice depends on the machine, whose files are below `root`. */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { defaultDataDir } from "#cli/shared-options.ts";
import { FleetDirectory } from "../fleet-directory.ts";
import { hasServiceUnit } from "../service-unit.ts";
import { listSavedKubeconfigs } from "./saved-kubeconfigs.ts";

export async function explainMissingKubeconfig(dataDir: string, root = "/"): Promise<string> {
  // A laptop may have saved several, and a new terminal no longer has `KUBECONFIG`.
  const saved = await listSavedKubeconfigs().catch(() => []);
  if (saved.length > 0) return `no fleet is chosen: set KUBECONFIG to ${saved.join(" or ")}, or give --kubeconfig`;
  if (isLaptop(dataDir, root)) {
    const itself = process.platform === "linux" ? ". `sudo bramble init` makes this machine itself a board" : "";
    const existing = "For an existing fleet, fill ~/.kube/config with what `bramble kubeconfig` prints on a voter";
    return `this machine knows no fleet yet: run \`bramble boards add USER@HOST\` with a board that you reach by SSH, or give --kubeconfig. ${existing}${itself}`;
  }
  const directory = new FleetDirectory(dataDir);
  if (!existsSync(join(root, resolve(dataDir), "identity.json")))
    return `${directory.noFleetMessage}; or give --kubeconfig`;
  return "this board has no administrator's kubeconfig: run this with sudo on a voter, or give --kubeconfig";
}

/** Whether nothing shows that this machine is a board, or is about to become one. */
export function isLaptop(dataDir: string, root: string): boolean {
  if (process.platform !== "linux") return true;
  return dataDir === defaultDataDir && !existsSync(join(root, dataDir)) && !hasServiceUnit(root);
}
