import { expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { planFetchers } from "./plan-fetchers.ts";

function board(name: string, site: string, { annotations = {} } = {}) {
  const metadata = { name, labels: { "bramble.io/site": site }, annotations };
  return nodeResource.schema.parse({
    apiVersion: "v1",
    kind: "Node",
    metadata,
  });
}

it("all boards of a metered site ask boards of other sites, and without such a board nobody", () => {
  const metered = { annotations: { "bramble.io/metered": "true" } };
  const barn = [board("a", "barn", metered), board("b", "barn")];
  const others = [
    board("hub", "office"),
    board("shy", "office", { annotations: { "bramble.io/share-images": "false" } }),
  ];
  expect(planFetchers([...barn, ...others])).toEqual({
    metered: new Set(["a", "b"]),
    fetchers: [{ name: "hub", isVoter: false }],
  });
  expect(planFetchers(barn)).toEqual({ metered: new Set(), fetchers: [] });
});
