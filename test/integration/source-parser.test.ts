/** A source's files are parsed by a process of the real program, within limits. */
import { join } from "node:path";
import { expect, it } from "vitest";
import { type ParserLimits, parserProcess } from "#capabilities/sources/linux/parser-process.ts";
import type { SourceParser } from "#capabilities/sources/linux/source-content.ts";
import { changeFiles, type FileChanges } from "#test/support/git-server.ts";
import { ageKey, readEncrypted } from "#test/support/sops-files.ts";
import { configMap, openSourceFleet } from "#test/support/source-fleet.ts";

const program = [process.execPath, join(import.meta.dirname, "../../src/daemon/main.ts")] as const;

async function openWithFiles(parse: SourceParser, files: FileChanges) {
  const fleet = await openSourceFleet(parse);
  changeFiles(fleet.home, files);
  await fleet.addSource({ folder: fleet.home });
  return fleet;
}

it("the process finds the objects and the mistakes, and is started only after a change", async () => {
  let starts = 0;
  const parse: SourceParser = (request, signal) => {
    starts += 1;
    return parserProcess(program)(request, signal);
  };
  using fleet = await openWithFiles(parse, {
    "maps/kustomization.yaml": "resources: [map.yaml]",
    "maps/map.yaml": configMap("a"),
    "shop/compose.yaml": "services: {web: {image: web:$TAG, cgroup_parent: a}}",
    "shop/.env": "TAG=1",
  });
  expect(await fleet.round()).toMatch(/^Synced: .* 6 objects\. .*shop\/compose.yaml:1: cgroup_parent has no effect/);
  await fleet.round();
  expect(starts).toBe(1);
  changeFiles(fleet.home, { "shop/.env": "T G=1" });
  expect(await fleet.round()).toMatch(/^Refused: .* shop\/.env:1: this line is not NAME=value/);
  await fleet.round();
  expect(starts).toBe(2);
}, 120_000);

it("the process decrypts with the keys of the source's Secret", async () => {
  using fleet = await openWithFiles(parserProcess(program), { "db.yaml": readEncrypted("secret.yaml") });
  const secrets = "/api/v1/namespaces/default/secrets";
  await fleet.create(secrets, { metadata: { name: "age" }, stringData: { "age.agekey": ageKey } });
  await fleet.change({ spec: { decryption: { secretName: "age" } } });
  expect(await fleet.round()).toMatch(/^Synced/);
  expect((await fleet.api.get(`${secrets}/db`)).body.data.pin).toBe(btoa("0123"));
}, 120_000);

/** Eight projects whose syntax trees are as large as 250 kB allow. */
const wideFile = `x-lists: [${"[],".repeat(80_000)}]\nservices: {a: {image: a}}`;
const wideProjects = Object.fromEntries(Array.from("abcdefgh", (name) => [`${name}/compose.yaml`, wideFile]));

it.each<[string, ParserLimits]>([
  ["1 s of processor time", { processorSeconds: 1, heapMb: 256 }],
  ["30 MB of memory", { processorSeconds: 10, heapMb: 30 }],
])(
  "a source that takes more than %s is refused",
  async (words, limits) => {
    using fleet = await openWithFiles(parserProcess(program, limits), wideProjects);
    expect(await fleet.round()).toContain(`TooLarge: reading the files takes more than ${words}`);
  },
  120_000,
);

it("a process that fails is named, and started again in the next round", async () => {
  let command: Parameters<typeof parserProcess>[0] = ["false"];
  using fleet = await openWithFiles((...args) => parserProcess(command)(...args), { "map.yaml": configMap("a") });
  expect(await fleet.round()).toContain("Unreachable: the process that reads the files has failed (exit status 1)");
  command = ["sh", "-c", "kill -KILL $$"];
  expect(await fleet.round()).toMatch(/^Unreachable: .* the leader has too little memory/);
  command = program;
  expect(await fleet.round()).toMatch(/^Synced/);
}, 120_000);
