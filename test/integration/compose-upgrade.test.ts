/** Compose projects after an upgrade: from stored objects and a status without records, and under another converter. */

import { readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { parseSource } from "#capabilities/sources/linux/parse-source.ts";
import type { SourceParser } from "#capabilities/sources/linux/source-content.ts";
import { ApiClient } from "#client/api-client.ts";
import { composeProjects } from "#migrations/steps/12-compose-projects.ts";
import { administrator, type Loose } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles, openGitServer } from "#test/support/git-server.ts";
import { configMap, mergePatch, openSourceFleet, type SourceFleet, sourcesPath } from "#test/support/source-fleet.ts";

const released: Loose = JSON.parse(readFileSync(join(import.meta.dirname, "../fixtures/format-3/source.json"), "utf8"));
const text: string = released.files["shop/compose.yaml"];
const apps = "/apis/apps/v1/namespaces/default";
const core = "/api/v1/namespaces/default";

const held = "The Compose project shop stays as it was applied";

let fleet: SourceFleet;
let isUpgraded = false;

/** After the upgrade, the converter changes each template and makes no policies. */
const parse: SourceParser = async function* (request) {
  for await (const item of parseSource(request)) {
    const object: Loose = isUpgraded && item.type === "converted" ? item.found.object : {};
    if (object.spec?.template !== undefined) object.spec.template.spec.terminationGracePeriodSeconds = 77;
    if (object.kind !== "NetworkPolicy") yield item;
  }
};

beforeEach(async () => {
  isUpgraded = false;
  fleet = await openSourceFleet(parse);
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

const isConverted = async () =>
  (await fleet.api.get("/apis/networking.k8s.io/v1/networkpolicies")).body.items.some(
    ({ metadata }: Loose) => metadata.name === "web-networks",
  );

it("a source leaves the project as it is, also after other changes and under another leader, until its file changes", async () => {
  await restoreSource();
  const before = await readProject();
  expect(await fleet.round()).toMatch(/^Synced: .* 10 objects\. The Compose project shop stays as it was/);
  changeFiles(fleet.home, { "other.yaml": configMap("other") });
  expect(await fleet.round()).toContain("11 objects");
  await fleet.changeLeader();
  await fleet.round();
  expect(await readProject()).toEqual(before);
  await fleet.api.send("DELETE", `${core}/services/db`);
  await fleet.round();
  expect((await fleet.api.get(`${core}/services/db`)).status).toBe(200);
  changeFiles(fleet.home, { "shop/compose.yaml": text.replace("image: db", "image: db:2") });
  expect(await fleet.round()).toMatch(/^Synced: (?!.*stays as)/);
  expect(await isConverted()).toBe(true);
  const { items } = (await fleet.api.get(`${core}/persistentvolumeclaims`)).body;
  expect(items.map(({ metadata }: Loose) => metadata.name)).toEqual(["db", "folder-data"]);
});

it.each(["removed", "changed"])("a source keeps the Project of the migration until its file is %s", async (what) => {
  const path = "/apis/bramble.io/v1/namespaces/default/projects/default.shop";
  const readMarks = async () =>
    (await fleet.api.get(`${apps}/deployments`)).body.items.map(({ metadata }: Loose) => metadata.annotations);
  await restoreSource();
  await fleet.change({ spec: { prune: true } });
  await fleet.round();
  await composeProjects.migrateState(new ApiClient(fleet.api.api.asTransport(administrator)));
  const before = [await readProject(), await readMarks(), (await fleet.api.get(path)).body];
  changeFiles(fleet.home, { "other.yaml": configMap("other") });
  expect(await fleet.round()).toMatch(/^Synced: .* 12 objects\. The Compose project shop stays as it was/);
  expect([await readProject(), await readMarks(), (await fleet.api.get(path)).body]).toEqual(before);
  if (what === "removed") rmSync(join(fleet.home, "shop"), { recursive: true });
  else changeFiles(fleet.home, { "shop/compose.yaml": text.replace("image: db", "image: db:2") });
  expect(await fleet.round()).toMatch(/^Synced: (?!.*stays as)/);
  const { status, body } = await fleet.api.get(path);
  expect(status).toBe(what === "removed" ? 404 : 200);
  expect(body.spec?.services.map(({ digest }: Loose) => digest) ?? []).toEqual(
    (await readMarks()).map((marks: Loose) => marks["bramble.io/applied"]),
  );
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
  expect(await fleet.round()).toMatch(/^Synced: (?!.*stays as)/);
  expect(await isConverted()).toBe(true);
});

it("a person who accepts another copy of the folder leaves the project held", async () => {
  await restoreSource();
  const appliedTime = new Date(statSync(fleet.home).ctimeMs + 1_000).toISOString();
  const status = { origin: `b2:${fleet.home}`, appliedTime };
  await fleet.api.send("PATCH", `${sourcesPath}/fleet/status`, { status }, mergePatch);
  const said = await fleet.round();
  expect(said).toMatch(/^Outdated: /);
  expect((await fleet.api.get(`${sourcesPath}/fleet`)).body.status.heldRevision).toContain(said.slice(-10));
  await fleet.accept(said);
  expect(await fleet.round()).toContain(held);
  expect(await fleet.round()).toContain(held);
  expect((await fleet.api.get(`${sourcesPath}/fleet`)).body.status.heldRevision).toBeUndefined();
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
  expect(await isConverted()).toBe(false);
  await fleet.change({ metadata: { annotations: { "bramble.io/accept": revision } } });
  await fleet.round();
  expect(await fleet.round()).toMatch(/^Synced: (?!.*stays as)/);
  expect(await isConverted()).toBe(true);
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

const shop = "services: {web: {image: web, restart: always, environment: {PASSWORD: $PW}}}";
const readTemplate = async () => (await fleet.api.get(`${apps}/deployments/web`)).body.spec.template;

async function applyAndUpgrade(): Promise<void> {
  changeFiles(fleet.home, { "shop/compose.yaml": shop });
  await fleet.create(`${core}/secrets`, { metadata: { name: "variables" }, stringData: { PW: "hunter2" } });
  await fleet.addSource({ folder: fleet.home, variablesFrom: [{ secretName: "variables" }] });
  expect(await fleet.round()).toMatch(/^Synced: (?!.*stays as)/);
  isUpgraded = true;
  await fleet.changeLeader();
}

it.each([
  ["a file", async () => changeFiles(fleet.home, { "shop/compose.yaml": `${shop} # edited` })],
  ["a new file", async () => changeFiles(fleet.home, { "shop/.env": "OTHER=1" })],
  ["a variable", () => fleet.api.send("PATCH", `${core}/secrets/variables`, { stringData: { PW: "2" } }, mergePatch)],
])("a later upgrade changes and prunes nothing, also beside another change, until %s changes", async (_, change) => {
  await applyAndUpgrade();
  const before = await readProject();
  changeFiles(fleet.home, { "other.yaml": configMap("other") });
  expect(await fleet.round()).toContain(held);
  await fleet.changeLeader();
  expect(await fleet.round()).toContain(held);
  expect(await readProject()).toEqual(before);
  await change();
  expect(await fleet.round()).toMatch(/^Synced: (?!.*stays as)/);
  expect((await readTemplate()).spec.terminationGracePeriodSeconds).toBe(77);
  expect(await isConverted()).toBe(false);
});

it("a file that is edited during a later upgrade is applied", async () => {
  await applyAndUpgrade();
  changeFiles(fleet.home, { "shop/compose.yaml": shop.replace("image: web", "image: web:2") });
  await fleet.round();
  expect((await readTemplate()).spec.containers[0].image).toBe("web:2");
});

it("a held workload is repaired if it is converted to the same pods", async () => {
  await applyAndUpgrade();
  isUpgraded = false;
  await fleet.api.send("PATCH", `${sourcesPath}/fleet/status`, { status: { projects: null } }, mergePatch);
  const before = await readTemplate();
  const spec = { replicas: 3, template: { spec: { terminationGracePeriodSeconds: 5 } } };
  await fleet.api.send("PATCH", `${apps}/deployments/web`, { spec }, mergePatch);
  expect(await fleet.round()).toContain(held);
  expect((await fleet.api.get(`${apps}/deployments/web`)).body.spec).toMatchObject({ replicas: 1, template: before });
});

it("another leader's copy that cannot be compared waits for a person, and accepting it restarts nothing", async () => {
  await applyAndUpgrade();
  const before = await readProject();
  const status = {
    projects: null,
    revision: "0123456789abcdef",
    appliedTime: new Date(Date.now() + 60_000).toISOString(),
  };
  await fleet.api.send("PATCH", `${sourcesPath}/fleet/status`, { status }, mergePatch);
  await fleet.changeLeader("b2");
  const said = await fleet.round();
  expect(said).toMatch(/^Outdated: b2:\S+ cannot be compared/);
  const [, key = "", revision] = /(bramble\.io\/[a-z-]+)=(\w+)/.exec(said) ?? [];
  await fleet.api.send("PATCH", `${sourcesPath}/fleet`, { metadata: { annotations: { [key]: revision } } }, mergePatch);
  expect(await fleet.round()).toContain(held);
  expect(await readProject()).toEqual(before);
});

it("keeps the digests that sources have stored", async () => {
  changeFiles(fleet.home, { "shop/compose.yaml": "services: {web: {image: web}}", "shop/.env": "A=1" });
  await fleet.addSource({ folder: fleet.home });
  await fleet.round();
  const [{ files, variables }] = (await fleet.api.get(`${sourcesPath}/fleet`)).body.status.projects;
  expect([files, variables]).toEqual(["7bb691da9070df55", "8a38ea68e86999a4"]);
});
