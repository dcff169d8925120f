import { expect, it, vi } from "vitest";
import type { BridgeSummary } from "#protocol/telemetry/bridge-telemetry.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { checkBacklogsBeforeRemoval } from "./protect-backlogs.ts";

const bridge = { namespace: "farm", name: "readings" };
const empty: BridgeSummary = { problems: [], time: "", backlogMessages: 0, backlogBytes: 0, dropped: {} };
const waiting = { ...empty, backlogMessages: 3 };

it.each([
  ["reset --yes", waiting, "farm/readings: 3 unsent messages"],
  ["reset --yes", undefined, "an unknown number of unsent messages"],
  ["leave --yes", waiting, "--drop-backlog"],
  ["uninstall --purge --yes", waiting, "--drop-backlog"],
])("%s refuses a board with the backlog %j", async (line, summary, message) => {
  const { code, err } = await brambleCommand(line, {
    actions: { readLocalBridges: async () => [{ ...bridge, summary }] },
  });
  expect([code, err]).toEqual([1, expect.stringContaining(message)]);
});

it.each([
  ["reset --yes", empty],
  ["reset --yes --drop-backlog", waiting],
  ["reset --yes --keep-data", waiting],
  ["uninstall --yes --purge --keep-data", waiting],
  ["uninstall --yes", waiting],
])("%s accepts a board with the backlog %j", async (line, summary) => {
  const succeed = async () => {};
  const actions = { readLocalBridges: async () => [{ ...bridge, summary }], reset: succeed, uninstall: succeed };
  expect(await brambleCommand(line, { actions })).toMatchObject({ code: 0, err: "" });
});

it("removes an offline board with a warning, and refuses a connected one", async () => {
  const bridges = [
    { ...bridge, ...waiting, node: "b1" },
    { ...bridge, ...empty, node: "b2", isOffline: true },
  ];
  const request = async () => ({ status: 200, body: { applications: [], attention: [], claims: [], bridges } });
  const fleet = connectionTo({ request, watch: vi.fn() });
  const warnings: string[] = [];
  const io = { err: (text: string) => void warnings.push(text) };
  await expect(checkBacklogsBeforeRemoval(fleet, "b1", io)).rejects.toThrow("b1 is not removed");
  for (const board of ["b2", "b3"]) await checkBacklogsBeforeRemoval(fleet, board, io);
  expect(warnings).toEqual([expect.stringContaining("b2 is offline, and may take a backlog with it")]);
});
