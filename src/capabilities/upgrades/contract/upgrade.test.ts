import { expect, it } from "vitest";
import { createErrors, kindUnderTest, updateErrors } from "#test/support/api/kind-under-test.ts";

const object = (kind: string, spec: object, name = "fleet") => ({
  apiVersion: "bramble.io/v1",
  kind,
  metadata: { name },
  spec,
});
const release = { version: "1.1.0", list: "{}", signature: "s" };
const keys = ["RW".padEnd(56, "A")];

it.each([
  [object("Upgrade", release, "second"), "a fleet has one upgrade at a time"],
  [object("Upgrade", { ...release, list: "x".repeat(40_000) }), "spec.list: Too long"],
  [object("ReleaseTrust", { changes: [] }), "spec.changes: Required"],
  [object("ReleaseTrust", { changes: [{ list: JSON.stringify({ serial: 1, keys }) }] }, "other"), "must be fleet"],
  [object("ReleaseTrust", { changes: [{ list: JSON.stringify({ serial: 1, keys: [] }) }] }), "must be a list of keys"],
  [object("Reboot", {}), "name boards, or give spec.nodeSelector"],
])("refuses %j", (body, cause) => {
  expect(createErrors(kindUnderTest("bramble.io/v1", body.kind), body).join()).toContain(cause);
});

it("an Upgrade can be steered, but its release cannot be exchanged, and going back is final", () => {
  const errors = (before: object, change: object) =>
    updateErrors(
      kindUnderTest("bramble.io/v1", "Upgrade"),
      object("Upgrade", { ...release, ...before }),
      object("Upgrade", { ...release, ...change }),
    ).join();
  expect(errors({}, { paused: true, attempt: 1, skip: ["shed"], approved: ["rest"], back: true })).toBe("");
  expect(errors({}, { list: "[]" })).toContain("spec.list: Forbidden: cannot change");
  expect(errors({ back: true }, {})).toContain("cannot be taken back");
  expect(errors({ attempt: 2 }, { attempt: 1 })).toContain("must not decrease");
});
