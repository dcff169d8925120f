import { expect, it } from "vitest";
import { ApiClient } from "#client/api-client.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { companionLabel } from "../contract/companions.ts";
import { manifestSourceResource } from "../contract/manifest-source.ts";
import { ownAccount } from "./own-account.ts";

const sources = "/apis/bramble.io/v1/namespaces/default/manifestsources";
const accounts = "/api/v1/namespaces/default/serviceaccounts";
const bindings = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings";

async function openFleet(labels: object) {
  const api = await TestApi.open();
  const client = new ApiClient(api.api.asTransport(administrator));
  await api.send("POST", accounts, { metadata: { name: "shop-git", labels } });
  await api.send("POST", bindings, {
    metadata: { name: "default:shop-git", labels },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "ServiceAccount", namespace: "default", name: "shop-git" }],
  });
  const reconcile = async (name: string) =>
    ownAccount(
      client,
      await client.get(manifestSourceResource, { namespace: "default", name }),
      new AbortController().signal,
    );
  return {
    async add(name: string) {
      const spec = { git: { url: "https://git.example.com/a.git" }, serviceAccountName: "shop-git" };
      await api.send("POST", sources, { metadata: { name }, spec });
      await reconcile(name);
    },
    async remove(name: string) {
      await api.send("DELETE", `${sources}/${name}`);
      await reconcile(name);
      const left = [`${sources}/${name}`, `${accounts}/shop-git`, `${bindings}/default:shop-git`];
      return Promise.all(left.map(async (path) => (await api.get(path)).status));
    },
  };
}

it("takes the rights away with the last source that uses them", async () => {
  const { add, remove } = await openFleet(Object.fromEntries([companionLabel]));
  await add("shop");
  await add("till");
  expect(await remove("shop")).toEqual([404, 200, 200]);
  expect(await remove("till")).toEqual([404, 404, 404]);
});

it("leaves an account that a person has made", async () => {
  const { add, remove } = await openFleet({});
  await add("shop");
  expect(await remove("shop")).toEqual([404, 200, 200]);
});
