/** A board must not get another board's Secrets by labelling its own Node, neither through the API nor in a report. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { SmallFleet } from "../../../../boards/testing/small-fleet.ts";

const node = "/api/v1/nodes/b1";
const contentType = "application/merge-patch+json";
let fleet: SmallFleet;

const labels = async () => (await fleet.test.get(node)).body.metadata?.labels;

function labelAsBoard(path: string, changed: object) {
  const board = fleet.test.api.asTransport({ user: "system:node:b1", groups: ["system:nodes"] });
  return board.request({ method: "PATCH", path, contentType, body: { metadata: { labels: changed } } });
}

async function addVariant(resource: string, name: string, nodes: string): Promise<void> {
  const metadata = { name, labels: { "bramble.io/variant-of": "db" }, annotations: { "bramble.io/nodes": nodes } };
  expect((await fleet.test.send("POST", `/api/v1/namespaces/default/${resource}`, { metadata })).status).toBe(201);
}

beforeEach(async () => {
  fleet = await SmallFleet.start(["b1"]);
  await fleet.until("b1 has a Node", async () => (await labels()) !== undefined);
  await addVariant("secrets", "db-hall", "room=hall");
  await addVariant("secrets", "db-safe", "safe");
  await addVariant("configmaps", "db-shelf", "shelf=3");
  await fleet.test.send("PATCH", node, { metadata: { labels: { room: "attic" } } }, contentType);
  await fleet.pass(100);
});
afterEach(() => fleet.stop());

describe("a label that selects a variant of a Secret", () => {
  it.each([node, `${node}/status`])("is neither added, changed nor removed by its board at %s", async (path) => {
    for (const changed of [{ safe: "yes" }, { room: "hall" }, { room: null }]) {
      const why = `node "b1" is not allowed to modify labels that select variants of Secrets: ${Object.keys(changed)}`;
      const refusal = { status: 403, body: { message: expect.stringContaining(why) } };
      expect(await labelAsBoard(path, changed)).toMatchObject(refusal);
    }
    // Labels that select only ConfigMaps are the board's own choice.
    expect((await labelAsBoard(path, { room: "attic", shelf: "3" })).status).toBe(200);
    expect(await labels()).toMatchObject({ room: "attic", shelf: "3" });
  });

  it("is left out of its board's report", async () => {
    fleet.boards.get("b1")?.reportNode({ safe: "yes", room: "hall", shelf: "3" });
    await fleet.until("the report is committed", async () => (await labels()).shelf === "3");
    expect(await labels()).toMatchObject({ room: "attic" });
    expect(await labels()).not.toHaveProperty("safe");
  });
});
