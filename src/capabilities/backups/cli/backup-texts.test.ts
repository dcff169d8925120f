import { expect, it } from "vitest";
import type { FleetFromBackup } from "./backup-actions.ts";
import { describeRestoredFleet } from "./backup-texts.ts";

it("warns of a later theft also if no backup in the repository shows one", () => {
  const backup = { id: "0000000a", timeMs: 0, claims: [] };
  const restored = { backup, lostBoards: [], claims: [], copied: [], byHand: [] } as unknown as FleetFromBackup;
  expect(describeRestoredFleet(restored, { isCordoned: false, startLine: "" })).toMatch(/stolen.*bramble rekey/);
});
