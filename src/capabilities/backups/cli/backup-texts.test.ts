import { expect, it } from "vitest";
import type { CompletedFleetRestore, FleetFromBackup } from "./backup-actions.ts";
import { describeRestoredFleet } from "./backup-texts.ts";

function describeRestore(fields: Partial<FleetFromBackup>, hasKeptBoards = false): string {
  const backup = { id: "0000000a", timeMs: 0, claims: [] };
  const restored = {
    backup,
    lostBoards: [],
    claims: [],
    copied: [],
    byHand: [],
    paths: [],
    folders: [],
    labels: {},
    newerBackups: [],
    ...fields,
  };
  const circumstances = { isCordoned: false, hasKeptBoards, startLine: "" };
  return describeRestoredFleet(restored as unknown as CompletedFleetRestore, circumstances);
}

it("warns of a later theft also if no backup in the repository shows one", () => {
  expect(describeRestore({})).toMatch(/stolen.*bramble rekey/);
});

it("says how boards join again with their data after a later rekey, also if no backup shows one", () => {
  expect(describeRestore({ isBeforeRekey: true })).toMatch(/Warning: the fleet was rekeyed.*reset --keep-data/);
  expect(describeRestore({}, true)).toMatch(/If the fleet was rekeyed.*reset --keep-data/);
  expect(describeRestore({})).not.toContain("rekeyed");
});

it("names the backup in the command for a path, because a later one may have an empty start", () => {
  const paths = [{ board: "shed", path: "/home/pi/my app", backup: "00000009" }];
  expect(describeRestore({ paths })).toContain(
    "bramble backup restore path '/home/pi/my app' --board shed --backup 00000009\n",
  );
});

it("names the boards whose own claims wait, and warns an heir of another name", () => {
  const claims = Array.from({ length: 50 }, (_, index) => ({
    claim: `shop/data.s${index}`,
    board: `s${index}`,
    timeMs: 0,
  }));
  const text = describeRestore({ claims, heirOf: "s1", node: "new" });
  expect(text).toMatch(/own claims of s0, .* and 30 more each wait for a board of that name/);
  expect(text).toContain("new does not get the own claims of s1");
  expect(text).not.toContain("shop/data");
});
