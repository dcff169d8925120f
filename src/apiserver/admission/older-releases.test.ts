import { beforeEach, describe, expect, it } from "vitest";
import { voterOnlyRecord } from "#api/rules/voter-only.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";

const deployments = "/apis/apps/v1/namespaces/default/deployments";
const policies = "/apis/bramble.io/v1/rolloutpolicies";
const policy = { metadata: { name: "careful" }, spec: {} };
let test: TestApi;
beforeEach(async () => {
  test = await TestApi.open();
});

/** b1 is the voter. */
async function runs(board: string, version: string, declaredFeatures?: readonly string[]): Promise<void> {
  await test.send("DELETE", `/api/v1/nodes/${board}`);
  const status = { nodeInfo: { kubeletVersion: `v1.34.0+bramble.${version}` }, declaredFeatures };
  expect((await test.send("POST", "/api/v1/nodes", { metadata: { name: board }, status })).status).toBe(201);
}

function deployment(container: object = {}, metadata: object = {}) {
  const labels = { app: "a" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "a", image: "i:1", ...container }] } };
  return { metadata: { name: "a", ...metadata }, spec: { selector: { matchLabels: labels }, template } };
}

describe("a feature that is newer than", () => {
  it("a voter is refused, with the voter's name", async () => {
    await runs("b1", "0.1.0");
    const message = expect.stringContaining(
      "safe rollouts need release 0.5.0 or newer on every voter: first upgrade b1",
    );
    const annotations = { "bramble.io/auto-rollback": "true" };
    expect(await test.send("POST", policies, policy)).toMatchObject({ status: 403, body: { message } });
    expect(await test.send("POST", deployments, deployment({}, { annotations }))).toMatchObject({ body: { message } });
    const restartPolicyRules = [{ action: "Restart", exitCodes: { operator: "In", values: [1] } }];
    expect((await test.send("POST", deployments, deployment({ restartPolicyRules }))).status).toBe(403);
  });

  it("a voter is refused for an export's finalizer, which that voter would never remove", async () => {
    const exports = "/apis/bramble.io/v1/telemetryexports";
    const metadata = { name: "broker", finalizers: ["bramble.io/retained-topics"] };
    const held = { metadata, spec: { url: "mqtt://127.0.0.1" } };
    await runs("b1", "0.8.0");
    expect((await test.send("POST", exports, held)).status).toBe(403);
    await runs("b1", "0.9.0");
    expect((await test.send("POST", exports, held)).status).toBe(201);
  });

  it("a voter leaves a controller's objects alone", async () => {
    await runs("b1", "0.5.0");
    const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
    const metadata = { name: "a", annotations: { "bramble.io/copies": "1" } };
    expect((await test.send("POST", claims, { metadata, spec })).status).toBe(403);
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "StatefulSet", name: "a", uid: "1", controller: true }];
    expect((await test.send("POST", claims, { metadata: { ...metadata, ownerReferences }, spec })).status).toBe(201);
  });

  it("a plain board is taken with a warning", async () => {
    await runs("b1", "0.5.0");
    await runs("b2", "0.1.0");
    const warnings = [expect.stringContaining("upgrade b2; until then")];
    expect(await test.send("POST", policies, policy)).toMatchObject({ status: 201, warnings });
  });

  it("a voter that has gone back can still be changed and deleted", async () => {
    await test.send("POST", policies, policy);
    await runs("b1", "0.1.0");
    const changed = await test.send("PUT", `${policies}/careful`, {
      ...policy,
      metadata: { name: "careful", labels: { a: "b" } },
    });
    expect([changed.status, (await test.send("DELETE", `${policies}/careful`)).status]).toEqual([200, 200]);
  });
});

describe("the names that a machine declares overrule its version", () => {
  it("on a Node", async () => {
    await runs("b1", "9.0.0", ["Devices"]);
    expect((await test.send("POST", policies, policy)).status).toBe(403);
    await runs("b1", "0.1.0", ["OfALaterRelease", "SafeRollouts"]);
    await runs("b2", "9.0.0", ["Devices"]);
    const warnings = [expect.stringContaining("upgrade b2; until then")];
    expect(await test.send("POST", policies, policy)).toMatchObject({ status: 201, warnings });
  });

  it.each([
    ["9.0.0", ["Devices"], 403],
    ["0.1.0", ["Devices", "SafeRollouts"], 201],
    ["0.1.0", undefined, 403],
  ])("in the record of a voter-only machine of %s with %j", async (version, features, status) => {
    const voterId = test.store.members[0]?.id ?? "";
    const record = voterOnlyRecord({ node: "b1", voterId, version, features, health: [] });
    expect((await test.send("POST", "/api/v1/namespaces/kube-system/configmaps", record)).status).toBe(201);
    expect((await test.send("POST", policies, policy)).status).toBe(status);
  });
});

describe("a template", () => {
  const linksOf = async (method: "POST" | "PUT", body: object) =>
    (await test.send(method, method === "POST" ? deployments : `${deployments}/a`, body)).body.spec.template.spec
      .enableServiceLinks;

  it("gets the default of a voter from before 0.5.0", async () => {
    await runs("b1", "0.1.0");
    expect(await linksOf("POST", deployment())).toBe(true);
  });

  it("that is stored without it stays so until it changes", async () => {
    await runs("b1", "0.6.0.20270102093000");
    expect(await linksOf("POST", deployment())).toBeUndefined();
    await runs("b1", "0.1.0");
    expect(await linksOf("PUT", deployment({}, { labels: { a: "b" } }))).toBeUndefined();
    expect(await linksOf("PUT", deployment({ image: "i:2" }))).toBe(true);
  });
});
