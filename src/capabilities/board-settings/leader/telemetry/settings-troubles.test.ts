import { expect, it } from "vitest";
import { Findings } from "#telemetry/attention/trouble.ts";
import {
  makeGroup,
  makeHaltedStatus,
  makeSettings,
} from "#test/support/capabilities/board-settings/sample-settings.ts";
import { boardSettingsResource } from "../../contract/board-settings.ts";
import type { BoardSettingsStatus, BoardState } from "../../contract/board-settings-status.ts";
import { findSettingsTroubles } from "./settings-troubles.ts";

function findTroubles(status: BoardSettingsStatus, annotations = {}) {
  const found = new Findings(new Map(), 0);
  const metadata = { name: "shops", annotations };
  findSettingsTroubles(boardSettingsResource.schema.parse({ ...makeSettings("shops"), metadata, status }), found);
  return found.troubles;
}

const on = (...states: BoardState[]) => states.map((state) => makeGroup(state, ["b1"]));

it.each<[BoardSettingsStatus, string[]]>([
  [{ phase: "Blocked" }, ["changes no board"]],
  [{ phase: "Halted", approval: "v/rest", boards: on("Pending") }, ["waits for an approval"]],
  [{ phase: "Halted", boards: on("Pending") }, ["is halted"]],
  [{ phase: "Halted", boards: on("GoneBack") }, ["was undone on b1"]],
  [
    { phase: "Incomplete", boards: on("Conflict", "Unable") },
    ["conflicts with another on b1", "cannot be applied on b1"],
  ],
  [{ phase: "Incomplete", boards: on("Changed") }, ["was changed by hand on b1"]],
  [{ phase: "Running", boards: on("OnTrial", "AwaitingReboot", "Pending", "Owed", "Prepared", "Applied") }, []],
])("finds the problems of a status (%#)", (status, titles) => {
  const found = Array.from(findTroubles(status).values(), ({ title }) => title);
  expect(found).toEqual(titles.map((title) => `The BoardSettings shops ${title}`));
});

it("does not take a pause for a problem", () => {
  expect(findTroubles({ phase: "Halted" }, { "bramble.io/rollout-paused": "true" }).size).toBe(0);
});

it("names the cause of a stage that has stopped, and the remedy", () => {
  expect(findTroubles(makeHaltedStatus(["b1", "b2"])).get("settings.shops.goneback")).toMatchObject({
    node: "b2",
    advice: expect.stringMatching(/^b2: the network .* refused the password\. No further board gets the change\./),
    command: "bramble rollout restart boardsettings/shops",
  });
});

it("keeps the command within the length of an alert, for hundreds of boards with many causes", () => {
  const names = (group: number) => Array.from({ length: 10 }, (_, index) => `till-${group}-${index}`);
  const boards = Array.from({ length: 20 }, (_, group) => makeGroup("GoneBack", names(group), "why ".repeat(60)));
  const [trouble, ...others] = findTroubles({ phase: "Halted", boards }).values();
  expect([trouble?.title, others]).toEqual(["The BoardSettings shops was undone on 200 boards", []]);
  expect(trouble?.advice.length).toBeLessThan(600);
});
