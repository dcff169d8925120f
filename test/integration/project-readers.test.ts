/** What a prune, a theft, a backup and the trash make of a Project and its global services. */

import { afterEach, beforeEach, expect, it } from "vitest";
import { pathOfObject } from "#api/api-path.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { findNeededValues } from "#api/requests/find-needed-values.ts";
import { listObjects, mergePatch } from "#api/requests/plain-objects.ts";
import { recreateObject } from "#api/requests/recreate-object.ts";
import { applyOrderOf } from "#api/rules/manifests/plan-prune.ts";
import type { SendRequest } from "#api/send-request.ts";
import { listRecords } from "#capabilities/applications/contract/deleted/deleted-application.ts";
import { namespaceManifests } from "#capabilities/backups/leader/namespace-objects.ts";
import { secretHolding } from "#capabilities/theft/contract/holding.ts";
import { theftRecord, toExposure } from "#capabilities/theft/contract/theft-record.ts";
import { successBody } from "#client/reply.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { ProjectFleet } from "#test/support/capabilities/rollouts/leader/projects/project-fleet.ts";

const namespace = "default";
const core = "/api/v1/namespaces/default";
const project = "/apis/bramble.io/v1/namespaces/default/projects/shop";
const till = "/apis/apps/v1/namespaces/default/daemonsets/till";
const labels = { "bramble.io/compose-project": "shop" };

let fleet: ProjectFleet;
const send: SendRequest = async (request) => successBody(await fleet.small.client.transport.request(request));
const list = async (...resources: string[]): Promise<Loose[]> =>
  (await Promise.all(resources.map((resource) => listObjects(send, { resource, namespace })))).flat();

/** Gives the till a ConfigMap of this name, and another image. */
async function changeTill(name: string, image: string): Promise<void> {
  await send({
    method: "POST",
    path: `${core}/configmaps`,
    body: { metadata: { name, labels }, data: { NAME: name } },
  });
  const containers = [{ name: "till", image, envFrom: [{ configMapRef: { name } }] }];
  await mergePatch(send, till, { spec: { template: { spec: { containers } } } });
  await fleet.runs(`db=v1 till=${image}`);
}

beforeEach(async () => {
  fleet = await ProjectFleet.start();
  await fleet.base.setPolicy({ stages: [{ name: "all", waitSeconds: 1 }], deadlineSeconds: 5, autoRollback: false });
  await fleet.apply({ db: "v1", till: "v1" }, { "bramble.io/rollout-policy": "careful" });
  await mergePatch(send, project, { metadata: { labels } });
  await fleet.runs("db=v1 till=v1");
  await changeTill("one", "v2");
  await fleet.small.pass(10_000);
});
afterEach(() => fleet.small.stop());

it("a prune leaves the values of the last good revision, which no pod has any more", async () => {
  await mergePatch(send, project, { metadata: { annotations: { "bramble.io/rollout-policy": "slow" } } });
  const spec = { stages: [{ name: "all", waitSeconds: 3_600 }], deadlineSeconds: 3_600 };
  await send({
    method: "POST",
    path: "/apis/bramble.io/v1/rolloutpolicies",
    body: { metadata: { name: "slow" }, spec },
  });
  // A version whose pods have restarted does not count as good.
  for (const board of fleet.small.boards.values())
    board.statusOf = () => ({
      conditions: ["ContainersReady", "Ready"].map((type) => ({ type, status: "True" })),
      containerStatuses: [
        { name: "till", image: "", imageID: "", ready: true, restartCount: 1, state: { running: {} } },
      ],
    });
  await changeTill("two", "v3");
  await changeTill("three", "v4");
  const maps = (await list("configmaps")).filter(({ metadata }) => metadata.name === "one");
  expect([...(await findNeededValues(send, maps)).values()]).toEqual([expect.stringMatching(/^for revision \d+ of/)]);
});

it("a failed revision is not undone to a password that was stolen with a board", async () => {
  const { client } = fleet.small;
  const setTill = (image: string) => {
    const containers = [{ name: "till", image, envFrom: [{ secretRef: { name: "db" } }] }];
    return mergePatch(send, till, { spec: { template: { spec: { containers } } } });
  };
  await mergePatch(send, project, { metadata: { annotations: { "bramble.io/auto-rollback": "true" } } });
  const body = { metadata: { name: "db" }, stringData: { password: "first" } };
  await send({ method: "POST", path: `${core}/secrets`, body });
  await setTill("v3");
  await fleet.runs("db=v1 till=v3");
  await fleet.is("Complete");
  const secret = await client.get(secretResource, { namespace, name: "db" });
  const facts = { secret: () => secret, rootCa: undefined, schedules: [] };
  await client.create(
    secretResource,
    theftRecord("van", [toExposure(secretHolding(namespace, "db", "a Secret"), facts)]),
  );
  await mergePatch(send, `${core}/secrets/db`, { stringData: { password: "second" } });
  await setTill("crashes");
  await fleet.is("Stopped");
  await fleet.small.pass(3_000);
  const message = expect.stringContaining("the fleet does not go back, because the stolen board van had");
  expect(await fleet.status()).toMatchObject({ phase: "Stopped", message });
});

const kinds = ["daemonsets", "configmaps", "secrets", "projects"];

/** Returns the objects that bring the application back. */
const savers: Readonly<Record<string, (remove: () => Promise<void>) => Promise<readonly Loose[]>>> = {
  async "a backup"(remove) {
    const all = await list(...kinds, "controllerrevisions", "rolloutstates");
    await remove();
    const saved = namespaceManifests(all, namespace, { schedule: "nightly", backup: "1" });
    return saved.filter(({ metadata }) => metadata.labels?.["bramble.io/compose-project"]);
  },
  async "the trash"(remove) {
    await remove();
    const { objects = [] } = (await listRecords(send))[0]?.deleted ?? {};
    return objects.toSorted((one, other) => applyOrderOf(one) - applyOrderOf(other));
  },
};

it.each(Object.entries(savers))("an application returns from %s with its policy and its values", async (_, save) => {
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  await send({
    method: "POST",
    path: `${core}/persistentvolumeclaims`,
    body: { metadata: { name: "data", labels }, spec: claim },
  });
  const saved = await save(async () => {
    for (const object of await list(...kinds))
      if (object.metadata.labels?.["bramble.io/compose-project"] && object.metadata.ownerReferences === undefined)
        await send({ method: "DELETE", path: pathOfObject(object) });
    await fleet.runs("");
    await fleet.small.pass(3_000);
  });
  for (const object of saved.filter(({ kind }) => kind !== "PersistentVolumeClaim")) await recreateObject(send, object);
  await fleet.runs("db=v1 till=v2");
  await fleet.small.pass(10_000);
  expect(await fleet.status()).toMatchObject({ phase: "Complete" });
  expect((await fleet.revisions()).map(({ revision }) => revision)).toEqual([1]);
  expect((await fleet.project()).metadata.annotations).toHaveProperty(["bramble.io/rollout-policy"], "careful");
  const onBoard: Loose[] = Array.from(fleet.small.boards.get("b1")?.slice.values() ?? []);
  expect(onBoard.flatMap(({ data }) => data?.NAME ?? [])).toEqual(["one"]);
});
