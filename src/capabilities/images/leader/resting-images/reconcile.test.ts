import { afterEach, beforeEach, expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { restingImages } from "../../contract/resting-images.ts";

const labels = { app: "report" };
const template = (spec: object = {}) => ({
  metadata: { labels },
  spec: { containers: [{ name: "main", image: "report:1" }], ...spec },
});
const run = (spec: object = {}) => ({ template: template({ restartPolicy: "Never", ...spec }) });
const selector = { matchLabels: labels };
const nightly = (spec: object = {}) => ({ schedule: "0 3 * * *", jobTemplate: { spec: run(spec) } });
const pathOf = (resource: string) =>
  `/apis/${resource.endsWith("jobs") ? "batch" : "apps"}/v1/namespaces/default/${resource}`;

let fleet: SmallFleet;
beforeEach(async () => {
  fleet = await SmallFleet.start(["b1", "b2"]);
  await fleet.pass(500);
  await listImage("b1", "docker.io/library/report:1");
  await listImage("b2", "report:2");
});
afterEach(() => fleet.stop());

function listImage(name: string, image: string) {
  return fleet.client.mergePatchStatus(nodeResource, { name }, { status: { images: [{ names: [image] }] } });
}

async function create(resource: string, spec: object): Promise<void> {
  const { status, body } = await fleet.test.send("POST", pathOf(resource), { metadata: { name: "report" }, spec });
  expect(status, body.message).toBe(201);
}

/** The note in each board's own slice. */
async function notes(): Promise<readonly unknown[]> {
  await fleet.pass(2_000);
  return Array.from(fleet.boards, ([name, { slice }]) => {
    const node = nodeResource.schema.parse(slice.get(`Node /${name}`));
    return restingImages.read(node).value;
  });
}

it.each([
  ["cronjobs", nightly()],
  ["jobs", { ...run(), suspend: true }],
  ["deployments", { selector, template: template(), replicas: 0 }],
  ["statefulsets", { selector, template: template(), replicas: 0, serviceName: "report" }],
  ["daemonsets", { selector, template: template({ nodeSelector: { "bramble.io/stopped": "true" } }) }],
])("tells only the board with the image of resting %s, until they are deleted", async (resource, spec) => {
  await create(resource, spec);
  expect(await notes()).toEqual([["report:1"], undefined]);
  await fleet.test.send("DELETE", `${pathOf(resource)}/report`, { propagationPolicy: "Background" });
  expect(await notes()).toEqual([undefined, undefined]);
});

it("tells no board of a running workload, or of one that cannot run there", async () => {
  await create("deployments", { selector, template: template() });
  await create("cronjobs", nightly({ nodeSelector: { "kubernetes.io/hostname": "b2" } }));
  expect(await notes()).toEqual([undefined, undefined]);
});

it("counts a build without a tag, and an image that the Node no longer lists, and then writes nothing", async () => {
  await create("cronjobs", nightly());
  await listImage("b2", `report@sha256:${"0".repeat(64)}`);
  await notes();
  await listImage("b1", "larger:1");
  const { transactions } = fleet.test.store;
  expect(await notes()).toEqual([["report:1"], ["report:1"]]);
  expect(fleet.test.store.transactions).toBe(transactions);
});
