/** A ManifestSource in a repository that also has files of other tools, placeholders and broken projects. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { changeFiles, type FileChanges } from "#test/support/git-server.ts";
import { configMap, openSourceFleet, type SourceFleet } from "#test/support/source-fleet.ts";

let fleet: SourceFleet;

beforeEach(async () => {
  fleet = await openSourceFleet();
  await fleet.addSource({ folder: fleet.home });
  await save({ "a.yaml": configMap("a"), "b.yaml": configMap("b") });
});
afterEach(() => fleet[Symbol.dispose]());

function save(changes: FileChanges): Promise<string> {
  changeFiles(fleet.home, changes);
  return fleet.round();
}

const both = { a: "1", b: "1" };
const deployments = "/apis/apps/v1/namespaces/default/deployments";

describe("files of other tools", () => {
  const foreign = {
    "renovate.json": '{"extends": ["config:recommended"]}',
    "tsconfig.json": '{\n  // Strict.\n  "compilerOptions": {"strict": true,},\n}',
    "dashboard.json": JSON.stringify({ panels: [{ apiVersion: "v1", kind: "query" }] }, undefined, 2),
    "package-lock.json": `{"a": "${"x".repeat(1_000_000)}"}`,
    "mkdocs.yml": "emoji: !!python/name:material.twemoji\nnav: [index.md]",
    "grafana.yaml": "apiVersion: 1\ndatasources: []",
    "drone.yml": "kind: pipeline\nsteps: []",
    "skaffold.yaml": "apiVersion: skaffold/v4beta6\nkind: Config",
    "playbook.yml": "- hosts: all\n  tasks:\n    - k8s:\n        definition: {apiVersion: v1, kind: Pod}",
    "vars.yml": "password: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  6162",
    "traefik.yml": "http:\n  services:\n    web: {loadBalancer: {}}",
    "homer.yml": "services:\n  - name: Media",
    "values.yaml": "web:\n  image: web:1",
    "chart/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0",
    "chart/templates/map.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ .Release.Name }}",
  };

  it("are passed over with a note, and do not stop pruning", async () => {
    expect(await save({ ...foreign, "b.yaml": null })).toMatch(/^Synced: .* 1 object\. Passed over: .* and 13 more$/);
    expect(await fleet.values()).toEqual({ a: "1" });
    await expect.poll(async () => (await fleet.events()).join()).toContain("PassedOver: chart: it is a Helm chart");
    const { transactions } = fleet.api.store;
    await fleet.changeLeader();
    await fleet.round();
    expect(fleet.api.store.transactions).toBe(transactions);
  });

  it("can be excluded", async () => {
    const broken = "apiVersion: v1";
    const files = { "x.tmpl.yaml": broken, "deep/y.tmpl.yaml": broken, "deep/docs/z.yaml": "", "old/a.yaml": broken };
    const others = { "deep/old/c.yaml": configMap("c"), gone: { link: "nowhere" } };
    expect(await save({ ...files, ...others })).toMatch(/^InvalidManifest: .* add it to spec.exclude$/);
    await fleet.change({ spec: { exclude: ["*.tmpl.yaml", "docs/", "/old/**", "gone", "./b.yaml"] } });
    expect(await fleet.round()).toMatch(/^Synced: .* 2 objects$/);
    expect(await fleet.values()).toEqual({ a: "1", c: "1" });
    for (const pattern of ["", "!a.yaml", "../a"])
      expect((await fleet.change({ spec: { exclude: [pattern] } })).body.message).toContain("spec.exclude[0]");
  });

  // The output of Helm 4's `helm template`, with the guide's options, for the chart that `helm create web` makes.
  it("may be a chart, beside what `helm template` has printed for it", async () => {
    const printed = readFileSync(join(import.meta.dirname, "../fixtures/helm-template.yaml"));
    const chart = { "chart/Chart.yaml": foreign["chart/Chart.yaml"] };
    expect(await save({ ...chart, "web.yaml": printed })).toMatch(/^Synced: .* 5 objects\. Passed over: chart /);
    expect((await fleet.api.get(`${deployments}/web`)).status).toBe(200);
  });
});

describe("a broken manifest", () => {
  it.each([
    ["without apiVersion", "kind: ConfigMap\nmetadata: {name: b}"],
    ["with keys in the wrong case", "ApiVersion: v1\nKind: ConfigMap"],
    ["without apiVersion, and with a tab", "kind: Pod\n\tspec: {}\n"],
    ["cut off", "apiVersion: v1\nki"],
    ["cut off as JSON", '{"apiVersion": "v1", "ki'],
    ["without spaces", "apiVersion:v1\nkind:ConfigMap"],
    ["in a list", "- {apiVersion: v1, kind: ConfigMap, metadata: {name: b}}"],
  ])("stops its commit, also under a new name: %s", async (_, text) => {
    expect(await save({ "a.yaml": configMap("a", "2"), "b.yaml": null, "c.yaml": text })).toMatch(/^InvalidM.*c.yaml:/);
    expect(await fleet.values()).toEqual(both);
  });

  it.each([
    ["an error page", "404: Not Found"],
    ["zeros", new Uint8Array(64)],
    ["an empty line", "\n"],
  ])("that has become %s stops its commit, until a person accepts that", async (_, content) => {
    await fleet.changeLeader();
    const said = await save({ "a.yaml": configMap("a", "2"), "b.yaml": content });
    expect(said).toMatch(/^InvalidManifest: .* lacks the ConfigMap b, and b.yaml, which had objects before, is passed/);
    expect(await fleet.values()).toEqual(both);
    await fleet.accept(said);
    await fleet.round();
    expect(await fleet.round()).toMatch(/^Synced/);
    expect(await fleet.values()).toEqual({ a: "2" });
  });

  it.each([
    ["c.yaml", new Uint8Array(64)],
    ["c.yaml", "\n"],
    ["c.json", "<html>Bad gateway</html>"],
    ["shop/c.yaml", configMap("b").replace("kind", "knid")],
  ])("is noticed when it moves to %s in the same commit (%#)", async (path, content) => {
    await save({ "shop/compose.yaml": "services: {web: {image: web}}" });
    expect(await save({ "b.yaml": null, [path]: content })).toContain(`${path}, which may be b.yaml under a new name`);
    expect(await fleet.values()).toEqual(both);
  });

  it("is noticed in the folder of a Compose project", async () => {
    await save({ "shop/compose.yaml": "services: {web: {image: web}}", "shop/c.yaml": configMap("c") });
    expect(await save({ "shop/c.yaml": configMap("c").replace("kind", "knid") })).toContain("lacks the ConfigMap c");
  });

  it("is noticed after a round with a refusal", async () => {
    const said = await save({ "b.yaml": null, "x.yaml": configMap("x").replace("ConfigMap", "Konfig") });
    expect(said).toMatch(/^Refused/);
    expect(await save({ "b.yaml": "oops", "x.yaml": null })).toContain("lacks the ConfigMap b");
  });

  it("at which an earlier release has stopped causes no pruning after the upgrade", async () => {
    await fleet.forgetFiles();
    expect(await save({ "b.yaml": "oops" })).toContain("b.yaml, which may have had objects before");
    expect(await save({ "b.yaml": configMap("b"), "renovate.json": "{}" })).toMatch(/^Synced/);
  });
});

it.each([
  ["Git LFS", `version https://git-lfs.github.com/spec/v1\r\noid sha256:${"a".repeat(64)}\r\nsize 12345\r\n`],
  ["git-crypt", Buffer.from("\0GITCRYPT\0\u0001\u0002\u0003\u0004")],
  ["Ansible Vault", "\uFEFF$ANSIBLE_VAULT;1.1;AES256\n61626364\n"],
  ["age", "-----BEGIN AGE ENCRYPTED FILE-----\nYWdl\n"],
])("a placeholder of %s is never used as content", async (tool, content) => {
  const refusal = (file: string) => new RegExp(`${file} is (only a pointer of|encrypted with) ${tool}`);
  expect(await save({ "b.yaml": content })).toMatch(refusal("^InvalidManifest: b.yaml"));
  await save({ "b.yaml": configMap("b"), "shop/data/model": content, "shop/unused.yml": content });
  for (const use of ["volumes: [./data/model:/model:ro]", "volumes: [./data:/data:ro]", "env_file: data/model"])
    expect(await save({ "shop/compose.yaml": `services: {web: {image: web, ${use}}}` })).toMatch(refusal("data/model"));
  expect((await fleet.api.get(deployments)).body.items).toEqual([]);
  expect(await save({ "shop/compose.yaml": "services: {web: {image: web}}" })).toMatch(/^Synced/);
});

describe("a Compose project with a mistake", () => {
  const project = (name: string, image: string) => ({
    [`${name}/compose.yaml`]: `services: {${name}: {image: "${image}"}}`,
  });
  const images = async () =>
    JSON.stringify((await fleet.api.get(deployments)).body.items).match(/(?<="image":")[^"]+/g);

  beforeEach(() => save({ ...project("shop", "shop:1"), ...project("wiki", "wiki:1") }));

  it("stops only itself, and pruning", async () => {
    const said = await save({ "shop/compose.yaml": "services: [", ...project("wiki", "wiki:2"), "b.yaml": null });
    expect(said).toMatch(/^Refused: .* shop\/compose.yaml:1: /);
    expect(await images()).toEqual(["shop:1", "wiki:2"]);
    expect(await fleet.values()).toEqual(both);
  });

  it("stops the commit if it includes other files, which must not start as projects", async () => {
    const said = await save({
      "shop/compose.yaml": "include: [db/compose.yaml]\nservices: [",
      ...project("shop/db", "d"),
    });
    expect(said).toMatch(/^InvalidManifest: shop\/compose.yaml:2/);
    expect(await images()).toEqual(["shop:1", "wiki:1"]);
  });
});

describe("Compose projects of a source that may create namespaces", () => {
  const project = (name: string) => ({
    [`${name}/compose.yaml`]: "services: {db: {image: db, volumes: [./data:/data]}}",
  });
  const namespaces = async (): Promise<string[]> =>
    (await fleet.api.get("/apis/apps/v1/deployments")).body.items.map(({ metadata }: Loose) => metadata.namespace);

  it("get namespaces of their own, and those that run stay where they are", async () => {
    await save(project("old"));
    await fleet.bind("cluster-admin", fleet.deployer, true);
    expect(await save({ ...project("photos"), ...project("wiki") })).toMatch(/^Synced/);
    expect(await namespaces()).toEqual(["default", "photos", "wiki"]);
    const { transactions } = fleet.api.store;
    await fleet.changeLeader();
    await fleet.round();
    expect(fleet.api.store.transactions).toBe(transactions);
    await save({ wiki: null });
    expect(await namespaces()).toEqual(["default", "photos"]);
    expect(await save({ ...project("wiki"), old: null, ...project("renamed") })).toMatch(/^Synced/);
    expect(await namespaces()).toEqual(["default", "photos", "wiki"]);
  });

  it("never enter a namespace that somebody else has made", async () => {
    await fleet.bind("cluster-admin", fleet.deployer, true);
    await fleet.create("/api/v1/namespaces", { metadata: { name: "wiki" } });
    expect(await save(project("wiki"))).toMatch(/^Synced/);
    expect(await namespaces()).toEqual(["default"]);
  });
});
