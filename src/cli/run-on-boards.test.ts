/** `bramble exec` and `bramble ssh` on a group of boards. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, it, vi } from "vitest";
import { ApiError } from "#api/api-error.ts";
import { KioskFleet } from "#test/support/cli/kiosk-fleet.ts";
import type { CliActions } from "./cli-actions.ts";

const exec: CliActions["exec"] = async (_, { pod, output }) => {
  if (pod === "kiosk" || pod === "screen") throw ApiError.notFound({ group: "", plural: "pods" }, pod);
  if (pod === "kiosk-b2") throw ApiError.serviceUnavailable("board b2 is not connected to the fleet", 1);
  output?.out(Buffer.from("in "));
  await nextTurn();
  output?.out(Buffer.from(`${pod}\n\u001b[2Jend`));
  if (pod === "kiosk-b4") output?.err(Buffer.from("no paper\n"));
  return pod === "kiosk-b4" ? 3 : 0;
};

describe("bramble exec", () => {
  it.each(["kiosk", "app/kiosk", "ds/screen"])("%s lists its boards first, and names each line's", async (word) => {
    await using fleet = await KioskFleet.open(4);
    expect(await fleet.start(`exec ${word} --boards shop=north -- date`, { exec }).ended).toEqual({
      code: 0,
      err: "Running on 2 boards: b1, b3\n",
      out: "b1 | in kiosk-b1\nb1 | \\u001b[2Jend\nb3 | in kiosk-b3\nb3 | \\u001b[2Jend\n",
    });
  });

  it("goes on after a failure, and says at the end where it has failed", async () => {
    await using fleet = await KioskFleet.open(5);
    await fleet.removePod("kiosk-b1");
    const { code, out, err } = await fleet.start("exec kiosk --all-boards --parallel 1 -- date", { exec }).ended;
    expect([code, out.includes("b5 | in kiosk-b5")]).toEqual([1, true]);
    expect(err.split("\n")).toEqual([
      "Left out, because kiosk has no pod there: b1",
      "Running on 4 boards: b2, b3, b4, b5",
      "b4 | no paper",
      "b2 failed: board b2 is not connected to the fleet",
      "b4 failed: exit code 3",
      expect.stringContaining("failed on 2 of 4; to try those again, replace your choice of boards with --board b2,b4"),
      "",
    ]);
    expect((await fleet.start("exec kiosk --board b1 -- date", { exec }).ended).err).toContain(
      "b1 failed: kiosk has no running pod there",
    );
  });

  it("says after Ctrl-C where the command may still run, and where it has not begun", async () => {
    await using fleet = await KioskFleet.open(3);
    const pressed = new AbortController();
    const endless: CliActions["exec"] = async (_, { pod }) => {
      if (pod !== "kiosk-b2") return 0;
      pressed.abort();
      return new Promise(() => {});
    };
    const line = "exec app/kiosk --all-boards --parallel 1 -- date";
    const { code, err } = await fleet.start(line, { exec: endless }, { interruption: pressed.signal }).ended;
    expect(code).toBe(1);
    expect(err).toContain("b2 failed: interrupted: check whether the command still runs\nb3 failed: not run, because");
    expect(err).toContain("--board b2,b3");
  });

  it.each([
    ["", 8],
    ["--parallel 3", 3],
  ])("with '%s' runs %i at once", async (flag, expected) => {
    await using fleet = await KioskFleet.open(12);
    let running = 0;
    let runningMax = 0;
    const counted = async () => {
      running += 1;
      runningMax = Math.max(runningMax, running);
      await nextTurn();
      running -= 1;
      return 0;
    };
    await fleet.start(`exec app/kiosk --all-boards ${flag} -- date`, { exec: counted }).ended;
    expect(runningMax).toBe(expected);
  });

  it("says which board it has picked, and gives a terminal to one board only", async () => {
    await using fleet = await KioskFleet.open(4);
    expect((await fleet.start("exec kiosk -- date", { exec }).ended).err).toContain("Running on b1 only, of 4 boards");
    expect((await fleet.start("exec kiosk -it --board b4 -- sh", { exec }).ended).code).toBe(3);
    expect((await fleet.start("exec kiosk -i --all-boards -- sh", { exec }).ended).err).toContain(
      "need a single board",
    );
  });
});

describe("bramble ssh", () => {
  it.each([
    ["-i key pi@ df -h", "pi@b1", ["-i", "key"]],
    ["pi@ -- df -h", "pi@b1", []],
    ["-l pi -- df -h", "b1", ["-l", "pi"]],
  ])("takes %s", async (words, destination, own) => {
    await using fleet = await KioskFleet.open(1);
    const runSsh = vi.fn(async () => ({ code: 0, hasProxyFailed: false }));
    expect((await fleet.start(`ssh --all-boards ${words}`, { runSsh }).ended).code).toBe(0);
    const options = [...own, "-o", "BatchMode=yes", "-o", "ConnectTimeout=30"];
    expect(runSsh).toHaveBeenCalledWith(
      expect.anything(),
      expect.objectContaining({ destination, options, rest: ["df", "-h"] }),
    );
  });

  it.each([
    ["--all-boards", "missing required argument"],
    ["--all-boards pi@", "put all options first"],
    ["--all-boards pi@b1 reboot", "names a board"],
    ["--boards shop=west uptime", "no board has these labels"],
  ])("refuses %s", async (words, cause) => {
    await using fleet = await KioskFleet.open(1);
    expect((await fleet.start(`ssh ${words}`).ended).err).toContain(cause);
  });
});
