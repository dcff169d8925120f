/** A ManifestSource in a lab, whose repository is on the machine's end of the lab's LAN. */
import { type FileChanges, type GitServer, openGitServer } from "#test/support/git-server.ts";
import type { Lab } from "./lab.ts";
import { uplinkAddress } from "./lab-names.ts";
import { waitUntil } from "./wait-until.ts";

export const sourceIntervalSeconds = 5;

/** Returns once `files` are applied. Disposing of it deletes the source, and leaves its objects. */
export async function addLabSource(
  lab: Lab,
  files: FileChanges,
  namespace = "default",
): Promise<GitServer & AsyncDisposable> {
  const [address = ""] = uplinkAddress(lab.record.subnet).split("/");
  const server = await openGitServer(address);
  const commit = server.push(files);
  const metadata = { name: "git", namespace };
  const git = { url: server.url, secretName: "git" };
  const items = [
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    { apiVersion: "v1", kind: "Secret", metadata, stringData: server.secret },
    {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "RoleBinding",
      metadata,
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "edit" },
      subjects: [{ kind: "ServiceAccount", name: "git", namespace }],
    },
    {
      apiVersion: "bramble.io/v1",
      kind: "ManifestSource",
      metadata,
      spec: { git, serviceAccountName: "git", intervalSeconds: sourceIntervalSeconds },
    },
  ];
  await lab.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await waitUntil("the first commit is applied", 60_000, async () =>
    new RegExp(`${commit.slice(0, 10)} +Synced`).test(await lab.kubectl(["get", "manifestsources", "-n", namespace])),
  );
  return {
    ...server,
    async [Symbol.asyncDispose]() {
      server[Symbol.dispose]();
      await lab.kubectl(["delete", "manifestsource", "git", "-n", namespace]);
    },
  };
}
