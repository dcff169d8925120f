/** A Compose project whose objects release 0.6.0 has written, under today's leader and today's command. */

import { readFileSync, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { administrator, type Loose } from "#test/support/apiserver/test-api.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles, openGitServer } from "#test/support/git-server.ts";
import { configMap, mergePatch, openSourceFleet, type SourceFleet, sourcesPath } from "#test/support/source-fleet.ts";

const released: Loose = JSON.parse(readFileSync(join(import.meta.dirname, "../fixtures/format-3/source.json"), "utf8"));
const text: string = released.files["shop/compose.yaml"];
const apps = "/apis/apps/v1/namespaces/default";
const core = "/api/v1/namespaces/default";

const held = "The Compose project shop stays as an earlier release applied it";

let fleet: SourceFleet;

beforeEach(async () => {
  fleet = await openSourceFleet();
  changeFiles(fleet.home, released.files);
});
afterEach(() => fleet[Symbol.dispose]());

async function restoreObjects(manager: "bramble" | "bramble-source"): Promise<void> {
  for (const [path, stored] of Object.entries<Loose>(released.objects)) {
    const object = structuredClone(stored);
    if (manager === "bramble") delete object.metadata.annotations["bramble.io/source"];
    // The server added this field, and does so again. The applier must not own it.
    delete object.spec?.storageClassName;
    const reply = await fleet.api.send(
      "PATCH",
      `${path}?fieldManager=${manager}`,
      object,
      "application/apply-patch+yaml",
    );
    expect(reply.status, reply.body.message).toBe(201);
  }
}

async function restoreSource(): Promise<void> {
  await restoreObjects("bramble-source");
  await fleet.addSource({ folder: fleet.home });
  await fleet.api.send("PATCH", `${sourcesPath}/fleet/status`, { status: released.status }, mergePatch);
}

/** The uid and the content of everything that decides how the project runs. */
async function readProject() {
  const lists = [
    ...[`${apps}/deployments`, "/apis/batch/v1/jobs", "/apis/networking.k8s.io/v1/networkpolicies"],
    ...[`${core}/services`, `${core}/secrets`, `${core}/persistentvolumeclaims`],
  ];
  const replies = await Promise.all(lists.map((path) => fleet.api.get(path)));
  return replies.flatMap(({ body }) => body.items.map(({ metadata, spec, data }: Loose) => [metadata.uid, spec, data]));
}

const readRules = async () =>
  (await fleet.api.get(`${apps}/deployments/web`)).body.metadata.annotations["bramble.io/compose-rules"];

it("a source leaves the project as it is, also after other changes and under another leader, until its file changes", async () => {
  await restoreSource();
  const before = await readProject();
  expect(await fleet.round()).toMatch(/^Synced: .* 10 objects\. The Compose project shop stays as an earlier release/);
  await expect.poll(async () => (await fleet.events()).join()).toContain("ComposeChange: After that, ");
  changeFiles(fleet.home, { "other.yaml": configMap("other") });
  expect(await fleet.round()).toContain("11 objects");
  await fleet.changeLeader();
  await fleet.round();
  expect(await readProject()).toEqual(before);
  await fleet.api.send("DELETE", `${core}/services/db`);
  await fleet.round();
  expect((await fleet.api.get(`${core}/services/db`)).status).toBe(200);
  changeFiles(fleet.home, { "shop/compose.yaml": text.replace("image: db", "image: db:2") });
  expect(await fleet.round()).toMatch(/^Synced: (?!.*earlier release)/);
  expect(await readRules()).toBeDefined();
  const { items } = (await fleet.api.get(`${core}/persistentvolumeclaims`)).body;
  expect(items.map(({ metadata }: Loose) => metadata.name)).toEqual(["db", "folder-data"]);
});

it("a git source holds the project through other commits, and through a mistake that is taken back", async () => {
  using server = await openGitServer();
  const revision = server.push(released.files);
  await restoreObjects("bramble-source");
  await fleet.create(`${core}/secrets`, { metadata: { name: "git" }, stringData: server.secret });
  await fleet.addSource({ git: { url: server.url, branch: "main", secretName: "git" } });
  await fleet.api.send(
    "PATCH",
    `${sourcesPath}/fleet/status`,
    { status: { ...released.status, revision } },
    mergePatch,
  );
  const before = await readProject();
  expect(await fleet.round()).toContain(held);
  server.push({ "other.yaml": configMap("other") });
  expect(await fleet.round()).toContain(held);
  server.push({ "shop/compose.yaml": text.replace("[back]", "[bakc]") });
  expect(await fleet.round()).toMatch(/^Refused: .*bakc/);
  server.push(released.files);
  expect(await fleet.round()).toContain(held);
  expect(await readProject()).toEqual(before);
  server.push({ "shop/compose.yaml": text.replace("image: db", "image: db:2") });
  expect(await fleet.round()).toMatch(/^Synced: (?!.*earlier release)/);
  expect(await readRules()).toBeDefined();
});

it("a leader with another copy of the folder asks for a check that leaves the project held", async () => {
  await restoreSource();
  const appliedTime = new Date(statSync(fleet.home).ctimeMs + 1_000).toISOString();
  const status = { origin: `b2:${fleet.home}`, appliedTime };
  await fleet.api.send("PATCH", `${sourcesPath}/fleet/status`, { status }, mergePatch);
  expect(await fleet.round()).toMatch(/^Outdated: b1:\S+ cannot be compared with b2:.*: touch \S+$/);
  const touchFolder = () => {
    utimesSync(fleet.home, new Date(), new Date());
    return fleet.round();
  };
  await expect.poll(touchFolder, { timeout: 10_000, interval: 500 }).toContain(held);
});

it("a source overwrites neither an object that a person has created, nor a project of the same name", async () => {
  await fleet.create(`${core}/secrets`, { metadata: { name: "db-environment" }, stringData: { by: "hand" } });
  await fleet.addSource({ folder: fleet.home });
  expect(await fleet.round()).toMatch(/^Refused: .*the Secret db-environment exists already/);
  await fleet.api.send("DELETE", `${core}/secrets/db-environment`);
  await restoreObjects("bramble");
  const before = await readProject();
  changeFiles(fleet.home, { "shop/compose.yaml": "services: {till: {image: till}}" });
  expect(await fleet.round()).toMatch(/^Refused: .*another project of this name has other services/);
  expect(await readProject()).toEqual(before);
});

it("a source applies today's rules once a person accepts them", async () => {
  await restoreSource();
  const [, revision] = /accept=(\w+)/.exec(await fleet.round()) ?? [];
  expect(await readRules()).toBeUndefined();
  await fleet.change({ metadata: { annotations: { "bramble.io/accept": revision } } });
  await fleet.round();
  expect(await fleet.round()).toMatch(/^Synced: (?!.*earlier release)/);
  expect(await readRules()).toBeDefined();
});

it("the first apply after the upgrade says what will behave otherwise, and later ones do not", async () => {
  await restoreObjects("bramble");
  const actions = { connect: async () => connectionTo(fleet.api.api.asTransport(administrator)) };
  const bramble = (word: string) => brambleCommand(`${word} -n default -f ${fleet.home}/shop`, { actions });
  const { changes } = converted(text);
  expect(changes).not.toEqual([]);
  const { err: unchanged } = await bramble("diff");
  changeFiles(fleet.home, { "shop/compose.yaml": text.replace("image: web", "image: web:2") });
  const { err: edited } = await bramble("apply");
  for (const err of [unchanged, edited])
    expect(err.match(/changed since an earlier release applied this file/g)).toHaveLength(changes.length);
  expect(unchanged).not.toMatch(/this apply restarts .*web/);
  expect(edited).toMatch(/this apply restarts .*web/);
  expect(await bramble("apply")).toMatchObject({ code: 0, err: expect.not.stringContaining("earlier release") });
});

function compose(line: string) {
  const actions = { connect: async () => connectionTo(fleet.api.api.asTransport(administrator)) };
  return brambleCommand(`compose ${line}`, { actions });
}

it("the commands work on the project, and say that its source takes a change back", async () => {
  await restoreSource();
  const [, revision] = /accept=(\w+)/.exec(await fleet.round()) ?? [];
  await fleet.change({ metadata: { annotations: { "bramble.io/accept": revision } } });
  await fleet.round();
  expect((await compose("ls")).out).toMatch(/shop +default .* ManifestSource default\/fleet/);
  expect(await compose("-p shop stop db")).toEqual({
    code: 0,
    out: "db stopped\n",
    err: expect.stringMatching(/the ManifestSource default\/fleet .* takes this change back in its next round/),
  });
  await fleet.round();
  expect((await fleet.api.get(`${apps}/deployments/db`)).body.spec.replicas).toBe(1);
});

it("down -v deletes the claims of an earlier release only with the project's file", async () => {
  await restoreSource();
  await fleet.round();
  expect((await compose("-p shop down -v")).out).toContain(
    "The data stays in these claims of default: db, folder-data",
  );
  expect((await compose(`-f ${fleet.home}/shop down -v`)).out).toContain('persistentvolumeclaim "db" deleted');
});

/** Applies the project as release 0.8.0 did: it passed `text` on, where the file has `written`. */
async function applyWithRules3(written: string, text: string): Promise<void> {
  const writeFile = (id: string) =>
    changeFiles(fleet.home, {
      "shop/compose.yaml": `services: {web: {image: web, restart: always, environment: {ID: '${id}', PASSWORD: hunter2}}}`,
    });
  writeFile(text);
  await fleet.addSource({ folder: fleet.home });
  expect(await fleet.round()).toMatch(/^Synced/);
  const path = `${apps}/deployments/web`;
  const metadata = { annotations: { "bramble.io/compose-rules": "3" } };
  await fleet.api.send("PATCH", path, { metadata }, mergePatch);
  writeFile(written);
  await fleet.changeLeader();
}

const readTemplate = async () => (await fleet.api.get(`${apps}/deployments/web`)).body.spec.template;

it("a source holds a project of 0.8.0 whose templates now get values", async () => {
  await applyWithRules3("{{.Node.Hostname}}", "{{`{{.Node.Hostname}}`}}");
  const before = await readTemplate();
  expect(await fleet.round()).toContain(held);
  expect(await readTemplate()).toEqual(before);
});

it("a source holds a project of 0.9.0 whose global service has a volume and a password", async () => {
  const db = "{image: db, environment: {PASSWORD: hunter2}, volumes: [data:/data], deploy: {mode: global}}";
  changeFiles(fleet.home, { "shop/compose.yaml": `services: {db: ${db}}\nvolumes: {data: }` });
  await fleet.addSource({ folder: fleet.home });
  expect(await fleet.round()).toMatch(/^Synced/);
  const metadata = { annotations: { "bramble.io/compose-rules": "4" } };
  await fleet.api.send("PATCH", `${apps}/daemonsets/db`, { metadata }, mergePatch);
  await fleet.changeLeader();
  expect(await fleet.round()).toContain(held);
});
