/** `bramble diff` and `bramble apply --prune`, against an API server in this process. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";

let home: string;
let fleet: TestApi;

const object = (kind: string, name: string, rest = "", app = "shop") =>
  `apiVersion: v1\nkind: ${kind}\nmetadata: {name: ${name}, labels: {app: ${app}}}\n${rest}\n`;
const claim = "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}";
const configMaps = "/api/v1/namespaces/default/configmaps";
const names = async () =>
  (await fleet.get(configMaps)).body.items.map(({ metadata }: { metadata: { name: string } }) => metadata.name);

function bramble(line: string) {
  const connect = async () => connectionTo(fleet.api.asTransport(administrator));
  return brambleCommand(`${line} -f ${home}`, { actions: { connect } });
}

beforeEach(async () => {
  fleet = await TestApi.open();
  home = mkdtempSync(join(tmpdir(), "bramble-diff-"));
  changeFiles(home, {
    "a.yaml": object("ConfigMap", "a", "data: {colour: red}"),
    "B.YML": object("ConfigMap", "b"),
    "c.yaml": object("ConfigMap", "c", "", "till"),
    "data.yaml": object("PersistentVolumeClaim", "data", claim),
    "key.yaml": object("Secret", "key", "stringData: {kept: hunter1, changed: hunter2}"),
  });
  await bramble("apply");
  await fleet.send("POST", configMaps, { metadata: { name: "by-hand", labels: { app: "shop" } } });
});
afterEach(() => rmSync(home, { recursive: true }));

it("diff is silent and exits with 0 when nothing would change", async () => {
  expect(await bramble("diff --prune --all")).toEqual({ code: 0, out: "", err: "" });
});

it("diff shows what is changed, new and pruned, exits with 1, and writes nothing", async () => {
  changeFiles(home, {
    "a.yaml": object("ConfigMap", "a", "data: {colour: blue}"),
    "B.YML": null,
    "d.yaml": object("ConfigMap", "d"),
  });
  const { transactions } = fleet.store;
  const { code, out, err } = await bramble("diff --prune -l app=shop");
  expect({ code, err }).toEqual({ code: 1, err: "" });
  expect(out).toContain(
    "+++ merged/default/configmap/a\n@@ -1,6 +1,6 @@\n apiVersion: v1\n data:\n-  colour: red\n+  colour: blue\n",
  );
  expect(out).toContain("--- /dev/null\n+++ merged/default/configmap/d\n");
  expect(out).toContain("--- live/default/configmap/b\n+++ /dev/null\n");
  expect(fleet.store.transactions).toBe(transactions);
});

it("diff shows which values of a Secret change, but none of them", async () => {
  const annotations = { "kubectl.kubernetes.io/last-applied-configuration": '{"stringData":{"kept":"hunter1"}}' };
  const path = "/api/v1/namespaces/default/secrets/key";
  await fleet.send("PATCH", path, { metadata: { annotations } }, "application/merge-patch+json");
  const inNewNamespace = object("Secret", "new, namespace: shop", "stringData: {a: hunter4}");
  changeFiles(home, {
    "key.yaml": object("Secret", "key", "stringData: {kept: hunter1, changed: hunter3}"),
    "new.yaml": `${object("Namespace", "shop")}---\n${inNewNamespace}`,
  });
  const changed = (await bramble("diff")).out;
  expect(changed).toContain('-  changed: "*** (before)"\n+  changed: "*** (after)"\n   kept: "***"\n');
  changeFiles(home, { "key.yaml": null });
  const pruned = (await bramble("diff --prune --all")).out;
  expect(pruned).toContain("--- live/default/secret/key\n+++ /dev/null");
  expect(changed + pruned).not.toMatch(/hunter|aHVudGVy/);
});

it("diff shows a change that apply would have to force", async () => {
  await fleet.send("PATCH", `${configMaps}/a`, { data: { colour: "green" } }, "application/merge-patch+json");
  const { code, out, err } = await bramble("diff");
  expect([code, out.includes("-  colour: green"), err.includes("--force-conflicts")]).toEqual([1, true, true]);
});

it("diff exits with 2 for any error", async () => {
  expect(await bramble("diff --prnue")).toMatchObject({ code: 2, err: expect.stringContaining("--prnue") });
  changeFiles(home, { "a.yaml": "a: b: c" });
  expect(await bramble("diff")).toMatchObject({ code: 2, err: expect.stringContaining("a.yaml") });
});

it("apply prunes what it applied earlier and the selector matches, but no claim", async () => {
  changeFiles(home, { "B.YML": null, "c.yaml": null, "data.yaml": null });
  expect((await bramble("apply --prune -l app=shop --dry-run=server")).out).toContain("b pruned (server dry run)");
  expect(await bramble("apply --prune -l app=shop")).toEqual({
    code: 0,
    out: "configmap/a unchanged\nsecret/key unchanged\nconfigmap/b pruned\n",
    err: expect.stringContaining("persistentvolumeclaim/data has left the manifests, and is not pruned"),
  });
  expect(await names()).toEqual(["a", "by-hand", "c"]);
  await bramble("apply --prune --all");
  expect(await names()).toEqual(["a", "by-hand"]);
  expect((await fleet.get("/api/v1/namespaces/default/persistentvolumeclaims/data")).status).toBe(200);
});

it.each([
  ["--prune", {}, "--prune needs either -l"],
  ["--prune -l app=till", {}, "no object of the manifests has the labels app=till"],
  ["--prune --all", { "z.yaml": object("ConfigMap", "z", "dta: {}") }, "unknown field"],
])("apply %s prunes nothing after a mistake", async (options, files, words) => {
  changeFiles(home, { "B.YML": null, "c.yaml": null, ...files });
  expect(await bramble(`apply ${options}`)).toMatchObject({ code: 1, err: expect.stringContaining(words) });
  expect(await names()).toEqual(["a", "b", "by-hand", "c"]);
});
