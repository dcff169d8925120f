import { expect, it } from "vitest";
import { TestApi } from "#test/support/apiserver/test-api.ts";
import { buildHoldPatch, holdReasons } from "../../contract/claim-holds.ts";

it("kubectl replace with an earlier export of a claim keeps a hold that has an owner", async () => {
  const fleet = await TestApi.open();
  const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  const { body: exported } = await fleet.send("POST", claims, { metadata: { name: "db" }, spec });
  const patch = buildHoldPatch(exported, { ...holdReasons.move("b2"), owner: { id: "a1" } });
  const { body: held } = await fleet.send("PATCH", `${claims}/db`, patch, "application/merge-patch+json");
  const earlier = { ...exported, metadata: { ...exported.metadata, resourceVersion: held.metadata.resourceVersion } };
  const { body } = await fleet.send("PUT", `${claims}/db?fieldManager=kubectl-replace`, earlier);
  expect(body).toMatchObject({ metadata: { annotations: held.metadata.annotations }, spec: { hold: { id: "a1" } } });
});
