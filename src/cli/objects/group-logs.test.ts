/** The logs of an application on many boards, through a voter's HTTPS. */
import { describe, expect, it } from "vitest";
import { KioskFleet } from "#test/support/cli/kiosk-fleet.ts";
import { eventually } from "#test/support/lib/eventually.ts";

const textsOf = (out: string, board: string) =>
  out.split("\n").flatMap((line) => (line.startsWith(`${board} `) ? line.replace(/^.*?[\]|] /, "") : []));

describe("bramble logs", () => {
  it.each(["kiosk", "app/kiosk", "daemonset/screen", "-l app=kiosk --all-boards"])(
    "%s names each line's board",
    async (words) => {
      await using fleet = await KioskFleet.open(2);
      const { code, out } = await fleet.start(`logs ${words}`).ended;
      expect([code, ...out.split("\n").sort()]).toEqual([
        0,
        "",
        "b1 [pod/kiosk-b1/screen] begun on b1",
        "b2 [pod/kiosk-b2/screen] begun on b2",
      ]);
    },
  );

  it.each([
    ["logs kiosk-b1", "begun on b1\n\u001b[31mERROR\u001b[0m\rb2 all is well\n"],
    ["logs -l app=kiosk --search B3", "begun on b3\n"],
    ["logs kiosk --no-prefix --search B3", "begun on b3\n"],
    ["logs kiosk --search error", "b1 [pod/kiosk-b1/screen] ERROR\\u000db2 all is well\n"],
    ["logs kiosk --boards shop=south", "b2 [pod/kiosk-b2/screen] begun on b2\n"],
    ["logs kiosk --board b1 --limit-bytes 5 -f", "b1 [pod/kiosk-b1/screen] begun on b1\n"],
    ["logs kiosk --board b3 --timestamps", "b3 [pod/kiosk-b3/screen] 2026-05-01T08:00:01.000000000Z begun on b3\n"],
    ["compose logs -p kiosk --board b2", "b2 screen | begun on b2\n"],
  ])("%s prints %j", async (line, out) => {
    await using fleet = await KioskFleet.open(3);
    fleet.boards.print("kiosk-b1", "\u001b[31mERROR\u001b[0m\rb2 all is well");
    expect(await fleet.start(line).ended).toEqual({ code: 0, out, err: "" });
  });

  it("says if the chosen boards have no pod, or if none answers", async () => {
    await using fleet = await KioskFleet.open(2);
    await fleet.removePod("kiosk-b2");
    expect((await fleet.start("logs kiosk --board b2").ended).err).toContain(
      "kiosk has no pod on the chosen boards: its pods are on b1",
    );
    fleet.boards.unplug("b1");
    expect(await fleet.start("logs kiosk --all-boards").ended).toMatchObject({ code: 1, out: "" });
  });

  it.each([
    ["logs kiosk", 0],
    ["compose logs -p kiosk", 1],
  ])("%s prints 43 of 48 boards while the others are still silent, and then names those", async (line, code) => {
    await using fleet = await KioskFleet.open(48);
    const noticed = Promise.withResolvers<void>();
    const off = ["b1", "b10", "b11", "b12", "b13"];
    for (const board of off) fleet.boards.unplug(board, noticed.promise);
    const { said, ended } = fleet.start(line);
    await eventually("the others' lines are there", () => said.out.match(/begun/g)?.length === 43);
    noticed.resolve();
    expect((await ended).code).toBe(code);
    expect(said.err.match(/(?<=the logs of )\w+/g)?.sort()).toEqual(off);
  });
});

describe.each(["logs kiosk -f", "compose logs -p kiosk -f"])("bramble %s", (line) => {
  it("takes up a board that returns, with each line once", async () => {
    await using fleet = await KioskFleet.open(2);
    const { boards } = fleet;
    const { said, ended } = fleet.start(line);
    const waitFor = (text: string) => eventually(text, () => `${said.out}${said.err}`.includes(text));
    await eventually("both are followed", () => boards.followed.size === 2);
    boards.print("kiosk-b2", "same", "same");
    await waitFor("same");
    boards.unplug("b2");
    await waitFor("warning: the logs of b2 are missing");
    boards.print("kiosk-b1", "meanwhile");
    await waitFor("meanwhile");
    const many = Array.from({ length: 1_500 }, (_, index) => `line ${index}`);
    boards.nowMs -= 2_000;
    boards.print("kiosk-b2", "same");
    boards.print("kiosk-b2", ...many);
    boards.restart("kiosk-b2");
    boards.print("kiosk-b2", "restarted");
    await fleet.reportRun("kiosk-b2", 1);
    boards.plugIn("b2");
    await waitFor("restarted");
    await fleet.remove();
    expect((await ended).code).toBe(0);
    expect(textsOf(said.out, "b2")).toEqual(["begun on b2", "same", "same", "same", ...many, "restarted"]);
    expect(said.err).toMatch(/^warning: [^\n]*\nb2 answers again\n$/);
  });

  it("prints each line once when the clock of a running container goes back, also between two reads", async () => {
    await using fleet = await KioskFleet.open(2);
    const { boards } = fleet;
    const { said, ended } = fleet.start(line);
    const waitFor = (text: string) => eventually(text, () => `${said.out}${said.err}`.includes(text));
    await eventually("both are followed", () => boards.followed.size === 2);
    boards.nowMs -= 600_000;
    boards.print("kiosk-b2", "live");
    await waitFor("live");
    boards.unplug("b2");
    await waitFor("warning: the logs of b2 are missing");
    boards.nowMs -= 600_000;
    const unseen = ["one", "two", "three", "four", "five"];
    for (const text of unseen) boards.print("kiosk-b2", text);
    boards.plugIn("b2");
    await waitFor("five");
    await eventually("both are followed again", () => boards.followed.size === 2);
    boards.nowMs += 3_600_000;
    boards.print("kiosk-b2", "corrected");
    await waitFor("corrected");
    await fleet.remove();
    await ended;
    expect(textsOf(said.out, "b2")).toEqual(["begun on b2", "live", ...unseen, "corrected"]);
  });

  it("takes up the new pod of a rollout from its first line, and a container whose clock has gone back", async () => {
    await using fleet = await KioskFleet.open(2);
    const { boards } = fleet;
    const { said, ended } = fleet.start(`${line} --tail 0`);
    await eventually("both are followed", () => boards.followed.size === 2);
    await fleet.removePod("kiosk-b1");
    boards.print("kiosk-new", "first", "second");
    await fleet.addPod("kiosk-new", "b1");
    boards.restart("kiosk-b2");
    boards.nowMs -= 3_600_000;
    boards.print("kiosk-b2", "an hour ago");
    await fleet.reportRun("kiosk-b2", 1);
    await eventually("all is there", () => said.out.includes("second") && said.out.includes("ago"));
    await fleet.remove();
    await ended;
    expect([textsOf(said.out, "b1"), textsOf(said.out, "b2")]).toEqual([["first", "second"], ["an hour ago"]]);
  });
});

it("follows more boards than it may open streams", { timeout: 60_000 }, async () => {
  await using fleet = await KioskFleet.open(80);
  const { said, ended } = fleet.start("logs kiosk -f");
  await eventually("all have begun", () => said.out.match(/begun/g)?.length === 80);
  for (let number = 1; number <= 80; number += 1) fleet.boards.print(`kiosk-b${number}`, "later");
  await eventually("all go on", () => said.out.match(/later/g)?.length === 80);
  expect(fleet.boards.openCountMax).toBeLessThanOrEqual(64);
  await fleet.remove();
  expect((await ended).out.split("\n")).toHaveLength(161);
});
