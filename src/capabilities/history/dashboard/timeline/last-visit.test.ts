import { expect, it } from "vitest";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import { noteVisit, pickNews } from "./last-visit.ts";

const hourMs = 3_600_000;

it.each([undefined, "damaged", { seenMs: 9 * hourMs }])("a visit after %j is the first one", (stored) => {
  expect(noteVisit(stored, hourMs)).toEqual({ seenMs: hourMs });
});

it("a visit lasts until a pause of half an hour", () => {
  const second = noteVisit({ seenMs: hourMs }, 2 * hourMs);
  expect(noteVisit(second, 2.4 * hourMs).previousMs).toBe(hourMs);
  expect(noteVisit(second, 2.6 * hourMs).previousMs).toBe(2 * hourMs);
});

it("the news keep a trouble before later changes, and name a fault of many boards once", () => {
  const entry = (title: string, severity: HistoryEntry["severity"], board = ""): HistoryEntry => ({
    id: title,
    type: "problem",
    severity,
    title,
    boards: [board],
    startsAt: "2027-01-01T00:00:00Z",
    count: 1,
  });
  const faults = ["a", "b", "c", "d"].map((board) => entry(`${board}: port 80 is taken`, "warning", board));
  const { shown, left } = pickNews([...faults, entry("first", "info"), entry("second", "info")], 2);
  expect(shown.map(({ title }) => title)).toEqual(["4 boards: port 80 is taken", "second"]);
  expect(left).toBe(1);
});
