import { expect, it } from "vitest";
import { makePod } from "#test/support/client/objects.ts";
import { isFailing } from "./pod-health.ts";

it.each([
  ["Stopped", false],
  ["ErrImagePull", true],
])("a container that waits with the reason %s fails: %s", (reason, fails) => {
  const container = { name: "a", image: "", imageID: "", ready: false, restartCount: 0, lastState: {} };
  const containerStatuses = [{ ...container, state: { waiting: { reason } } }];
  expect(isFailing(makePod("a", { status: { containerStatuses } }), 0)).toBe(fails);
});
