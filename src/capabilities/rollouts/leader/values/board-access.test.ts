/** A board must not get another board's values: neither by labelling its own Node in a report, nor by asking the API. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";

const node = "/api/v1/nodes/b1";
const home = "/api/v1/namespaces/default";
let fleet: SmallFleet;

const labels = async () => (await fleet.test.get(node)).body.metadata?.labels;

async function addVariant(resource: string, name: string, nodes: string): Promise<void> {
  const metadata = { name, labels: { "bramble.io/variant-of": "db" }, annotations: { "bramble.io/nodes": nodes } };
  expect((await fleet.test.send("POST", `${home}/${resource}`, { metadata })).status).toBe(201);
}

beforeEach(async () => {
  fleet = await SmallFleet.start(["b1"]);
  await fleet.until("b1 has a Node", async () => (await labels()) !== undefined);
  await fleet.test.send("PATCH", node, { metadata: { labels: { room: "attic" } } }, "application/merge-patch+json");
});
afterEach(() => fleet.stop());

it("keeps only the labels of a report that describe the board", async () => {
  const chosen = { room: "hall", edge: "yes", "bramble.io/site": "shop", "kubernetes.io/hostname": "b2" };
  fleet.boards.get("b1")?.reportNode({ ...chosen, "bramble.io/board-model": "pi" });
  await fleet.until("the report is committed", async () => (await labels())["bramble.io/board-model"] === "pi");
  expect(await labels()).toMatchObject({ room: "attic", "kubernetes.io/hostname": "b1" });
  expect(Object.keys(await labels()).filter((key) => ["edge", "bramble.io/site"].includes(key))).toEqual([]);
});

it.each([
  ["secrets", { secret: { secretName: "db" } }],
  ["configmaps", { configMap: { name: "db" } }],
])("refuses a board the base of %s once it has a variant of its own", async (resource, source) => {
  await fleet.test.send("POST", `${home}/${resource}`, { metadata: { name: "db" } });
  const spec = { nodeName: "b1", containers: [{ name: "app", image: "app" }], volumes: [{ name: "v", ...source }] };
  expect((await fleet.test.send("POST", `${home}/pods`, { metadata: { name: "app" }, spec })).status).toBe(201);
  const read = async () => {
    const asked = { type: "resource", verb: "get", group: "", version: "v1", resource, subresource: "" } as const;
    const board = { user: "system:node:b1", groups: ["system:nodes"] };
    const place = { namespace: "default", name: "db", fields: new Map() };
    return (await fleet.test.api.access.authorizer.authorize(board, { ...asked, ...place })).type;
  };
  await addVariant(resource, "db-hall", "room=hall");
  expect(await read()).toBe("allowed");
  await addVariant(resource, "db-attic", "room=attic");
  expect(await read()).toBe("noOpinion");
});
