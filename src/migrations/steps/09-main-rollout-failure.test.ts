import { expect, it } from "vitest";
import { mainRolloutFailure } from "./09-main-rollout-failure.ts";

it("puts the failure first that the message names", () => {
  const late = { version: "b", cause: "the pod was not Ready within 60 s" };
  const crash = { version: "b", cause: "container main crashed 3 times" };
  const status = { good: "a", message: `revision 2 failed on shed: ${crash.cause}`, failures: [late, crash] };
  const state = { apiVersion: "bramble.io/v1", kind: "RolloutState", metadata: { name: "web" }, status };
  const migrated = mainRolloutFailure.migrateObject(state);
  expect(migrated).toEqual({ ...state, status: { ...status, failures: [crash, late] } });
  expect(mainRolloutFailure.migrateObject(migrated)).toBe(migrated);
});
