/** The commands for BoardSettings, against an API server in this process. The test speaks for the leader. */
import { beforeEach, expect, it } from "vitest";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import {
  makeGroup,
  makeHaltedStatus,
  makeSettings,
  settingsPath,
} from "#test/support/capabilities/board-settings/sample-settings.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import type { BoardSettingsStatus } from "../contract/board-settings-status.ts";

const path = `${settingsPath}/shops`;
const tills = Array.from({ length: 200 }, (_, index) => `till-${index + 1}`);
const applied = makeGroup("Applied", ["till-1"]);

let fleet: TestApi;

function bramble(words: string) {
  return brambleCommand(words, {
    actions: { connect: async () => connectionTo(fleet.api.asTransport(administrator)) },
  });
}

const read = async () => (await fleet.get(path)).body;

async function setStatus(status: BoardSettingsStatus): Promise<void> {
  const settings = await read();
  const body = { ...settings, status: { ...status, observedGeneration: settings.metadata.generation } };
  expect((await fleet.send("PUT", `${path}/status`, body)).status).toBe(200);
}

beforeEach(async () => {
  fleet = await TestApi.open();
  await fleet.send("POST", settingsPath, makeSettings("shops"));
});

it("describes 200 boards on one screen", async () => {
  await setStatus(makeHaltedStatus(tills));
  const { out } = await bramble("describe boardsettings/shops --show-events false");
  expect(out.slice(out.indexOf("Spec:"))).toMatchInlineSnapshot(`
    "Spec:
      Time Zone: Europe/Berlin
    Status:
      Phase: Halted
      Message: the stage tenth has failed, so no further board gets the change
      Begun Stages: first (passed), tenth
    Boards:
      1 gone back: till-2
        the network <b>Shop</b> has refused the password
      1 unable: till-4
        it has no NetworkManager
      1 on trial: till-3
      195 pending: till-6, till-7, till-8, till-9, till-10, till-11, till-12, till-13, till-14, till-15, till-16, till-17, till-18, till-19, till-20, till-21, till-22, till-23, till-24, till-25 and 175 more
      1 owed: till-5
      1 applied: till-1
    Another try: bramble rollout restart boardsettings/shops
    "
  `);
});

it("ends the wait for a stage that has failed, and advises a command that asks for another try", async () => {
  await setStatus(makeHaltedStatus(tills));
  const { code, out, err } = await bramble("rollout status boardsettings/shops");
  expect(code).toBe(1);
  expect(out).toContain("  1 gone back: till-2\n    the network <b>Shop</b> has refused the password\n");
  const [, advised = ""] = /try again with `bramble (.*)`/.exec(err) ?? [];
  expect((await bramble(advised)).out).toBe("boardsettings.bramble.io/shops: another try on till-2, till-4\n");
  expect((await read()).spec).toEqual({ timeZone: "Europe/Berlin", attempt: 1 });
});

it("asks for no other try if no board needs one", async () => {
  await setStatus({ phase: "Applied", boards: [applied] });
  expect((await bramble("rollout restart boardsettings/shops")).err).toContain("nothing to try again");
  expect((await read()).spec.attempt).toBeUndefined();
});

it("approves a stage, and pauses and resumes", async () => {
  await setStatus({ phase: "Halted", approval: "v/rest", boards: [makeGroup("Pending", ["till-2"]), applied] });
  const { out } = await bramble("rollout status boardsettings/shops --watch false");
  expect(out).toBe("Halted (1 pending, 1 applied)\n");
  expect((await bramble("rollout approve boardsettings/shops")).out).toContain("stage rest approved");
  await bramble("rollout pause boardsettings/shops");
  const approved = { "bramble.io/rollout-approved": "v/rest" };
  expect((await read()).metadata.annotations).toEqual({ ...approved, "bramble.io/rollout-paused": "true" });
  await bramble("rollout resume boardsettings shops");
  expect((await read()).metadata.annotations).toEqual(approved);
});

it.each<[BoardSettingsStatus, number, string]>([
  [{ phase: "Applied", boards: [applied] }, 0, "is applied on every board\n"],
  [{ phase: "Prepared", boards: [makeGroup("Prepared", ["till-2"]), applied] }, 0, "has reached every board\n"],
  [{ phase: "Incomplete", boards: [makeGroup("Owed", ["till-2"]), applied] }, 0, "reachable board; offline: till-2\n"],
  [{ phase: "Incomplete", boards: [makeGroup("Conflict", ["till-2"]), applied] }, 1, "is not applied on till-2"],
  [{ phase: "Incomplete", boards: [] }, 1, "selects no board"],
  [{ phase: "Blocked", message: "the Secret wifi is missing" }, 1, "changes no board: the Secret wifi is missing"],
])("ends the wait with a verdict (%#)", async (status, code, verdict) => {
  await setStatus(status);
  const said = await bramble("rollout status boardsettings/shops");
  expect([said.code, code === 0 ? said.out : said.err]).toEqual([code, expect.stringContaining(verdict)]);
});

it.each<BoardSettingsStatus>([
  { phase: "Running", boards: [makeGroup("GoneBack", ["till-2"]), makeGroup("OnTrial", ["till-3"])] },
  { phase: "Halted", message: "paused", boards: [makeGroup("Pending", ["till-2"]), applied] },
  { phase: "Incomplete", boards: [makeGroup("Owed", ["till-2"])] },
])("goes on waiting (%#)", async (status) => {
  await setStatus(status);
  expect((await bramble("rollout status boardsettings/shops --timeout 1s")).err).toContain("is not complete yet");
});

it.each(["suspend", "rollout undo", "rollout history", "logs"])("refuses `%s`, and changes nothing", async (verb) => {
  const before = await read();
  expect((await bramble(`${verb} boardsettings/shops`)).code).toBe(1);
  expect(await read()).toEqual(before);
});
