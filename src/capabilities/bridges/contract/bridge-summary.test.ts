import { expect, it } from "vitest";
import { noDrops } from "#protocol/telemetry/bridge-figures.ts";
import { describeLastError, describeState, withLiveFigures } from "./bridge-summary.ts";

const time = "2027-01-01T00:00:00Z";
const idle = { namespace: "farm", name: "readings", problems: [], backlogMessages: 0, backlogBytes: 0 };

it.each([
  [true, "Failing", "no answer"],
  [false, "Flowing", "earlier: no answer"],
])("shows a live error before it is a stored problem (current: %s)", (isCurrent, state, text) => {
  const lastError = { message: "no answer", time, isCurrent };
  const figures = { ...idle, isConnected: !isCurrent, waitingCommands: 0, delivered: 0, dropped: noDrops, lastError };
  const entry = withLiveFigures({ ...idle, node: "shed", time, dropped: {} }, { measured: time, bridges: [figures] });
  expect([describeState(entry), describeLastError(entry)]).toEqual([state, text]);
});

it("marks a mended error as past while the backlog leaves", () => {
  const summary = { ...idle, time, dropped: {}, problems: ["Waiting"], backlogMessages: 480, lastError: "no answer" };
  expect(describeLastError(summary)).toBe("earlier: no answer");
});

it("shows a backlog of old messages as waiting at once, as after a restore from the trash", () => {
  const backlog = { backlogMessages: 502, backlogBytes: 30_000, oldestAgeSeconds: 600 };
  const figures = { ...idle, ...backlog, isConnected: true, waitingCommands: 0, delivered: 0, dropped: noDrops };
  const entry = withLiveFigures({ ...idle, node: "shed", time, dropped: {} }, { measured: time, bridges: [figures] });
  expect(describeState(entry)).toBe("Waiting");
});
