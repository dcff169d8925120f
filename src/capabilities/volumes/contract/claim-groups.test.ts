import { expect, it } from "vitest";
import { findClaimTies } from "#api/rules/applications/claim-ties.ts";
import { makePod } from "#test/support/client/objects.ts";
import { splitIntoClaimGroups } from "./claim-groups.ts";

function podWith(namespace: string, ...claims: string[]) {
  const volumes = claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  return makePod(claims.join("-"), { metadata: { namespace }, spec: { volumes } });
}

const pods = [podWith("shop", "logs", "files"), podWith("shop", "db", "files"), podWith("farm", "db", "photos")];

it("splits claims into groups, also if the claim that connects them is left out", () => {
  const nameOf = (key: string) => ({ namespace: key.slice(0, 4), name: key.slice(5) });
  const groups = splitIntoClaimGroups(["shop/logs", "farm/db", "shop/db", "shop/unused"], nameOf, findClaimTies(pods));
  expect(groups).toEqual([["shop/logs", "shop/db"], ["farm/db"], ["shop/unused"]]);
});
