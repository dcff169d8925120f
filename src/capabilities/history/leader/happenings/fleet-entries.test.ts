import { expect, it } from "vitest";
import type { Upgrade } from "#capabilities/upgrades/contract/upgrade.ts";
import { describeUpgrade } from "./fleet-entries.ts";

function upgradeIn(phase: Upgrade["status"]["phase"], name = "fleet"): Upgrade {
  return { metadata: { name, uid: "1" }, spec: { target: "program", version: "2.0.0" }, status: { phase } } as Upgrade;
}

it("tells of an upgrade's beginning, end and undo, and not of a check", () => {
  const tell = (old: Upgrade, upgrade: Upgrade) => describeUpgrade(old, upgrade)?.title;
  expect(tell(upgradeIn(undefined), upgradeIn("Running"))).toBe("The upgrade of Bramble to 2.0.0 began");
  expect(tell(upgradeIn("Running"), upgradeIn("Running"))).toBeUndefined();
  expect(tell(upgradeIn("Running"), upgradeIn("Complete"))).toBe("The upgrade of Bramble to 2.0.0 is complete");
  expect(tell(upgradeIn("Complete"), upgradeIn("Undone"))).toBe("The upgrade of Bramble to 2.0.0 was undone");
  expect(tell(upgradeIn("Running", "check"), upgradeIn("Complete", "check"))).toBeUndefined();
});
