/** The history, the charts and the boards' journals that release 0.8.0 stored. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { journalSchema, planStart } from "#capabilities/history/board/plan.ts";
import type { Excerpt } from "#capabilities/history/leader/charts/excerpt.ts";
import { DiskChartsFile } from "#capabilities/history/linux/charts-file.ts";
import { restoreFleet } from "#daemon/commands/restore.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { askVoter, fixtures, format5, unpackFixture } from "./stored-fleet.ts";

const printed: readonly HistoryEntry[] = JSON.parse(
  readFileSync(join(fixtures, format5.format, "history.json"), "utf8"),
);
let b1: string;

beforeEach(() => {
  b1 = unpackFixture(format5.format, "data.tar.gz", "second-board.tar.gz");
});

function expectHistory(dataDir: string): Promise<void> {
  return askVoter(dataDir, async (client) => {
    const actions = { connect: async () => connectionTo(client.transport) };
    const { code, out, err } = await brambleCommand("history --since 7d -o json", { actions });
    expect({ code, err }).toEqual({ code: 0, err: "" });
    // An open entry has gone on since.
    const expected = printed.map((entry) => (entry.isOpen ? { ...entry, durationSeconds: expect.any(Number) } : entry));
    const entries: readonly HistoryEntry[] = JSON.parse(out);
    expect(entries.filter(({ title }) => title !== "The fleet was restored on b9")).toMatchObject(expected);
  });
}

it("the command tells every entry as that release told it", () => expectHistory(b1));

it("so it does in a fleet that is founded anew from the snapshot", async () => {
  const dataDir = join(b1, "b9");
  const ports = { api: 6443, mqtt: 8883, wireguard: 51820, telemetry: 8884 };
  await restoreFleet({ dataDir, path: join(b1, "fleet.snapshot"), name: "b9", address: "10.99.0.9", ports }, () => {});
  await expectHistory(dataDir);
});

it.each([
  ["b1", "restarted"],
  ["b2", "lostPower"],
])("the journal of %s has its last start, and shows the next boot that the power was cut", (board, cause) => {
  const path = join(b1, board === "b1" ? "" : board, "journal.json");
  const journal = journalSchema.parse(JSON.parse(readFileSync(path, "utf8")));
  expect(journal.notes).toMatchObject([{ happening: { type: "start", cause }, handedIn: 1 }]);
  const start = { bootId: "next", processId: "1", version: "0.9.0", uptimeMs: 0, lastWriteMs: undefined };
  expect(planStart(journal, start).notes).toMatchObject([
    { happening: { type: "start", cause: "lostPower", newVersion: "0.9.0" } },
  ]);
});

it("the charts have the steps of boards and applications", async () => {
  const file = new DiskChartsFile(b1);
  const excerpts: Excerpt[] = [];
  for await (const excerpt of file.read()) excerpts.push(excerpt);
  expect(file.wasDamaged).toBe(false);
  const series = new Set(excerpts.map(({ key }) => key.slice(key.indexOf("/") + 1)));
  expect([...series].sort()).toEqual([
    "b1",
    "b2",
    "compose/home",
    "compose/wiki",
    "daemonsets/hello",
    "deployments/diary",
    "deployments/idle",
    "deployments/ledger",
    "deployments/scales",
    "deployments/web",
    "deployments/wiki",
    "statefulsets/notes",
  ]);
  // The mean and the peak of the processor, the memory, the temperature, the load and the disk.
  expect(excerpts.find(({ key, range }) => key === "/b2" && range === "hour")).toMatchObject({
    strides: [Date.parse("2027-01-04T18:41:00Z") / 60_000],
    columns: [[24.6], [28.2], [3.57], [3.59], [null], [null], [1.31], [1.44], [10.7], [10.7]],
  });
});
