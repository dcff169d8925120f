import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { perBoardClaimsAnnotation } from "#api/rules/volumes/per-board-claims.ts";
import { voterOnlyRecord } from "#api/rules/voter-only.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { declaredFeatures } from "./contract/declared-features.ts";

const sets = "/apis/apps/v1/namespaces/default/daemonsets";
const previous = declaredFeatures.filter((name) => name !== "PerBoardClaims");
let test: TestApi;
beforeEach(async () => {
  test = await TestApi.open();
});

/** b1 is the voter. */
async function declare(board: string, names: readonly string[]): Promise<void> {
  await test.send("DELETE", `/api/v1/nodes/${board}`);
  const node = { metadata: { name: board }, status: { declaredFeatures: names } };
  expect((await test.send("POST", "/api/v1/nodes", node)).status).toBe(201);
}

function withVolume(metadata: object = {}) {
  const labels = { app: "db" };
  const template = {
    metadata: { labels, annotations: { [perBoardClaimsAnnotation]: "{}" } },
    spec: { containers: [{ name: "db", image: "db:1" }] },
  };
  return { metadata: { name: "db", ...metadata }, spec: { selector: { matchLabels: labels }, template } };
}

it("refuses a new feature while a voter has the previous release, and names the voter", async () => {
  await declare("b1", previous);
  const message = expect.stringContaining("need a newer release than 0.9.0 on every voter: first upgrade b1");
  expect(await test.send("POST", sets, withVolume())).toMatchObject({ status: 403, body: { message } });
});

it("warns of a plain board that has it", async () => {
  await declare("b1", declaredFeatures);
  await declare("b2", previous);
  const { status, warnings } = await test.send("POST", sets, withVolume());
  expect([status, warnings]).toEqual([
    201,
    expect.arrayContaining([expect.stringContaining("upgrade b2; until then")]),
  ]);
});

it("lets an object with the feature be changed and deleted after a voter has gone back", async () => {
  await test.send("POST", sets, withVolume());
  await declare("b1", previous);
  const changed = await test.send("PUT", `${sets}/db`, withVolume({ labels: { a: "b" } }));
  expect([changed.status, (await test.send("DELETE", `${sets}/db`)).status]).toEqual([200, 200]);
});

it("leaves a controller's objects alone", async () => {
  await declare("b1", previous);
  const ownerReferences = [{ apiVersion: "example.org/v1", kind: "Shop", name: "a", uid: "1", controller: true }];
  expect((await test.send("POST", sets, withVolume({ ownerReferences }))).status).toBe(201);
});

it.each([
  [previous, 403],
  [declaredFeatures, 201],
])("reads the record of a voter-only machine", async (features, status) => {
  const voterId = test.store.members[0]?.id ?? "";
  const record = voterOnlyRecord({ node: "b1", voterId, version: "0.9.0", features, health: [] });
  expect((await test.send("POST", "/api/v1/namespaces/kube-system/configmaps", record)).status).toBe(201);
  expect((await test.send("POST", sets, withVolume())).status).toBe(status);
});

it("refuses a Project, and a DaemonSet that would follow one", async () => {
  await declare("b1", previous);
  const marks = { labels: { "bramble.io/compose-project": "shop" }, annotations: { "bramble.io/applied": "1" } };
  const replies = [
    await test.send("POST", "/apis/bramble.io/v1/namespaces/default/projects", { metadata: { name: "shop" } }),
    await test.send("POST", sets, withVolume(marks)),
  ];
  const message = expect.stringContaining("the revisions of Compose projects need a newer release than 0.9.0");
  for (const reply of replies) expect(reply).toMatchObject({ status: 403, body: { message } });
});

it.each([
  ["has the previous release", true, "need a newer release than 0.9.0 on every voter: first upgrade b1"],
  ["does not serve Projects", false, "does not know the kind Project: first run `bramble upgrade`"],
])("`compose up` writes nothing while a voter %s", async (_, servesProjects, words) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "bramble-waiting-"));
  const file = join(folder.path, "compose.yaml");
  writeFileSync(file, "name: shop\nservices:\n  till: {image: till, deploy: {mode: global}}\n");
  await declare("b1", previous);
  const transport = test.api.asTransport(administrator);
  const request: typeof transport.request = ({ path, ...rest }, signal) =>
    transport.request({ ...rest, path: servesProjects ? path : path.replace("/projects", "/unknowns") }, signal);
  const connect = async () => connectionTo({ ...transport, request });
  const { code, err } = await brambleCommand(`compose up -f ${file}`, { actions: { connect } });
  expect([code, err]).toEqual([1, expect.stringContaining(words)]);
  expect(err).toContain("nothing is applied");
  expect((await test.get("/api/v1/namespaces/shop")).status).toBe(404);
});
