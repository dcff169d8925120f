/** Reads the fleet as the holder of a role. */
import { collectionPath } from "#api/resource-path.ts";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import type { Loose, TestApi } from "./test-api.ts";

const rbac = "rbac.authorization.k8s.io";

/** Returns the text of all objects that an account with this ClusterRole may list. */
export async function readEverything(test: TestApi, role: string): Promise<string> {
  const account = { namespace: "default", name: role.replace(":", "-") };
  // A test may run without the controller that fills an aggregated role.
  const { items = [] } = (
    await test.get(`/apis/${rbac}/v1/clusterroles?labelSelector=${rbac}/aggregate-to-${account.name}`)
  ).body;
  for (const name of [role, ...items.map(({ metadata }: Loose) => metadata.name)])
    await test.send("POST", `/apis/${rbac}/v1/clusterrolebindings`, {
      metadata: { generateName: "reader-" },
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name },
      subjects: [{ kind: "ServiceAccount", ...account }],
    });
  const api = accountTransport(test.api, account);
  const replies = builtInKinds.resources.map((kind) => api.request({ method: "GET", path: collectionPath(kind) }));
  return JSON.stringify((await Promise.all(replies)).flatMap(({ status, body }) => (status === 200 ? [body] : [])));
}
