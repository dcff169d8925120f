import { afterEach, beforeEach, expect, it } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { applyObject } from "#api/requests/apply-object.ts";
import { mergePatch } from "#api/requests/plain-objects.ts";
import type { SendRequest } from "#api/send-request.ts";
import { ApiClient } from "#client/api-client.ts";
import { successBody } from "#client/reply.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { ProjectFleet } from "#test/support/capabilities/rollouts/leader/projects/project-fleet.ts";
import { composeProjects } from "./12-compose-projects.ts";

type Annotations = Readonly<Record<string, string>>;

const policy = "bramble.io/rollout-policy";
const paused = "bramble.io/rollout-paused";
const rollback = "bramble.io/auto-rollback";
const careful = { [policy]: "careful" };
const sets = "/apis/apps/v1/namespaces/default/daemonsets";
const project = "/apis/bramble.io/v1/namespaces/default/projects/shop";
const settings = "/api/v1/namespaces/default/configmaps/settings";
const labels = { "bramble.io/compose-project": "shop" };

let fleet: ProjectFleet;
const send: SendRequest = async (request) => successBody(await fleet.small.client.transport.request(request));
const get = async (path: string): Promise<Loose> => (await fleet.small.test.get(path)).body;
const listStarts = () => Array.from(fleet.small.boards.values(), ({ started }) => [...started]);
const annotate = (name: string, annotations: Annotations) =>
  mergePatch(send, `${sets}/${name}`, { metadata: { annotations } }, { fieldManager: "kubectl-annotate" });
const setCurrency = (CURRENCY: string) =>
  applyObject(send, settings, {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "settings" },
    data: { CURRENCY },
  });

/** Applies a service as release 0.9.0 did. */
async function applyService(name: string, image: string, annotations: Annotations = {}): Promise<void> {
  const metadata = { labels: { app: name }, annotations: { "bramble.io/content": "1" } };
  const containers = [{ name, image, envFrom: [{ configMapRef: { name: "settings" } }] }];
  const spec = { selector: { matchLabels: metadata.labels }, template: { metadata, spec: { containers } } };
  const body = { apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name, labels, annotations }, spec };
  await applyObject(send, `${sets}/${name}`, body);
}

async function runShop(annotations: Annotations): Promise<void> {
  for (const name of ["db", "till"]) await applyService(name, "v1", annotations);
  await fleet.runs("db=v1 till=v1");
  await fleet.small.pass(15_000);
}

/** Returns once the leader has had time to restart whatever it would. */
async function migrate(): Promise<void> {
  await composeProjects.migrateState(fleet.small.client);
  await fleet.small.pass(20_000);
}

beforeEach(async () => {
  fleet = await ProjectFleet.start();
  const stages = [
    { name: "first", count: 1, waitSeconds: 1 },
    { name: "rest", waitSeconds: 1 },
  ];
  await fleet.base.setPolicy({ stages, deadlineSeconds: 10 });
  await setCurrency("EUR");
});
afterEach(() => fleet.small.stop());

it("gives a project its first revision and its settings without a restart, whichever write the power cut follows", async () => {
  await runShop({ ...careful, [rollback]: "true" });
  await annotate("till", { [paused]: "true" });
  const starts = listStarts();
  const { transport } = fleet.small.client;
  // Each run gets one write further than the last.
  for (let allowed = 1, isDone = false; !isDone; allowed += 1) {
    let writes = 0;
    const cutOff = new ApiClient({
      ...transport,
      async request(request, signal) {
        if (request.method !== "GET" && ++writes > allowed) throw new RangeError("the power is off");
        return transport.request(request, signal);
      },
    });
    isDone = await composeProjects.migrateState(cutOff).then(
      () => true,
      (error: unknown) => (error instanceof RangeError ? false : Promise.reject(error)),
    );
    await fleet.small.pass(3_000);
  }
  await fleet.is("Complete");
  expect((await fleet.revisions()).map(({ revision }) => revision)).toEqual([1]);
  expect(listStarts()).toEqual(starts);
  expect((await get(project)).metadata.annotations).toMatchObject({ ...careful, [rollback]: "true", [paused]: "true" });
  const keys = (await get(sets)).items.flatMap(({ metadata }: Loose) => Object.keys(metadata.annotations));
  expect(keys.filter((key: string) => [policy, paused, rollback].includes(key))).toEqual([]);

  // The next apply has no conflict, removes what has left the file, and keeps the pause of a person.
  const metadata = { name: "shop", labels, annotations: { [policy]: "gradual" } };
  const spec = { services: [{ kind: "DaemonSet", name: "till", digest: "2" }] };
  const applied = await applyObject(send, project, { apiVersion: "bramble.io/v1", kind: "Project", metadata, spec });
  await applyService("till", "v1", { "bramble.io/applied": "2" });
  expect([policy, rollback, paused].map((key) => applied.metadata.annotations?.[key])).toEqual([
    "gradual",
    undefined,
    "true",
  ]);
});

it("keeps a pinned board on its versions and its values", async () => {
  await runShop(careful);
  for (const name of ["db", "till"])
    await annotate(name, { "bramble.io/pinned-boards": '[{"boards":["b2"],"revision":1}]' });
  await fleet.small.pass(2_000);
  await setCurrency("CHF");
  await applyService("till", "v2", careful);
  await fleet.runs("db=v1 till=v2", "db=v1 till=v1");
  await fleet.small.pass(40_000);
  const starts = listStarts();
  const listCurrencies = () =>
    Array.from(fleet.small.boards.values(), ({ slice }) => {
      const maps: Loose[] = Array.from(slice.values()).filter(({ kind }) => kind === "ConfigMap");
      return [...new Set(maps.flatMap(({ data }) => data?.CURRENCY ?? []))].join();
    });
  expect(listCurrencies()).toEqual(["CHF", "EUR", "CHF", "CHF"]);
  await migrate();
  expect(listStarts()).toEqual(starts);
  expect(listCurrencies()).toEqual(["CHF", "EUR", "CHF", "CHF"]);
  expect(await fleet.status()).toMatchObject({ phase: "Complete" });
  expect(JSON.parse((await get(project)).metadata.annotations["bramble.io/pinned-boards"])).toMatchObject([
    { boards: ["b2"] },
  ]);
});

it("takes a version that has proved itself for good, although a board has yet to get it", async () => {
  await runShop(careful);
  const board = fleet.small.boards.get("b4");
  board?.cable.unplug();
  await fleet.small.pass(20_000);
  await applyService("till", "v2", careful);
  await fleet.runs("db=v1 till=v2", "db=v1 till=v2", "db=v1 till=v2", "db=v1 till=v1");
  await fleet.small.pass(15_000);
  await annotate("till", { [paused]: "true" });
  board?.cable.plugInto(fleet.small.socket);
  await fleet.small.pass(5_000);
  await composeProjects.migrateState(fleet.small.client);
  await fleet.small.pass(3_000);
  const status = await fleet.status();
  expect(status).toMatchObject({ phase: "Complete", good: status?.version });
});

it("does not take a version for good that most boards run, and that still waits for an approval", async () => {
  const stages = [
    { name: "most", count: 3, waitSeconds: 1 },
    { name: "rest", approval: true },
  ];
  await runShop(careful);
  await mergePatch(send, "/apis/bramble.io/v1/rolloutpolicies/careful", { spec: { stages } });
  await applyService("till", "v2", careful);
  await fleet.small.pass(15_000);
  const starts = listStarts();
  expect((await fleet.boards()).filter((each) => each === "db=v1 till=v2")).toHaveLength(3);
  await migrate();
  expect(listStarts()).toEqual(starts);
  expect((await fleet.status())?.approval).toBeDefined();
});

it("gives no policy to a project that had none", async () => {
  await runShop({});
  const starts = listStarts();
  await migrate();
  expect(await get(project)).toMatchObject({ spec: { current: { revision: 1 } } });
  expect((await get(project)).metadata.annotations?.[policy]).toBeUndefined();
  expect(listStarts()).toEqual(starts);
});

it("leaves a project whose services have different policies", async () => {
  await applyService("db", "v1");
  await applyService("till", "v1", careful);
  await composeProjects.migrateState(fleet.small.client);
  expect((await get(project)).code).toBe(404);
  expect(await fleet.base.events("NoProject")).toContainEqual(expect.stringContaining("their policies differ"));
  expect((await get(`${sets}/till`)).metadata.annotations).toMatchObject(careful);
});

it("leaves a project with a service whose pods wait for their deletion", async () => {
  await applyService("till", "v1");
  const spec = { updateStrategy: { type: "OnDelete", rollingUpdate: null } };
  await fleet.small.client.mergePatch(daemonSetResource, { name: "till", namespace: "default" }, { spec });
  await composeProjects.migrateState(fleet.small.client);
  expect((await get(project)).code).toBe(404);
  expect(await fleet.base.events("NoProject")).toContainEqual(expect.stringContaining("OnDelete"));
});

it("leaves an apply alone that was interrupted during the upgrade's trial", async () => {
  await runShop({});
  await fleet.applyProject({ db: "v2", till: "v2" });
  const { services } = (await get(project)).spec;
  await composeProjects.migrateState(fleet.small.client);
  expect((await get(project)).spec.services).toEqual(services);
});
