import { beforeEach, expect, it } from "vitest";
import { TestApi } from "#test/support/apiserver/test-api.ts";

const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
let fleet: TestApi;

beforeEach(async () => {
  fleet = await TestApi.open();
  for (const allowVolumeExpansion of [true, false]) {
    const metadata = { name: allowVolumeExpansion ? "grows" : "fixed" };
    const body = { metadata, provisioner: "bramble.io/local", allowVolumeExpansion };
    await fleet.send("POST", "/apis/storage.k8s.io/v1/storageclasses", body);
  }
});

it.each([
  ["grows", "Bound", 200, undefined],
  ["grows", "Pending", 422, /immutable after creation except resources.requests .* for bound claims/],
  ["fixed", "Bound", 403, /only dynamically provisioned pvc can be resized and the storageclass/],
])("a claim of the class %s that is %s may grow: %i", async (storageClassName, phase, status, message) => {
  const spec = (storage: string) => ({
    accessModes: ["ReadWriteOnce"],
    storageClassName,
    volumeName: "v",
    resources: { requests: { storage } },
  });
  const { body } = await fleet.send("POST", claims, { metadata: { name: "data" }, spec: spec("1Gi") });
  const bound = await fleet.send("PUT", `${claims}/data/status`, { ...body, status: { phase } });
  const grown = await fleet.send("PUT", `${claims}/data`, { ...bound.body, spec: spec("2Gi") });
  expect(grown.status).toBe(status);
  if (message !== undefined) expect(grown.body.message).toMatch(message);
});
