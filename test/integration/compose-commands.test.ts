/** `bramble compose`, with the real controllers and scheduler, and simulated boards. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { podResource, podStatusText } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { convertProject } from "#capabilities/compose/contract/convert/convert-project.ts";
import { imageVolumesKeptCondition, startedWithoutClaims } from "#capabilities/compose/contract/image-volumes.ts";
import { readKeptProject } from "#capabilities/compose/contract/kept-project.ts";
import { loadProject } from "#capabilities/compose/contract/load/load-project.ts";
import { saltContent } from "#capabilities/compose/contract/salt-content.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { administrator, type Loose } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";

let fleet: SmallFleet;
let home: string;
let api: ApiTransport;

const text = `name: shop
services:
  web: {image: web, scale: 2, ports: ["8080:80"], depends_on: [My_DB]}
  My_DB: {image: "db:$TAG", volumes: [db:/db, ./data:/data, shared:/shared]}
  probe: {image: probe, deploy: {mode: global}}
volumes: {db: , shared: {external: true}}
`;

beforeEach(async () => {
  fleet = await SmallFleet.start(["b1"]);
  await fleet.pass(500);
  api = fleet.test.api.asTransport(administrator);
  home = mkdtempSync(join(tmpdir(), "bramble-compose-"));
  changeFiles(home, { "compose.yaml": text, ".env": "TAG=1" });
});
afterEach(async () => {
  rmSync(home, { recursive: true });
  await fleet.stop();
});

function compose(line: string) {
  const connect = async () => connectionTo(api);
  return brambleCommand(`compose ${line}`, {
    actions: { connect },
    nowMs: fleet.test.clock.nowMs(),
    meanwhile: (delayMs) => fleet.pass(delayMs),
  });
}

/** Runs a command that must succeed, and returns its output. */
async function run(line: string): Promise<string> {
  const { code, out, err } = await compose(line);
  expect(code, err).toBe(0);
  return out;
}

const listPods = async () => (await fleet.client.list(podResource)).items;
const listUids = async () => (await listPods()).map(({ metadata }) => metadata.uid);
const listNames = async (path: string): Promise<string[]> =>
  (await fleet.test.get(path)).body.items.map(({ metadata }: Loose) => metadata.name);

it("lists, stops, starts and restarts a project, and an apply starts it again", async () => {
  await run(`-f ${home} up -d --wait-timeout 15`);
  expect(await run("ls")).toMatch(new RegExp(`shop +shop +running\\(3\\) +${home}/compose.yaml`));
  expect(await run(`ps -f ${home} web`)).toMatch(/^NAME.*\n(web-\S+ +web +web +Running +b1 +8080->80\/tcp\n){2}$/);
  const before = await listUids();
  expect(await run("-p shop stop")).toBe("my-db stopped\nprobe stopped\nweb stopped\n");
  await fleet.pass(1_000);
  expect([await run("ls -q"), await run("ls -aq"), await run("-p shop ps -q")]).toEqual(["", "shop\n", ""]);
  expect(await run("-p shop ps --status exited --services")).toBe("my-db\nprobe\nweb\n");
  await run("-p shop start --wait-timeout 15");
  expect((await listPods()).map(podStatusText)).toEqual(Array(4).fill("Running"));
  expect(await run("-p shop restart -t 1 My_DB")).toBe("my-db restarted\n");
  expect(await listUids()).toEqual(before);
  await run("-p shop stop");
  changeFiles(home, { "compose.yaml": text.replace("scale: 2", "scale: 1") });
  await run(`-f ${home} up --wait-timeout 15`);
  expect((await listPods()).map(podStatusText)).toEqual(Array(3).fill("Running"));
  expect((await compose("-p shop stop wbe")).err).toContain("has no service wbe: choose among my-db, probe, web");
});

it("starts a stopped service only after the one that it depends on", async () => {
  await run(`-f ${home} up --wait-timeout 15`);
  await run("-p shop stop");
  await fleet.pass(1_000);
  for (const board of fleet.boards.values()) board.statusOf = () => ({ phase: "Pending" });
  const { out, err } = await compose("-p shop start web --wait-timeout 3");
  expect(out).toBe("my-db started\nweb started\n");
  expect(err).toContain("Waiting for web: it starts once my-db has started\n");
  expect(
    (await listPods())
      .filter(hasStopOrder)
      .map(({ spec }) => spec.containers[0]?.name)
      .sort(),
  ).toEqual(["probe", "web", "web"]);
  for (const board of fleet.boards.values()) {
    board.statusOf = () => undefined;
    board.reportPods();
  }
  await fleet.pass(2_000);
  expect(await run("-p shop ps --services")).toBe("my-db\nweb\n");
});

it("does not say that a container is up while its board is offline", async () => {
  await run(`-f ${home} up -d --wait-timeout 15`);
  const real = api;
  const probe = { namespace: "shop", resource: "daemonsets", name: "probe", verdict: { state: "Down" }, addresses: [] };
  const body = { applications: [{ ...probe, ready: 0, desired: 1, offlineBoards: ["b1"] }], attention: [], claims: [] };
  api = {
    watch: (...given) => real.watch(...given),
    request: async (request) => (request.path === overviewPath ? { status: 200, body } : real.request(request)),
  };
  expect(await run("-p shop ps probe")).toMatch(/ probe +Board offline \(last known: \w+\) +b1 +1\n$/);
});

it("works for a user of one namespace, and down deletes only the volumes that Docker would", async () => {
  const core = "/api/v1/namespaces/default";
  await fleet.test.send("POST", "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings", {
    metadata: { name: "edit" },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "edit" },
    subjects: [{ kind: "ServiceAccount", name: "default", namespace: "default" }],
  });
  await fleet.test.send("POST", `${core}/secrets`, { metadata: { name: "by-hand" } });
  api = accountTransport(fleet.test.api, { namespace: "default", name: "default" });
  expect((await compose(`-f ${home} up`)).err).toContain("name one of yours, as in -n default");
  await run(`-f ${home} up -n default --wait-timeout 15 web`);
  expect(await run(`-f ${home} ps --services`)).toBe("my-db\nweb\n");
  expect(await run("ls -q")).toBe("shop\n");
  const again = await compose(`-f ${home} up`);
  expect(again.out).toBe("probe added\nshop is now at revision 2\n");
  expect(again.err).not.toContain("may not list");
  expect(await run(`-f ${home} down`)).toContain("The data stays in these claims of default: db, folder-data, shared");
  expect(await listPods()).toEqual([]);
  await fleet.pass(500);
  expect(await listNames(`${core}/secrets`)).toEqual(["by-hand"]);
  expect((await listNames(`${core}/services`)).filter((name) => name !== "kubernetes")).toEqual([]);
  await run("-p shop down -v");
  await fleet.pass(2_000);
  expect(await listNames(`${core}/persistentvolumeclaims`)).toEqual(["folder-data", "shared"]);
});

/** Runs a command, and lists the services that no longer have the pod which they had before it. */
async function listEndedBy(line: string) {
  const before = await listPods();
  await run(line);
  const after = (await listPods()).map(({ metadata }) => metadata.uid);
  return before.flatMap(({ metadata, spec }) => (after.includes(metadata.uid) ? [] : spec.containers[0]?.name)).sort();
}

it("restarts, recreates and removes only the chosen services, and restarts those that follow them", async () => {
  const services = `
  db: {image: db, volumes: [db:/db]}
  web: {image: web, depends_on: {db: {condition: service_started, restart: true}}}
  mail: {image: mail, depends_on: [db], volumes: [mail:/mail, /srv:/srv]}`;
  changeFiles(home, { "compose.yaml": `name: shop\nservices:${services}\nvolumes: {db: , mail: }` });
  const wait = "--wait-timeout 15";
  await run(`-f ${home} up ${wait}`);
  expect(await listEndedBy("-p shop restart db")).toEqual([]);
  await fleet.pass(1_000);
  expect(await listEndedBy("-p shop restart --no-deps db")).toEqual([]);
  await fleet.pass(1_000);
  const restarts = (await listPods()).map(({ status }) => status.containerStatuses?.[0]?.restartCount ?? 0);
  expect(restarts, "of db, mail and web").toEqual([2, 0, 1]);
  await run("-p shop stop mail");
  expect(await listEndedBy(`-f ${home} up ${wait}`)).toEqual([]);
  await run("-p shop stop mail");
  expect(await listEndedBy(`-f ${home} up ${wait} --force-recreate --no-deps mail`)).toEqual(["mail"]);
  expect(await run("-p shop down mail --dry-run")).toMatch(/claims of shop: mail\n$/);
  expect(await listEndedBy("-p shop down -v mail")).toEqual(["mail"]);
  await fleet.pass(2_000);
  const core = "/api/v1/namespaces/shop";
  expect(await listNames(`${core}/persistentvolumeclaims`)).toEqual(["db", "same-board"]);
  expect(await listNames(`${core}/services`)).toEqual(["db", "db-address", "web", "web-address"]);
});

it("ends a pod with the only copy of some data only with the option that its refusal names", async () => {
  const conditions = [
    {
      type: imageVolumesKeptCondition,
      status: "False" as const,
      reason: startedWithoutClaims,
      message: "its data is in no claim",
    },
  ];
  for (const board of fleet.boards.values()) board.statusOf = () => ({ phase: "Running", conditions });
  changeFiles(home, { "compose.yaml": "name: shop\nservices: {db: {image: db}}" });
  await run(`-f ${home} up`);
  await fleet.pass(2_000);
  const before = await listPods();
  expect((await compose("-p shop down")).err).toMatch(/use --force\n/);
  expect((await compose(`-f ${home} up --force-recreate`)).err).toMatch(/use --force-conflicts\n/);
  await fleet.pass(2_000);
  expect(await listPods()).toEqual(before);
  expect(await listEndedBy("-p shop down --force")).toEqual(["db"]);
});

it("does not remove another namespace's project of the same name when down is repeated", async () => {
  const small = "name: shop\nservices: {db: {image: db, volumes: [db:/db]}}\nvolumes: {db: }";
  changeFiles(home, { "compose.yaml": small, "theirs/compose.yaml": small });
  await fleet.test.send("POST", "/api/v1/namespaces", { metadata: { name: "theirs" } });
  await run(`-f ${home}/theirs up -n theirs`);
  await run(`-f ${home} up`);
  expect(await run(`-f ${home}/theirs down --dry-run`)).toContain("claims of theirs");
  await run(`-f ${home} down`);
  await run("-p shop down -v");
  await fleet.pass(2_000);
  expect((await compose(`-f ${home} down -v`)).err).toContain("add -p shop --namespace theirs");
  expect((await listPods()).map(({ metadata }) => metadata.namespace)).toEqual(["theirs"]);
  expect(await listNames("/api/v1/persistentvolumeclaims")).toEqual(["db"]);
});

it("stops a one-shot service, and runs it again as a Job that the next apply can replace", async () => {
  const job = (image: string) => ({
    "compose.yaml": `name: shop\nservices: {seed: {image: ${image}, deploy: {mode: replicated-job}}}`,
  });
  changeFiles(home, job("seed:1"));
  await run(`-f ${home} up`);
  await fleet.pass(2_000);
  await run("-p shop stop");
  expect(await listPods()).toEqual([]);
  await run("-p shop start");
  await fleet.pass(2_000);
  const [first] = await listPods();
  await run("-p shop restart");
  await fleet.pass(2_000);
  expect((await listPods()).map(({ metadata }) => metadata.uid === first?.metadata.uid)).toEqual([false]);
  changeFiles(home, job("seed:2"));
  expect(await run(`-f ${home} up`)).toMatch(/^seed changed\n/);
  expect(await listNames("/apis/batch/v1/jobs")).toHaveLength(1);
});

it("keeps what the dashboard needs to convert the file again", async () => {
  changeFiles(home, { "data/settings": "a" });
  await run(`-f ${home} up`);
  const kept = readKeptProject((await fleet.test.get("/api/v1/namespaces/shop/secrets/shop-compose-file")).body);
  expect(new TextDecoder().decode(kept?.main)).toBe(text);
  const inputs = kept?.withMain(kept.main);
  const { objects } = inputs ? convertProject(loadProject(inputs.request), inputs.options) : { objects: [] };
  const { body: live } = await fleet.test.get("/apis/apps/v1/namespaces/shop/deployments/my-db");
  const { metadata } = (await fleet.test.get("/api/v1/namespaces/shop/secrets/my-db-data")).body;
  const salted = await saltContent(objects, metadata.annotations["bramble.io/content-salt"]);
  const { object } =
    salted.find((each) => each.object.kind === "Deployment" && each.object.metadata.name === "my-db") ?? {};
  expect(live).toMatchObject(object ?? { isConverted: true });
});

it("finds the file above a folder, and prints each line of a log after its service's name", async () => {
  const state = { running: { startedAt: "2023-11-14T22:13:20Z" } };
  const status = { name: "web", state, ready: true, restartCount: 0, image: "", imageID: "" };
  for (const board of fleet.boards.values()) board.statusOf = () => ({ phase: "Running", containerStatuses: [status] });
  changeFiles(home, { "compose.yaml": "name: shop\nservices: {web: {image: web}}", "below/notes": "" });
  await run(`--project-directory ${home}/below up`);
  await fleet.pass(1_000);
  async function* readLog(_: string, query: object) {
    yield new TextEncoder().encode(`${JSON.stringify(query)}\nsecond\n`);
  }
  const actions = { connect: async () => connectionTo(api, { text: readLog }) };
  expect(await brambleCommand(`compose --project-directory ${home}/below logs -n 5 -t web`, { actions })).toEqual({
    code: 0,
    out: 'web | {"container":"web","timestamps":"true","failureAsJson":"true","tailLines":"5"}\nweb | second\n',
    err: "",
  });
});

it("down --volumes warns of a full trash before it deletes anything", async () => {
  changeFiles(home, { "compose.yaml": "name: shop\nservices: {db: {image: db, volumes: [db:/db]}}\nvolumes: {db: }" });
  await run(`-f ${home} up`);
  const annotations = { "bramble.io/volumes": JSON.stringify({ room: [{ bytes: 0 }] }) };
  await fleet.test.send("PATCH", "/api/v1/nodes/b1", { metadata: { annotations } }, "application/merge-patch+json");
  await fleet.pass(2_000);
  const real = api;
  api = {
    ...real,
    request: (request) => (request.method === "DELETE" ? Promise.reject(new Error("stopped")) : real.request(request)),
  };
  expect((await compose("-p shop down -v")).err).toMatch(/its trash may not keep the data of shop\/db.*stopped/s);
});

it("runs the sample of a shop", async () => {
  changeFiles(home, { "sample.env": "DB_PASSWORD=horse" });
  const sample = join(import.meta.dirname, "../../config/samples/shop");
  await run(`-f ${sample} --env-file ${home}/sample.env up --wait --wait-timeout 60`);
  expect(await listNames("/apis/apps/v1/namespaces/shop/daemonsets")).toEqual(["db", "sensor", "till"]);
  expect((await listPods()).map(isPodReady)).toEqual([true, true, true]);
});
