import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import type { Fault } from "./fault.ts";
import { HealthTable } from "./health-table.ts";

const down: Fault = { reason: "Down", message: "it is down", remedy: "set it up", condition: "Degraded" };

function table() {
  const clock = new VirtualClock(0);
  const health = new HealthTable(clock);
  const changes: string[] = [];
  health.onChange(({ type }) => changes.push(`${clock.nowMs() / 1_000} ${type}`));
  return { clock, health, changes };
}

it("a fault is shown once it has lasted, with the time at which it began, and cleared after its repair", () => {
  const { clock, health, changes } = table();
  clock.advance(5_000);
  health.set("mesh", [down]);
  clock.advance(20_000);
  expect(health.rows).toEqual([{ ...down, part: "mesh", since: "1970-01-01T00:00:05Z" }]);
  health.set("mesh", []);
  clock.advance(60_000);
  expect(changes).toEqual(["15 shown", "28 cleared"]);
  expect(clock.pending).toBe(0);
});

it("a fault that passes is never shown", () => {
  const { clock, health, changes } = table();
  health.set("engine", [down]);
  clock.advance(9_000);
  health.set("engine", []);
  clock.advance(60_000);
  expect(changes).toEqual([]);
});

it("a steady fault is shown and cleared at once, and leaves the rows of other parts alone", () => {
  const { health, changes } = table();
  for (const part of ["disk", "pressure"]) health.set(part, [{ ...down, isSteady: true }]);
  health.set("disk", []);
  expect(changes).toEqual(["0 shown", "0 shown", "0 cleared"]);
  expect(health.rows.map(({ part }) => part)).toEqual(["pressure"]);
});

it.each([
  [1, 1],
  [15, 7],
  [60, 11],
])("a fault that comes and goes every %i s for an hour makes %i transitions", (seconds, transitions) => {
  const { clock, health, changes } = table();
  for (let round = 0; round < 3_600 / seconds; round += 1) {
    health.set("mesh", round % 2 === 0 ? [down] : []);
    clock.advance(seconds * 1_000);
  }
  expect(changes).toHaveLength(transitions);
  expect(health.rows).toHaveLength(1);
});

it("a message that changes each second is taken over once a minute, as one line of limited length", () => {
  const { clock, health, changes } = table();
  for (let second = 0; second < 190; second += 1) {
    health.set("services", [{ ...down, message: `try ${second}\n${"x".repeat(100_000)}` }]);
    clock.advance(1_000);
  }
  expect(changes).toEqual(["10 shown", "70 reworded", "130 reworded", "190 reworded"]);
  expect(health.rows[0]?.message).toMatch(/^try 189 x{600,700}…$/);
});

it("a repair that is needed again and again becomes a row, until that has ended", () => {
  const { clock, health } = table();
  for (let repairs = 0; repairs < 5; repairs += 1) {
    expect(health.rows).toEqual([]);
    health.recordRepair("mesh", "the bridge was down");
    health.set("mesh", []);
    clock.advance(30_000);
  }
  expect(health.rows).toMatchObject([
    { reason: "BrokenAgainAndAgain", message: expect.stringContaining("the bridge") },
  ]);
  clock.advance(120_000);
  expect([health.rows, health.repairs]).toEqual([[], new Map([["mesh", 5]])]);
});

it("rows of an earlier process stay without a transition while their faults last", () => {
  const { clock, health, changes } = table();
  const since = "1969-12-31T00:00:00Z";
  health.restore(["names", "mesh", "gone"].map((part) => ({ ...down, part, since })));
  health.set("names", [down]);
  health.set("mesh", []);
  clock.advance(600_000);
  expect(changes).toEqual(["0 cleared", "60 cleared"]);
  expect(health.rows).toEqual([{ ...down, part: "names", since }]);
});
