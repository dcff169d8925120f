import { expect, it } from "vitest";
import { checkLinkWay } from "./link-way.ts";

it("does not say that the board reaches the fleet by a way that fails", () => {
  const way = "home.example.org:443";
  const fault = { reason: "NoWayToVoter", message: "", remedy: "", condition: "Degraded" } as const;
  expect(checkLinkWay(way, [])).toMatchObject([{ what: `this board reaches the fleet at ${way}` }]);
  expect(checkLinkWay(way, [{ ...fault, part: "link-way", since: "2027-01-05T20:55:08Z" }])).toEqual([]);
});
