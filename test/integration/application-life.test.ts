/** An application's whole life by command, with the real controllers and scheduler, and simulated boards. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { imageVolumesKeptCondition } from "#capabilities/compose/contract/image-volumes.ts";
import { digestValues, secretHolding } from "#capabilities/theft/contract/holding.ts";
import { theftRecord } from "#capabilities/theft/contract/theft-record.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { administrator, type Loose } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { brambleCommand, connectionTo, type Trial } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";

let fleet: SmallFleet;
let home: string;
let api: ApiTransport;

const text = `# The shop
name: shop
services:
  web: {image: "web:1", ports: ["8080:80"], environment: {DB_PASSWORD: "$PASSWORD"}}
  db: {image: "db:1", volumes: [db:/db]}
volumes: {db: }
`;

beforeEach(async () => {
  fleet = await SmallFleet.start(["b1"]);
  await fleet.pass(500);
  api = fleet.test.api.asTransport(administrator);
  home = mkdtempSync(join(tmpdir(), "bramble-life-"));
  changeFiles(home, { "compose.yaml": text, ".env": "PASSWORD=first-secret" });
});
afterEach(async () => {
  rmSync(home, { recursive: true });
  await fleet.stop();
});

function bramble(line: string, trial: Trial = {}) {
  return brambleCommand(line, {
    ...trial,
    actions: { connect: async () => connectionTo(api), ...trial.actions },
    nowMs: fleet.test.clock.nowMs(),
    meanwhile: (delayMs) => fleet.pass(delayMs),
  });
}

/** Runs a command that must succeed, lets the fleet settle, and returns all that the command has printed. */
async function run(line: string, trial?: Trial): Promise<string> {
  const { code, out, err } = await bramble(line, trial);
  expect(code, err).toBe(0);
  await fleet.pass(4_000);
  return `${out}${err}`;
}

const get = async (words: string): Promise<Loose> => JSON.parse((await bramble(`get ${words} -o json`)).out);
const listNames = async (words: string): Promise<string[]> =>
  (await get(words)).items.map(({ kind, metadata }: Loose) => `${kind.toLowerCase()}/${metadata.name}`);
const readImage = async (name: string) =>
  (await get(`deployment ${name} -n shop`)).spec.template.spec.containers[0].image;
const create = (path: string, body: object) => fleet.test.send("POST", path, body);

function editing(change: (text: string, path: string) => string | Promise<string>): Trial {
  const runEditor = async (path: string) => writeFileSync(path, await change(readFileSync(path, "utf8"), path));
  return { actions: { runEditor } };
}

async function readKeptFile(): Promise<string> {
  let shown = "";
  const look = (file: string) => {
    shown = file;
    return file;
  };
  await run("edit app shop", editing(look));
  return shown;
}

it("stops, starts and restarts a project, and deletes it with its namespace", async () => {
  await run(`compose -f ${home} up`);
  expect((await bramble("rollout undo app/shop")).err).toContain("has no earlier version");
  const before = await listNames("pods -n shop");
  await run("suspend app/shop");
  expect((await run("compose -p shop ps -a")).match(/ Exited /g)).toHaveLength(2);
  expect((await bramble("rollout restart app/shop")).err).toContain("has no pods to restart: start it instead");
  await run("resume app shop");
  expect(await listNames("pods -n shop")).toEqual(before);
  expect((await run("compose -p shop ps")).match(/ Up /g)).toHaveLength(2);
  await run("rollout restart app/shop");
  await run("rollout status app/shop --watch=false");
  expect((await listNames("pods -n shop")).filter((pod) => !before.includes(pod))).toHaveLength(2);

  const unasked = await bramble("delete app shop");
  expect(unasked.out).toMatch(
    /goes +deployment\/web\n.*goes +namespace\/shop, unless data stays\n.*data +persistentvolumeclaim\/db\n/s,
  );
  expect(unasked.err).toMatch(/Its Secrets go to the trash even if its data stays.*add --yes/s);
  expect(unasked.err).not.toContain("deprecated");
  expect(await run("delete app shop", { ask: async (question) => !question.includes("trash") })).toContain(
    "Its data stays in the claims db.",
  );
  const kinds = "projects,deployments,pods,services,secrets,networkpolicies";
  expect(await listNames(`${kinds} -n shop`)).toEqual([]);
  expect(await listNames("claims -n shop")).toContain("persistentvolumeclaim/db");
  expect(await bramble("delete app shop --yes --data trash")).toMatchObject({
    code: 0,
    err: expect.not.stringContaining("deprecated"),
  });
  await fleet.pass(10_000);
  expect(await listNames("namespaces")).not.toContain("namespace/shop");
});

it("undoes an edit with its file, and leaves the other service as it is", async () => {
  await run(`compose -f ${home} up`);
  await run(
    "edit app shop",
    editing((file) => file.replace("web:1", "web:2").replace("8080:80", "9090:80")),
  );
  expect(await readImage("web")).toBe("web:2");
  await run("compose -p shop stop db");
  expect(await run("rollout undo app/shop")).toContain("web: image web:2 -> web:1\n");
  expect(await readImage("web")).toBe("web:1");
  expect(JSON.stringify(await get("services -n shop"))).not.toContain("9090");
  expect(await run("compose -p shop ps --status exited --services")).toBe("db\n");
  expect(await readKeptFile()).toBe(text);

  await run("set image deployment/db db=db:2 -n shop");
  expect(await run("rollout undo app/shop")).toBe(
    "db: image db:2 -> db:1\napplication/shop rolled back to revision 1\n",
  );
  expect([await readImage("web"), await readImage("db")]).toEqual(["web:1", "db:1"]);

  const toThird = editing((file) => file.replace("db:1", "db:3"));
  await api.request({
    method: "PATCH",
    path: "/apis/apps/v1/namespaces/shop/deployments/db",
    contentType: "application/strategic-merge-patch+json",
    query: { fieldManager: "kubectl-set" },
    body: { spec: { template: { spec: { containers: [{ name: "db", image: "db:2" }] } } } },
  });
  expect(await readKeptFile()).toContain("# bramble: db was changed after this file was applied");
  expect(await run("edit app shop --yes", toThird)).toContain("conflict");
  expect(await readImage("db")).toBe("db:3");
});

it("shows a mistake in the editor again, and tells the later of two edits", async () => {
  await run(`compose -f ${home} up`);
  const mend = (file: string) =>
    file.includes("# bramble: Not saved")
      ? file.replace("name: other", "name: shop")
      : file.replace("name: shop", "name: other").replace("db:1", "db:2");
  await run("edit app shop", editing(mend));
  expect(await readKeptFile()).toBe(text.replace("db:1", "db:2"));
  let keptPath = "";
  const overtaken = editing(async (file, path) => {
    keptPath = path;
    await run(
      "edit app shop",
      editing((other) => other.replace("web:1", "web:2")),
    );
    return file.replace("web:1", "web:3");
  });
  expect((await bramble("edit app shop", overtaken)).err).toMatch(/somebody has changed.*your file is kept in/);
  rmSync(dirname(keptPath), { recursive: true });
  expect(await readImage("web")).toBe("web:2");
});

it("warns of a password that an undo restores, and refuses a stolen one", async () => {
  await run(`compose -f ${home} up`);
  const secrets = (await get("secrets -n shop")).items;
  const secret = secrets.find(({ data }: Loose) => data.DB_PASSWORD !== undefined);
  changeFiles(home, { ".env": "PASSWORD=second-secret" });
  await run(`compose -f ${home} up`);
  const exposure = { ...secretHolding("shop", secret.metadata.name, "a Secret"), digests: digestValues(secret) };
  await create("/api/v1/namespaces/kube-system/secrets", theftRecord("shed", [exposure]));
  expect((await bramble("rollout undo app/shop")).err).toMatch(/value of DB_PASSWORD .* the stolen board shed had/);
  await run("delete secret bramble-stolen-board-shed -n kube-system");
  const said = await run("rollout undo app/shop");
  expect(said).toContain("Warning: This restores the earlier value of DB_PASSWORD");
  expect(said).not.toContain("-secret");
  expect((await get(`secret ${secret.metadata.name} -n shop`)).data).toEqual(secret.data);
  await run("delete app shop --yes");
  await create("/api/v1/namespaces/kube-system/secrets", theftRecord("shed", [exposure]));
  expect(await run("volume trash restore app/shop")).toMatch(/restores DB_PASSWORD .* the stolen board shed had/);
});

function createWorkload(name: string, pod: object = {}, metadata: object = {}) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name, image: name }], ...pod } };
  return create("/apis/apps/v1/namespaces/default/deployments", {
    metadata: { name, ...metadata },
    spec: { selector: { matchLabels: labels }, template },
  });
}

async function becomeUserOfNamespace() {
  await run("create rolebinding edit --clusterrole=edit --serviceaccount=default:default");
  api = accountTransport(fleet.test.api, { namespace: "default", name: "default" });
}

it("deletes for a user of one namespace only what belongs to the application alone", async () => {
  for (const name of ["own", "common"]) await run(`create configmap ${name} --from-literal=a=b`);
  const reading = (...names: string[]) => ({ volumes: names.map((name) => ({ name, configMap: { name } })) });
  await createWorkload("notes", reading("own", "common"));
  await createWorkload("other", reading("common"));
  await run("expose deployment notes --port=80");
  await run("create ingress notes --rule=notes.local/*=notes:80");
  await becomeUserOfNamespace();
  await run(`compose -f ${home} up -n default`);
  expect(await run("delete app notes --yes")).toContain("stays   configmap/common: it is also used by other\n");
  await run("delete app shop --yes --data trash");
  const left = await listNames("deployments,services,ingresses,configmaps,secrets,claims,networkpolicies");
  expect(left.filter((name) => !/kubernetes|kube-root/.test(name))).toEqual(["deployment/other", "configmap/common"]);
});

it.each([
  ["keep", ["persistentvolumeclaim/data-db-0"]],
  ["trash", []],
])("asks about the claims that a StatefulSet would take along: %s", async (data, left) => {
  const labels = { app: "db" };
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  await create("/apis/apps/v1/namespaces/default/statefulsets", {
    metadata: { name: "db" },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: "db", image: "db:1" }] } },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete" },
    },
  });
  await fleet.pass(4_000);
  const said = await run(`delete app db --yes --data ${data}`);
  await fleet.pass(10_000);
  expect(await listNames("claims")).toEqual(left);
  expect(said).toContain("data    persistentvolumeclaim/data-db-0\n");
});

it("keeps a shared Secret although the deleted workload owns it", async () => {
  const reading = { volumes: [{ name: "login", secret: { secretName: "login" } }] };
  const { uid } = (await createWorkload("notes", reading)).body.metadata;
  await createWorkload("other", reading);
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name: "notes", uid }];
  await create("/api/v1/namespaces/default/secrets", { metadata: { name: "login", ownerReferences } });
  expect(await run("delete app notes --yes")).toContain("stays   secret/login");
  expect(await listNames("secrets")).toContain("secret/login");
});

it("keeps the claim that ties a project to the board with its folder, unless the data may go", async () => {
  changeFiles(home, { "compose.yaml": "name: shop\nservices: {web: {image: web, volumes: [/srv/shop:/data]}}" });
  await run(`compose -f ${home} up`);
  expect(await run("delete app shop --yes")).toContain("Folders of a board stay in any case");
  expect(await listNames("claims -n shop")).toEqual(["persistentvolumeclaim/same-board"]);
  await run("delete app shop --yes --data trash");
  await fleet.pass(10_000);
  expect(await listNames("namespaces")).not.toContain("namespace/shop");
});

it("keeps a project's namespace for a claim whose owner is not in it", async () => {
  await run(`compose -f ${home} up`);
  const { uid } = (await get("namespace default")).metadata;
  await create("/api/v1/namespaces/shop/persistentvolumeclaims", {
    metadata: { name: "foreign", ownerReferences: [{ apiVersion: "v1", kind: "Namespace", name: "default", uid }] },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  });
  expect(await run("delete app shop --dry-run")).not.toContain("namespace/shop");
});

it("leaves a Helm release to Helm, and deletes nothing if the other users are unknown", async () => {
  await createWorkload("grafana-server", {}, { annotations: { "meta.helm.sh/release-name": "grafana" } });
  await createWorkload("notes");
  for (const command of ["delete --yes", "suspend", "edit", "rollout undo"])
    expect((await bramble(`${command} app/grafana`)).err).toContain("helm uninstall grafana -n default");
  await run("rollout restart app/grafana");
  await create("/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles", {
    metadata: { name: "narrow" },
    rules: [{ verbs: ["get", "list", "delete"], apiGroups: ["apps"], resources: ["deployments"] }],
  });
  await run("create rolebinding narrow --role=narrow --serviceaccount=default:default");
  api = accountTransport(fleet.test.api, { namespace: "default", name: "default" });
  expect((await bramble("delete app notes --yes")).err).toContain("it is not known what belongs to notes alone");
  expect(await listNames("deployments")).toHaveLength(2);
});

it("asks before a restart that loses data outside a claim", async () => {
  await createWorkload("notes");
  await fleet.pass(4_000);
  const [pod] = (await get("pods")).items;
  pod.status.conditions.push({ type: imageVolumesKeptCondition, status: "False", message: "/data is in no claim" });
  await fleet.test.send("PUT", `/api/v1/namespaces/default/pods/${pod.metadata.name}/status`, pod);
  expect((await bramble("rollout restart app/notes")).err).toMatch(/Warning: notes: \/data is in no claim.*add --yes/s);
  expect((await get("deployment notes")).metadata.generation).toBe(1);
});

it("backs up only with a schedule that covers the application's data", async () => {
  await run(`compose -f ${home} up`);
  expect((await bramble("backup now app/shop")).err).toContain("the fleet has no BackupSchedule");
  const spec = {
    repository: "/mnt/usb",
    board: "b1",
    secretName: "backup",
    schedule: "0 3 * * *",
    claims: { namespaces: ["default"] },
  };
  await create("/apis/bramble.io/v1/backupschedules", { metadata: { name: "nightly" }, spec });
  expect((await bramble("backup now app/shop")).err).toContain("nightly leaves out the claim db");
});

it("lists applications with the worst verdict of their workloads, unless a custom kind has the word", async () => {
  await run(`compose -f ${home} up`);
  const entry = { namespace: "shop", resource: "deployments", desired: 1 };
  const applications = [
    {
      ...entry,
      name: "web",
      verdict: { state: "Running" },
      ready: 1,
      addresses: ["http://shop.local"],
      offlineBoards: [],
    },
    {
      ...entry,
      name: "db",
      verdict: { state: "Down", reason: "it crashes" },
      ready: 0,
      addresses: [],
      offlineBoards: [],
    },
  ];
  const real = api;
  // These voters have no telemetry.
  api = {
    watch: (...given) => real.watch(...given),
    request: async (request) =>
      request.path === overviewPath
        ? { status: 200, body: { applications, attention: [], claims: [] } }
        : real.request(request),
  };
  expect(await run("get apps -A")).toMatch(/\nshop +shop +compose +1\/2 +Down: db: it crashes +http:\/\/shop.local\n/);
  expect(await run("get applications")).toContain("Other namespaces have applications: add -A");
  expect(await get("app shop")).toMatchObject({ namespace: "shop", verdict: { state: "Down" } });
  expect((await bramble("get app shop -n default")).err).toContain("there is no application shop");

  const names = { kind: "Application", plural: "applications", shortNames: ["app", "apps"] };
  const version = { name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } };
  await create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
    metadata: { name: "applications.argoproj.io" },
    spec: { group: "argoproj.io", scope: "Namespaced", names, versions: [version] },
  });
  await fleet.pass(2_000);
  expect(await get("apps -A")).toMatchObject({ kind: "List", items: [] });
  expect(await run("get apps.bramble.io -n shop -o name")).toBe("application/shop\n");
});

it("does not call a backup a success that lacks a folder of the application, and names the remedy", async () => {
  changeFiles(home, {
    "compose.yaml": "name: shop\nservices:\n  web: {image: 'web:1', volumes: [/srv/shop/data:/data]}",
  });
  await run(`compose -f ${home} up`);
  const spec = { repository: "/mnt/usb", board: "b1", secretName: "backup", exclude: ["/srv"] };
  await create("/apis/bramble.io/v1/backupschedules", { metadata: { name: "nightly" }, spec });
  const { code, err } = await bramble("backup now app/shop");
  expect(err).toContain("has data in /srv/shop/data, which the schedule nightly leaves out");
  expect([code === 0, err.includes("has no claim")]).toEqual([false, false]);
});

it("names the claim with the data of a volume's fixed name when the project is renamed", async () => {
  const fixed = text.replace("volumes: {db: }", "volumes: {db: {name: orders}}").replace('ports: ["8080:80"], ', "");
  changeFiles(home, { "compose.yaml": fixed });
  expect(await run(`compose -f ${home} up`)).not.toContain("begins empty");
  changeFiles(home, { "compose.yaml": fixed.replace("name: shop", "name: store") });
  expect(await run(`compose -f ${home} up`)).toMatch(
    /orders begins empty .* the claim shop\/db has data .* `name: shop` in its file,/,
  );
  expect(await run(`compose -f ${home} up`)).not.toContain("begins empty");
});

it("starts no second database on the volume of a project that is renamed within its namespace", async () => {
  const fixed = text.replace("volumes: {db: }", "volumes: {db: {name: orders}}").replace('ports: ["8080:80"], ', "");
  changeFiles(home, { "compose.yaml": fixed });
  await run(`compose -f ${home} up`);
  const deployments = await listNames("deployments -n shop");
  changeFiles(home, { "compose.yaml": fixed.replace("name: shop", "name: store") });
  const { code, err } = await bramble(`apply -f ${home}/compose.yaml -n shop`);
  expect([code, err]).toEqual([
    1,
    expect.stringMatching(/the project shop runs db on the claim db.*--force-conflicts/),
  ]);
  await run(`apply -f ${home}/compose.yaml -n shop --force-conflicts`);
  expect(await listNames("deployments -n shop")).toEqual(deployments);
});

it("restores a project with a Job, a port and a folder so that its file finds nothing to change", async () => {
  const services = {
    migrate: { image: "migrate:1", restart: "no" },
    web: {
      image: "web:1",
      ports: ["8080:80"],
      volumes: ["/srv/shop:/data"],
      depends_on: { migrate: { condition: "service_completed_successfully" } },
    },
  };
  changeFiles(home, { "compose.yaml": JSON.stringify({ name: "shop", services }) });
  await run(`apply -f ${home}`);
  const kinds = "deployments,jobs,services,networkpolicies,claims -n shop";
  const before = await listNames(kinds);
  expect(before.join()).toMatch(/job\/migrate.*same-board/);
  await run("delete app shop --yes --data trash");
  await run("volume trash restore app/shop");
  expect(await listNames(kinds)).toEqual(before);
  expect(await bramble(`diff -f ${home}`)).toMatchObject({ code: 0, out: "" });
});

it("restores an application whose volume was retained, and asks which if it was deleted twice", async () => {
  const volumeNames: string[] = [];
  for (let round = 0; round < 2; round += 1) {
    await run(`compose -f ${home} up`);
    const { volumeName } = (await get("pvc db -n shop")).spec;
    volumeNames.push(volumeName);
    await run(`patch pv ${volumeName} -p {"spec":{"persistentVolumeReclaimPolicy":"Retain"}}`);
    await run("delete app shop --yes --data trash");
    await fleet.pass(10_000);
  }
  const { err } = await bramble("volume trash restore app/shop");
  const [, older] = /deleted more than once.*, (app\/\w+) \(in shop/.exec(err) ?? [];
  await run(`volume trash restore ${older}`);
  expect(await get("pvc db -n shop")).toMatchObject({
    spec: { volumeName: volumeNames[0] },
    status: { phase: "Bound" },
  });
});
