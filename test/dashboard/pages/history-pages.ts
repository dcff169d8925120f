/** A night with troubles, for the timelines. */

import type { HistoryDraft } from "#capabilities/history/contract/draft.ts";
import { historyPath } from "#capabilities/history/contract/read-history.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import type { FixtureFleet } from "../fixture-fleet.ts";

const minutes = 60_000;
const hours = 60 * minutes;

/** The longest name that a board, a namespace or a Service can have, without a place to break the line. */
export const longName = "a".padEnd(63, "verylongname");

const night: readonly HistoryDraft[] = [
  {
    id: "change",
    type: "change",
    title: "Administrator changed default/thermometer",
    user: "Administrator",
    namespace: "default",
    application: "thermometer",
    page: "#/workloads/default/daemonsets/thermometer",
    agoMs: 30 * hours,
  },
  {
    id: "backup",
    type: "problem",
    severity: "warning",
    title: "A backup of the schedule nightly has failed",
    detail: `The server ${longName}.example does not answer.`,
    page: "#/backups",
    agoMs: 9 * hours,
    lastedMs: 2 * hours,
  },
  {
    id: "crash",
    type: "problem",
    severity: "critical",
    title: "thermometer keeps crashing on pi-4",
    namespace: "default",
    application: "thermometer",
    boards: ["pi-4"],
    count: 3,
    agoMs: 6 * hours,
    lastedMs: 12 * minutes,
  },
  {
    id: "away",
    type: "absence",
    severity: "warning",
    title: "pi-4 was offline",
    boards: ["pi-4"],
    page: "#/boards/pi-4",
    agoMs: 5 * hours,
    lastedMs: 63_000,
  },
  { id: "boot", type: "boot", title: `${longName} has started`, boards: [longName], agoMs: 4 * hours },
  {
    id: "offline",
    type: "absence",
    severity: "warning",
    title: "pi-6 is offline",
    boards: ["pi-6"],
    agoMs: 95 * minutes,
    isOpen: true,
  },
];

export async function fillNight(fixture: FixtureFleet): Promise<void> {
  fixture.history.record(...night);
  await waitUntil("the history is written", 60_000, async () => {
    const { json } = await fixture.https.ask(historyPath);
    return json.entries.length > 0;
  });
}
