import { describe, expect, it } from "vitest";
import { deriveInstalledVersions, type SlotFacts } from "./system-state.ts";

const inA: SlotFacts = {
  running: "1.0.0",
  booted: "A",
  bootId: "later",
  counter: ["A", "none"],
  record: {},
  cause: "",
};
const started = { slot: "B", version: "2.0.0", note: "n", previous: "1.0.0", bootId: "first" } as const;
const time = { elapsedMs: 1_000, limitMs: 270_000 };
const inB: SlotFacts = { ...inA, running: "2.0.0", booted: "B", record: { started }, time };

describe("a card with two slots", () => {
  it("has nothing to go back to when it is new", () => {
    expect(deriveInstalledVersions(inA)).toEqual({ running: "1.0.0" });
  });

  it("has a staged system only in the slot that does not run", () => {
    const record = { staged: { slot: "B", version: "2.0.0" } } as const;
    expect(deriveInstalledVersions({ ...inA, record })).toEqual({ running: "1.0.0", staged: "2.0.0" });
    expect(deriveInstalledVersions({ ...inA, booted: "B", record }).staged).toBeUndefined();
  });

  it.each<[string, Partial<SlotFacts>]>([
    ["the power failed before the counter was written", {}],
    ["the reboot has yet to come", { counter: ["A", "open"], bootId: "first" }],
  ])("can start the system again if %s", (_, facts) => {
    expect(deriveInstalledVersions({ ...inA, record: { started }, ...facts })).toEqual({
      running: "1.0.0",
      staged: "2.0.0",
    });
  });

  it.each(["open", "failed"] as const)("is on trial until the counter names the booted slot: %s", (trial) => {
    const previous = { running: "2.0.0", previous: "1.0.0" };
    expect(deriveInstalledVersions({ ...inB, counter: ["A", trial] })).toEqual({
      ...previous,
      trial: { note: "n", time },
    });
    expect(deriveInstalledVersions({ ...inB, counter: ["B", "none"] })).toEqual(previous);
  });

  it.each<[Partial<SlotFacts>, string]>([
    [{ counter: ["A", "failed"], cause: "the engine does not answer" }, "the engine does not answer"],
    [{ counter: ["A", "failed"] }, "could not be recorded"],
    [{ counter: ["A", "open"] }, "did not come up in two tries"],
    [{ counter: ["B", "none"] }, "could no longer read its kernel"],
  ])("tells why it returned, and does not offer the failed system: %j", (facts, cause) => {
    expect(deriveInstalledVersions({ ...inA, record: { started }, ...facts })).toEqual({
      running: "1.0.0",
      returned: { from: "2.0.0", note: "n", cause: expect.stringContaining(cause) },
    });
  });

  it("remembers a return while the slot is filled again", () => {
    const returned = { from: "2.0.0", cause: "c", note: "n" };
    expect(deriveInstalledVersions({ ...inA, record: { returned } })).toEqual({ running: "1.0.0", returned });
  });
});
