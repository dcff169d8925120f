/** The requests with which Helm 3.19 installs, upgrades, rolls back, tests and removes a release, in its order. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";

const namespace = "/api/v1/namespaces/default";
const secrets = `${namespace}/secrets`;
const deployments = "/apis/apps/v1/namespaces/default/deployments";
const labels = { app: "web", "app.kubernetes.io/managed-by": "Helm" };
const annotations = { "meta.helm.sh/release-name": "web", "meta.helm.sh/release-namespace": "default" };

let fleet: SmallFleet;
beforeAll(async () => {
  fleet = await SmallFleet.start(["b1"]);
});
afterAll(() => fleet.stop());

async function send(method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE", target: string, body?: object, type?: string) {
  const reply = await fleet.test.send(method, target, body, type);
  expect(reply, `${method} ${target}`).toMatchObject({ status: method === "POST" ? 201 : 200 });
  return reply.body;
}

/** Helm keeps each revision of a release in a Secret. */
const revision = (version: number, status: string) => ({
  metadata: {
    name: `sh.helm.release.v1.web.v${version}`,
    labels: { name: "web", owner: "helm", status, version: `${version}` },
  },
  type: "helm.sh/release.v1",
  data: { release: "SDRzSUFBQUE=" },
});
/** Overwrites it without its version. */
const mark = (version: number, status: string) =>
  send("PUT", `${secrets}/sh.helm.release.v1.web.v${version}`, revision(version, status));

async function revisions(selector = ""): Promise<string[]> {
  const { items } = await send("GET", `${secrets}?labelSelector=name=web,owner=helm${selector}`);
  return items.map(
    ({ metadata }: ReturnType<typeof revision>) => `${metadata.labels.version} ${metadata.labels.status}`,
  );
}

/** What `--wait` waits for. */
const untilReady = (replicas: number) =>
  fleet.until(`${replicas} pods are ready`, async () => {
    const { metadata, status } = await send("GET", `${deployments}/web`);
    return status.observedGeneration === metadata.generation && status.readyReplicas === replicas;
  });

const scale = (replicas: number) =>
  send(
    "PATCH",
    `${deployments}/web?fieldManager=helm`,
    { spec: { replicas } },
    "application/strategic-merge-patch+json",
  );

it("a release is installed, upgraded, rolled back, tested and removed", { timeout: 60_000 }, async () => {
  expect(await revisions()).toEqual([]);
  await send("POST", secrets, revision(1, "pending-install"));
  const metadata = { name: "web", labels, annotations };
  const spec = { containers: [{ name: "web", image: "nginx:1.16.0", ports: [{ name: "http", containerPort: 80 }] }] };
  const template = { metadata: { labels }, spec };
  const service = { selector: { app: "web" }, ports: [{ port: 80, targetPort: "http" }] };
  await send("POST", `${namespace}/services?fieldManager=helm`, { metadata, spec: service });
  const web = { replicas: 1, selector: { matchLabels: { app: "web" } }, template };
  await send("POST", `${deployments}?fieldManager=helm`, { metadata, spec: web });
  await untilReady(1);
  await mark(1, "deployed");

  await send("POST", secrets, revision(2, "pending-upgrade"));
  await scale(2);
  await untilReady(2);
  await mark(1, "superseded");
  await mark(2, "deployed");
  await send("POST", secrets, revision(3, "pending-rollback"));
  await scale(1);
  await untilReady(1);
  expect(await revisions(",status=deployed")).toEqual(["2 deployed"]);
  await mark(2, "superseded");
  await mark(3, "deployed");
  expect(await revisions()).toEqual(["1 superseded", "2 superseded", "3 deployed"]);

  const board = fleet.boards.get("b1");
  if (board !== undefined) board.endsAtOnce = ({ metadata }) => (metadata.name === "web-test" ? 0 : undefined);
  const hook = { name: "web-test", annotations: { "helm.sh/hook": "test" } };
  await send("POST", `${namespace}/pods?fieldManager=helm`, {
    metadata: hook,
    spec: { ...spec, restartPolicy: "Never" },
  });
  await fleet.until("the test has passed", async () => {
    const { items } = await send(
      "GET",
      `${namespace}/pods?fieldSelector=metadata.name=web-test&limit=500&resourceVersion=0`,
    );
    return items[0]?.status.phase === "Succeeded";
  });

  for (const path of [`${namespace}/services/web`, `${deployments}/web`]) {
    await send("DELETE", path, { propagationPolicy: "Background" });
    expect(await fleet.test.get(path)).toMatchObject({ status: 404 });
  }
  for (const version of [1, 2, 3]) await send("DELETE", `${secrets}/sh.helm.release.v1.web.v${version}`, {});
  expect(await revisions()).toEqual([]);
  await fleet.until(
    "its pods are gone",
    async () => (await send("GET", `${namespace}/pods?labelSelector=app=web`)).items.length === 0,
  );
});
