import { describe, expect, it } from "vitest";
import { makeJob } from "#test/support/client/objects.ts";
import { remainingTtlMs } from "./plan.ts";

const ended = (type: string, status = "True") => ({
  conditions: [{ type, status, lastTransitionTime: "2026-01-01T00:00:00Z" }],
});
const nowMs = Date.parse("2026-01-01T00:00:10Z");

describe("a Job is kept", () => {
  it.each([
    ["until its time is over", 30, ended("Complete"), 20_000],
    ["as long where it has failed", 30, ended("Failed"), 20_000],
    ["no longer than that", 5, ended("Complete"), 0],
    ["not at all", 0, ended("Complete"), 0],
    ["while it runs", 0, ended("Suspended"), undefined],
    ["until a person deletes it", undefined, ended("Complete"), undefined],
  ])("%s", (_, ttlSecondsAfterFinished, status, expected) => {
    expect(
      remainingTtlMs(makeJob("sum", { spec: { ttlSecondsAfterFinished }, status }), (dateMs) => nowMs - dateMs),
    ).toBe(expected);
  });
});
