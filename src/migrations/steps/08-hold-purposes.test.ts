import { expect, it } from "vitest";
import { type HoldReason, holdEntries, holdReasons, readHold } from "#capabilities/volumes/contract/claim-holds.ts";
import { makeClaim } from "#test/support/client/objects.ts";
import { holdPurposes } from "./08-hold-purposes.ts";

const name = { schedule: "nightly", backup: "0000000a" };
const heldWith = (annotations: Record<string, string>) => makeClaim("data", { metadata: { annotations } });
const migrate = (annotations: Record<string, string>) => readHold(holdPurposes.migrateObject(heldWith(annotations)));

// Voters and commands of 0.9.0 parse these sentences too, so this release must still write them.
it.each<[string, HoldReason]>([
  ["moving to b2", holdReasons.move("b2")],
  ["looking for its newest data, because the fleet's state was restored", holdReasons.search],
  ["restoring from backup nightly/0000000a", holdReasons.restoreBackup(name)],
  ["preparing a restore from backup nightly/0000000a", holdReasons.prepareBackup(name)],
  [
    "returning from the trash with its application; if that command no longer runs, go on with `again`",
    holdReasons.return("again"),
  ],
])("gives the hold '%s' the purpose with which it is written today", (text, reason) => {
  expect(migrate({ "bramble.io/copying": text })).toEqual(reason);
});

it("gives a purpose to a restore that names no backup", () => {
  expect(migrate({ "bramble.io/copying": "preparing a restore" })?.purpose).toEqual({ type: "prepareBackup" });
});

it("replaces the purpose of a hold whose sentence 0.9.0 has replaced", () => {
  const annotations = { ...holdEntries(holdReasons.search), "bramble.io/copying": "moving to b2" };
  expect(migrate(annotations)?.purpose).toEqual({ type: "move", to: "b2" });
});

it.each([{}, { "bramble.io/copying": "saving to a file" }, holdEntries(holdReasons.move("b2"))])(
  "leaves a claim with %j as it is",
  (annotations) => {
    const claim = heldWith(annotations);
    expect(holdPurposes.migrateObject(claim)).toBe(claim);
  },
);
