import { afterEach, beforeEach, expect, test } from "vitest";
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { ProjectFleet, shop } from "#test/support/capabilities/rollouts/leader/projects/project-fleet.ts";
import { projectVersionOf } from "../../contract/projects/board-copies.ts";
import { projectResource } from "../../contract/projects/project.ts";

let fleet: ProjectFleet;
beforeEach(async () => {
  fleet = await ProjectFleet.start();
});
afterEach(() => fleet.small.stop());

const careful = { "bramble.io/rollout-policy": "careful" };

async function startShop(
  images: Record<string, string>,
  stages: object[] = [{ name: "first", count: 1, waitSeconds: 5 }, { name: "rest" }],
) {
  await fleet.base.setPolicy({ stages, deadlineSeconds: 20 });
  await fleet.apply(images, careful);
  await fleet.is("Complete");
}

test("a revision changes, adds and removes services in one turn of each board, and restarts no unchanged one", async () => {
  await startShop({ db: "v1", legacy: "v1", till: "v1" });
  const databases = await fleet.uidsOf("db");
  const seen = new Set<string>();

  await fleet.apply({ db: "v1", modern: "v1", till: "v2" });
  await fleet.small.until("all boards have it", async () => {
    const boards = await fleet.boards();
    for (const board of boards) seen.add(board);
    return boards.every((board) => board === "db=v1 modern=v1 till=v2");
  });

  expect([...seen].filter((board) => /legacy|till=v1/.test(board) && /modern|till=v2/.test(board))).toEqual([]);
  expect(await fleet.uidsOf("db")).toEqual(databases);
  await fleet.is("Complete");
  expect((await fleet.project()).spec.current?.revision).toBe(2);
  const till = await fleet.small.client.get(daemonSetResource, { ...shop, name: "till" });
  expect(till.status).toMatchObject({ desiredNumberScheduled: 4, updatedNumberScheduled: 4, numberAvailable: 4 });
});

test("a crashing service takes its whole revision back after one board, to the earlier number", async () => {
  await startShop({ db: "v1", till: "v1" });

  await fleet.apply({ db: "v2", extra: "v2", till: "crashes" });
  await fleet.is("Undone");

  await fleet.runs("db=v1 till=v1");
  expect(fleet.base.reached.get("v2")?.size).toBe(1);
  const { spec, metadata } = await fleet.project();
  expect(spec).toMatchObject({ current: { revision: 1 }, services: [{ digest: "v1" }, { digest: "v1" }] });
  expect(metadata.annotations?.["bramble.io/undone"]).toContain("revision 2 failed on b1");
  const db = await fleet.small.client.get(daemonSetResource, { ...shop, name: "db" });
  expect(db.spec.template.spec.containers[0]?.image).toBe("v1");
  expect((await fleet.revisions()).map(({ revision }) => revision)).toEqual([1, 2]);
});

test("an interrupted apply changes no board, and the next one completes it", async () => {
  await startShop({ db: "v1", till: "v1" });

  await fleet.applyProject({ db: "v2", extra: "v2", till: "v2" });
  await fleet.applyServices({ db: "v2", extra: "v2" });
  await fleet.small.pass(60_000);
  expect([...fleet.base.reached.keys()]).toEqual(["v1"]);

  await fleet.applyServices({ till: "v2" });
  await fleet.runs("db=v2 extra=v2 till=v2");
});

test("a pinned board keeps a removed service, and gets a lost pod again from its own revision", async () => {
  await startShop({ legacy: "v1", till: "v1" });
  const [first] = await fleet.revisions();
  const pins = JSON.stringify([
    { boards: ["b2"], version: first && versionOfPod(first), since: "2027-01-01T00:00:00Z" },
  ]);
  await fleet.small.client.mergePatch(projectResource, shop, {
    metadata: { annotations: { "bramble.io/pinned-boards": pins } },
  });

  await fleet.apply({ modern: "v1", till: "v2" });
  await fleet.runs("modern=v1 till=v2", "legacy=v1 till=v1");
  const lost = (await fleet.base.pods()).filter(({ spec }) => spec.nodeName === "b2").slice(0, 1);
  for (const pod of lost) await fleet.small.client.remove(podResource, pod);

  await fleet.runs("modern=v1 till=v2", "legacy=v1 till=v1");
  expect([...readBoardPins(await fleet.small.client.get(daemonSetResource, { ...shop, name: "till" })).keys()]).toEqual(
    ["b2"],
  );
});

test("a service that is broken on a board neither fails a revision nor excuses another service there", async () => {
  await fleet.base.setPolicy({
    stages: [{ name: "canary", nodeSelector: { matchLabels: { ring: "canary" } } }, { name: "rest" }],
    deadlineSeconds: 20,
  });
  await fleet.apply({ printer: "crashes@b3", till: "v1" }, careful);
  await fleet.is("Complete");
  expect((await fleet.project()).status.brokenServices).toEqual([{ board: "b3", services: ["printer"] }]);

  await fleet.apply({ printer: "crashes@b3", till: "crashes" });
  await fleet.is("Undone");
  expect([...(fleet.base.reached.get("crashes") ?? [])]).toEqual(["b3"]);

  await fleet.apply({ printer: "crashes@b3", till: "v2" });
  await fleet.runs("printer=crashes@b3 till=v2");
  await fleet.is("Complete");
});

test("a change of one DaemonSet is a revision of the whole Project", async () => {
  await startShop({ db: "v1", till: "v1" });

  const patch = { spec: { template: { spec: { containers: [{ name: "till", image: "v2" }] } } } };
  await fleet.small.client.mergePatch(daemonSetResource, { ...shop, name: "till" }, patch);

  await fleet.runs("db=v1 till=v2");
  expect((await fleet.project()).spec.current?.revision).toBe(2);
});

test("DaemonSets that ran before their Project get their revisions and keep their pins without a restart", async () => {
  await fleet.applyServices({ db: "v1", till: "v1" });
  await fleet.runs("db=v1 till=v1");
  const annotations = { "bramble.io/pinned-boards": '[{"boards":["b2"],"revision":1}]', "bramble.io/applied": null };
  await fleet.small.client.mergePatch(daemonSetResource, { ...shop, name: "till" }, { metadata: { annotations } });
  await fleet.applyServices({ till: "v2" });
  await fleet.runs("db=v1 till=v2", "db=v1 till=v1");
  const before = [await fleet.uidsOf("db"), await fleet.uidsOf("till")];

  await fleet.applyProject({ db: "v1", till: "v2" });
  await fleet.is("Complete");

  expect([await fleet.uidsOf("db"), await fleet.uidsOf("till")]).toEqual(before);
  const [old, usual, ...others] = (await fleet.revisions()).map(versionOfPod);
  expect(others).toEqual([]);
  expect(readBoardPins(await fleet.project()).get("b2")?.version).toBe(old);
  for (const pod of await fleet.base.pods())
    expect(projectVersionOf(pod)).toBe(pod.spec.nodeName === "b2" ? old : usual);
});

test("a service runs only on its own boards, and a Project may lose its last one", async () => {
  await fleet.applyProject({ printer: "v1" });
  const set = { spec: { template: { spec: { nodeSelector: { ring: "canary" } } } } };
  await fleet.applyServices({ printer: "v1" });
  await fleet.small.client.mergePatch(daemonSetResource, { ...shop, name: "printer" }, set);
  await fleet.runs("", "", "printer=v1", "");
  await fleet.is("Complete");

  await fleet.applyProject({});

  await fleet.runs("");
  await fleet.is("Complete");
});

test("a failed revision is not undone if a template of the good one is gone", async () => {
  await startShop({ db: "v1", till: "v1" });
  const { items } = await fleet.small.client.list(controllerRevisionResource);
  await fleet.apply({ db: "v2", till: "unready" });
  await fleet.small.until("a board has it", () => fleet.base.reached.has("unready"));
  for (const each of items.filter(({ metadata }) => metadata.name.startsWith("till")))
    await fleet.small.client.remove(controllerRevisionResource, each);

  await fleet.is("Stopped");
  await fleet.small.pass(10_000);

  expect((await fleet.status())?.message).toContain("does not go back, because the earlier template of till is gone");
  expect([(await fleet.revisions()).length, fleet.base.reached.get("unready")?.size]).toEqual([2, 1]);
});

test("a service's toleration does not count for a board that only another service selects", async () => {
  const taints = [{ key: "reserved", effect: "NoSchedule" }];
  for (const name of ["b3", "b4"]) await fleet.small.client.mergePatch(nodeResource, { name }, { spec: { taints } });
  await fleet.applyProject({ printer: "v2", till: "v1" });
  await fleet.applyServices({ printer: "v1", till: "v1" });
  const spec = { nodeSelector: { ring: "canary" }, tolerations: [{ key: "reserved", operator: "Exists" }] };
  await fleet.small.client.mergePatch(
    daemonSetResource,
    { ...shop, name: "printer" },
    { spec: { template: { spec } } },
  );
  await fleet.applyServices({ printer: "v2" });

  await fleet.runs("till=v1", "till=v1", "printer=v2", "");
  await fleet.is("Complete");

  expect((await fleet.project()).status.desiredNumberScheduled).toBe(3);
});

test("a service cannot get the update strategy OnDelete", async () => {
  await startShop({ till: "v1" });
  const patch = { spec: { updateStrategy: { type: "OnDelete", rollingUpdate: null } } };
  await expect(fleet.small.client.mergePatch(daemonSetResource, { ...shop, name: "till" }, patch)).rejects.toThrow(
    "rolls out as a whole: use RollingUpdate",
  );
});
