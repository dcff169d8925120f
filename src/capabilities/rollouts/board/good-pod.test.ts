import { expect, it } from "vitest";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { makePod } from "#test/support/client/objects.ts";
import { stripPodForSaving } from "./good-pod.ts";

it("saves no order to stop, because none would ever follow it", () => {
  const annotations = { kept: "yes", ...containerOrderAnnotation.entry({ action: "stop", serial: "1" }) };
  expect(stripPodForSaving(makePod("a", { metadata: { annotations } })).metadata.annotations).toEqual({ kept: "yes" });
});
