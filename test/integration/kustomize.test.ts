/** Kustomizations in a ManifestSource and with `-k`, built by the real program. */
import { readdirSync } from "node:fs";
import { delimiter, dirname } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles, type FileChanges } from "#test/support/git-server.ts";
import { ageKey, readEncrypted } from "#test/support/sops-files.ts";
import { configMap, kustomizeProgram, openSourceFleet, type SourceFleet } from "#test/support/source-fleet.ts";

let fleet: SourceFleet;

beforeEach(async () => {
  fleet = await openSourceFleet();
  await fleet.addSource({ folder: fleet.home });
});
afterEach(() => {
  fleet[Symbol.dispose]();
  vi.unstubAllEnvs();
});

function save(changes: FileChanges): Promise<string> {
  changeFiles(fleet.home, changes);
  return fleet.round();
}

const both = { a: "1", b: "1" };
const plain = { "a.yaml": configMap("a"), "b.yaml": configMap("b") };
const overlay = {
  "base/Kustomization": "resources: [a.yaml, b.yaml]",
  "base/a.yaml": Buffer.from(`\uFEFF${configMap("a")}---\n${configMap("c")}`.replaceAll("\n", "\r\n"), "utf16le"),
  "base/b.yaml": configMap("b"),
  "extra/kustomization.yml": "kind: Component\npatches: [{path: b.yaml}]",
  "extra/b.yaml": configMap("b", "patched"),
  "site/shared": { link: "../base" },
  "site/kustomization.yaml": `resources: [shared]
components: [../extra]
transformers: [patch-c.yaml]
namePrefix: north-
generatorOptions: {disableNameSuffixHash: true}
configMapGenerator: [{name: file, files: [value=conf/text]}, {name: env, envs: [.env]}]`,
  "site/patch-c.yaml": "apiVersion: builtin\nkind: PatchTransformer\nmetadata: {name: c}\npath: conf/c.yaml",
  "site/conf/c.yaml": configMap("c", "transformed"),
  "site/conf/text": "a\r\nb",
  "site/.env": "value=7",
};
const built = {
  "north-a": "1",
  "north-b": "patched",
  "north-c": "transformed",
  "north-env": "7",
  "north-file": "a\r\nb",
};

describe("a source", () => {
  it("builds an overlay beside plain manifests, follows its files, and keeps no copy", async () => {
    expect(await save({ ...overlay, "d.yaml": configMap("d") })).toMatch(/^Synced: .* 6 objects$/);
    expect(await fleet.values()).toEqual({ ...built, d: "1" });
    await save({ "site/.env": "value=8" });
    expect(await fleet.values()).toMatchObject({ "north-env": "8" });
    expect(readdirSync(fleet.directory)).toEqual([]);
  });

  it("prunes a file that the kustomization no longer names", async () => {
    await save({ ...plain, "kustomization.yaml": "resources: [a.yaml, b.yaml]" });
    expect(await save({ "kustomization.yaml": "resources: [a.yaml]" })).toContain("Passed over: b.yaml");
    expect(await fleet.values()).toEqual({ a: "1" });
  });

  it("changes nothing for a kustomization with a mistake", async () => {
    await save({ ...plain, "kustomization.yaml": "resources: [a.yaml, b.yaml]" });
    changeFiles(fleet.home, {
      ".x/loop/kustomization.yaml": "resources: [../..]",
      ".x/out": { link: "../.." },
      ".x/blank.yaml": "\n",
      ".x/broken.yaml": "a: b\n  c: d",
      ".x/model": "version https://git-lfs.github.com/spec/v1\n",
    });
    for (const [text, words] of [
      ["resources: ['https://me:hunter2@git.example/a.yaml']", "resources: https://git.example/a.yaml is a URL"],
      ["components: ['git@git.example:a/b']", "is a URL"],
      ["resources: [../other]", "resources: ../other is outside the folder"],
      ["secretGenerator: [{name: a, files: [a=/a]}]", "secretGenerator: /a is outside the folder"],
      ["resources: [.x/out]", "the link .x/out leads outside the folder"],
      ["resources: [.]", "makes the kustomization include itself"],
      ["resources: [.x/loop]", ".x/loop/kustomization.yaml: resources: ../.. makes the kustomization include itself"],
      ["resources: [c.yaml]", "c.yaml does not exist"],
      ["resources: [.x]", "the folder .x has no kustomization.yaml"],
      ["resources: [.x/blank.yaml]", ".x/blank.yaml is empty"],
      ["resources: [.x/broken.yaml]", ".x/broken.yaml:1: "],
      ["configMapGenerator: [{name: a, files: [.x/model]}]", ".x/model is only a pointer of Git LFS"],
      ["helmCharts: [{name: web}]", "Helm charts are not run"],
      ["", "kustomization.yaml is empty"],
      ["resorces: [a.yaml]", 'Kustomize refuses it: invalid Kustomization: json: unknown field "resorces"'],
    ] as const) {
      const said = await save({ "kustomization.yaml": text });
      expect(said).toMatch(/^InvalidManifest: /);
      expect(said).toContain(words);
    }
    expect(await fleet.values()).toEqual(both);
  });

  it.each(["resources: [a.yaml]", "resources: [a.yaml, b.yaml]\nnamePrefix: x-"])(
    "of an earlier release loses no object to the kustomization %j",
    async (text) => {
      await save(plain);
      await fleet.forgetFiles();
      const said = await save({ "kustomization.yaml": text });
      expect(said).toContain("kustomization.yaml is now built, which earlier releases did not do");
      expect(await fleet.values()).toEqual(both);
      await fleet.accept(said);
      expect(await fleet.round()).toMatch(/^Synced/);
      expect(await fleet.values()).not.toHaveProperty("b");
    },
  );

  it("of an earlier release changes nothing for a kustomization which that release has ignored", async () => {
    await save({ ...plain, "compose.yaml": "services: {web: {image: web}}" });
    await fleet.forgetFiles();
    const files = {
      "kustomization.yaml": "resources: [a.yaml, b.yaml]\npatches: [{path: .a}]",
      ".a": configMap("a", "2"),
    };
    expect(await save(files)).toContain("earlier releases did not build kustomization.yaml");
    fleet.state.hasKustomize = false;
    expect(await fleet.round()).toMatch(/^MissingProgram: .* spec.exclude$/);
    await fleet.change({ spec: { exclude: ["kustomization.yaml"] } });
    expect(await fleet.round()).toMatch(/^Synced/);
    expect(await fleet.values()).toEqual(both);
  });

  it("decrypts files before Kustomize changes them, and only into Secrets", async () => {
    const secrets = "/api/v1/namespaces/default/secrets";
    await fleet.create(secrets, { metadata: { name: "age" }, stringData: { "age.agekey": ageKey } });
    await fleet.change({ spec: { decryption: { secretName: "age" } } });
    const generated = "[{name: env, envs: [a.env], options: {disableNameSuffixHash: true}}]";
    const said = await save({
      "db.yaml": readEncrypted("secret.yaml"),
      "a.env": readEncrypted("project.env"),
      "kustomization.yaml": `resources: [db.yaml]\nnamePrefix: x-\nsecretGenerator: ${generated}`,
    });
    expect(said).toMatch(/^Synced/);
    expect((await fleet.api.get(`${secrets}/x-db`)).body.data.pin).toBe(btoa("0123"));
    expect((await fleet.api.get(`${secrets}/x-env`)).body.data.DB_LOGIN).toBe(btoa("hunter2"));
    expect(await save({ "kustomization.yaml": `configMapGenerator: ${generated}` })).toContain("a.env is encrypted");
  });

  it("says what to do while the program is missing, and goes on once it is installed", async () => {
    fleet.state.hasKustomize = false;
    const said = await save({ ...plain, "kustomization.yaml": "resources: [a.yaml, b.yaml]" });
    expect(said).toMatch(/^MissingProgram: kustomization.yaml needs the program kustomize, .*apt-get install/);
    fleet.state.canInstall = true;
    expect(await fleet.round()).toMatch(/^Synced/);
  });
});

describe("-k", () => {
  function bramble(line: string) {
    vi.stubEnv("PATH", [dirname(kustomizeProgram), process.env["PATH"]].join(delimiter));
    const connect = async () => connectionTo(fleet.api.api.asTransport(administrator));
    return brambleCommand(line.replace("HOME", fleet.home), { actions: { connect } });
  }

  it("applies, compares and deletes", async () => {
    changeFiles(fleet.home, overlay);
    expect(await bramble("apply -k HOME/site")).toMatchObject({ code: 0, err: "" });
    expect(await fleet.values()).toEqual(built);
    expect(await bramble("diff -k HOME/site")).toEqual({ code: 0, out: "", err: "" });
    await bramble("delete -k HOME/site");
    expect(await fleet.values()).toEqual({});
  });

  it.each([
    ["apply -k HOME/site", "site/kustomization.yaml: resources: ../../other is outside the repository"],
    ["apply -k HOME/site/kustomization.yaml", "-k takes the folder of a kustomization"],
    ["apply -k HOME/site -f a.yaml", "-k cannot be used with -f"],
    ["apply -k HOME", "has no kustomization.yaml"],
    ["apply -f HOME/site", "is a kustomization: name its folder with -k"],
    ["apply", "give a manifest with -f FILE"],
  ])("refuses `%s`", async (line, words) => {
    changeFiles(fleet.home, { ".git/HEAD": "", "site/kustomization.yaml": "resources: [../../other]" });
    expect((await bramble(line)).err).toContain(words);
  });
});
