/** A Compose project's passwords, at its first apply and after release 0.7.0 has applied it. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { readEverything } from "#test/support/apiserver/read-everything.ts";
import { administrator, type Loose, type TestApi } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { mergePatch, openSourceFleet, type SourceFleet, sourcesPath } from "#test/support/source-fleet.ts";

const files = {
  "shop/compose.yaml": `services:
  db: {image: db, command: [--requirepass, $PW], volumes: [./wg0.conf:/wg0.conf:ro]}
  setup: {image: setup, environment: [LOGIN=$PW]}
  web: {image: web, depends_on: {db: {condition: service_started, restart: true}, setup: {condition: service_completed_successfully}}}`,
  "shop/.env": "PW=hunter2",
  "shop/wg0.conf": "PrivateKey = hunter3",
};
const apps = "/apis/apps/v1/namespaces/shop";

let fleet: SourceFleet;

beforeEach(async () => {
  fleet = await openSourceFleet();
  changeFiles(fleet.home, files);
});
afterEach(() => fleet[Symbol.dispose]());

function bramble(line: string, test: TestApi = fleet.api) {
  return brambleCommand(line, { actions: { connect: async () => connectionTo(test.api.asTransport(administrator)) } });
}

async function addSource(): Promise<void> {
  await fleet.bind("cluster-admin", fleet.deployer, true);
  await fleet.addSource({ folder: fleet.home });
}

/** The hashes of `db`, `web` and the Job. */
async function readHashes(): Promise<string[]> {
  const deployments: Loose[] = (await fleet.api.get(`${apps}/deployments`)).body.items;
  const jobs: Loose[] = (await fleet.api.get("/apis/batch/v1/namespaces/shop/jobs")).body.items;
  return listHashes([...deployments, ...jobs.filter(({ metadata }) => metadata.deletionTimestamp === undefined)]);
}

function listHashes(objects: readonly Loose[]): string[] {
  return objects.flatMap(({ metadata, spec }) => {
    if (spec?.template === undefined) return [];
    return metadata.name.startsWith("setup") ? metadata.name : spec.template.metadata.annotations["bramble.io/content"];
  });
}

/** Applies `db` as release 0.7.0 has converted it. */
async function applyEarlier(test: TestApi, manager: string, annotations: object = {}): Promise<void> {
  const labels = { "app.kubernetes.io/name": "db" };
  const metadata = { labels: { ...labels, "bramble.io/compose-project": "shop" }, annotations };
  const volumeMounts = [{ name: "wg0-conf", mountPath: "/wg0.conf", subPath: "wg0.conf", readOnly: true }];
  const template = {
    metadata: { labels, annotations: { "bramble.io/content": "0123abcd" } },
    spec: {
      containers: [{ name: "db", image: "db", args: ["--requirepass", "hunter2"], volumeMounts }],
      volumes: [{ name: "wg0-conf", configMap: { name: "db-wg0-conf" } }],
    },
  };
  const marks = { ...annotations, "bramble.io/compose-rules": "2", "bramble.io/lifecycle": "{}" };
  const objects = {
    "/api/v1/namespaces/shop": { apiVersion: "v1", kind: "Namespace", metadata: { annotations } },
    "/api/v1/namespaces/shop/configmaps/db-wg0-conf": {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata,
      data: { "wg0.conf": files["shop/wg0.conf"] },
    },
    [`${apps}/deployments/db`]: {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { ...metadata, annotations: marks },
      spec: { strategy: { type: "Recreate" }, selector: { matchLabels: labels }, template },
    },
  };
  for (const [path, object] of Object.entries(objects)) {
    const named = { ...object, metadata: { ...object.metadata, name: path.split("/").at(-1) } };
    const reply = await test.send("PATCH", `${path}?fieldManager=${manager}`, named, "application/apply-patch+yaml");
    expect(reply.status, reply.body.message).toBe(201);
  }
}

async function applyBySource(): Promise<void> {
  await fleet.changeLeader();
  expect(await fleet.round()).toMatch(/^Synced/);
}

async function applyByCommand(): Promise<void> {
  const { code, err } = await bramble(`apply -f ${fleet.home}/shop`);
  expect(code, err).toBe(0);
}

it.each([
  ["a source", applyBySource],
  ["the command", applyByCommand],
])("%s writes hashes that follow a password, and that the password alone does not give", async (_, apply) => {
  await addSource();
  await apply();
  const first = await readHashes();
  const { "shop/compose.yaml": text, "shop/.env": env, "shop/wg0.conf": key } = files;
  const guessed = listHashes(converted({ "compose.yaml": text, ".env": env, "wg0.conf": key }).all);
  expect([first.length, guessed.length]).toEqual([3, 3]);
  for (const hash of guessed) expect(first.join()).not.toContain(hash);
  const secret = (await fleet.api.get("/api/v1/namespaces/shop/secrets/db-environment")).body;
  const visible = await readEverything(fleet.api, "view");
  expect(visible).not.toMatch(new RegExp(`hunter|${secret.metadata.annotations["bramble.io/content-salt"]}`));
  await apply();
  expect(await readHashes()).toEqual(first);
  changeFiles(fleet.home, { "shop/.env": "PW=other" });
  await apply();
  const second = await readHashes();
  expect(second).toHaveLength(3);
  for (const hash of first) expect(second).not.toContain(hash);
});

it("a file of several megabytes fits into Secrets", async () => {
  changeFiles(fleet.home, { "shop/wg0.conf": "x".repeat(1_200_000) });
  await applyByCommand();
  const { spec } = (await fleet.api.get(`${apps}/deployments/db`)).body;
  expect(spec.template.spec.volumes[0].projected.sources).toMatchObject([{ secret: {} }, { secret: {} }]);
});

it("a source holds a project of 0.7.0 in its own namespace, and hides its passwords when it changes", async () => {
  await addSource();
  await applyEarlier(fleet.api, "bramble-source", { "bramble.io/source": "default/fleet" });
  const objects = [
    { apiVersion: "v1", kind: "Namespace", name: "shop" },
    { apiVersion: "v1", kind: "ConfigMap", namespace: "shop", name: "db-wg0-conf" },
    { apiVersion: "apps/v1", kind: "Deployment", namespace: "shop", name: "db" },
  ];
  const status = { revision: "0".repeat(64), objects };
  await fleet.api.send("PATCH", `${sourcesPath}/fleet/status`, { status }, mergePatch);
  const before = (await fleet.api.get(`${apps}/deployments`)).body.items;
  expect(await fleet.round()).toContain("The Compose project shop stays as it was applied");
  await applyBySource();
  expect((await fleet.api.get(`${apps}/deployments`)).body.items).toEqual(before);
  changeFiles(fleet.home, { "shop/.env": "PW=hunter4" });
  await applyBySource();
  expect(await readEverything(fleet.api, "view")).not.toContain("hunter");
});

it("the next apply of a project of 0.7.0 leaves its passwords only in the earlier revision", async () => {
  const running = await SmallFleet.start(["b1"]);
  try {
    const { test } = running;
    await applyEarlier(test, "bramble");
    await running.pass(2_000);
    const apply = async () => expect(await bramble(`apply -f ${fleet.home}/shop`, test)).toMatchObject({ code: 0 });
    await apply();
    await running.pass(15_000);
    expect(await readEverything(test, "view")).toContain("hunter2");
    const sets: Loose[] = (await test.get(`${apps}/replicasets`)).body.items;
    for (const { metadata } of sets.filter(({ spec }) => spec.replicas === 0))
      await bramble(`delete -n shop replicaset ${metadata.name} --wait=false`, test);
    await running.pass(2_000);
    await bramble("delete -n shop configmap db-wg0-conf --wait=false", test);
    await running.pass(2_000);
    expect(await readEverything(test, "view")).not.toContain("hunter");
  } finally {
    await running.stop();
  }
});
