import { expect, it } from "vitest";
import { notReadyTaint, unreachableTaint } from "#api/rules/scheduling/board-taints.ts";
import { makePod } from "#test/support/client/objects.ts";
import { defaultTolerations } from "./01-default-tolerations.ts";

it("gives a pod the tolerations that it lacks, once, and keeps its own", () => {
  const own = { key: notReadyTaint, operator: "Exists" as const };
  const migrated = defaultTolerations.migrateObject(makePod("web", { spec: { tolerations: [own] } }));
  expect(migrated).toMatchObject({ spec: { tolerations: [own, { key: unreachableTaint, tolerationSeconds: 60 }] } });
  expect(defaultTolerations.migrateObject(migrated)).toBe(migrated);
});
