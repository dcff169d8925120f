/** The slots together with the real starter. */
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { TerminalError } from "#lib/errors.ts";
import { listed, programText, StartedBoard } from "#test/support/capabilities/upgrades/linux/started-board.ts";
import { findProgramSlots } from "./find-program-slots.ts";

let scratch: string;
let board: StartedBoard;
beforeEach(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-slots-"));
  board = new StartedBoard(scratch);
  board.installPackage("0.9.0");
  await board.run();
});
afterEach(() => rmSync(scratch, { recursive: true }));

const versionsOnDisk = () => readdirSync(board.directory).filter((name) => /^\d/.test(name));

async function beginTrial(onRun?: string): Promise<void> {
  await board.stage("0.10.0", programText("0.10.0", onRun));
  await board.slots.start("0.10.0", "a note\n");
}

/** Makes the recorded starts look like those of earlier boots. */
function simulateReboot(directory: "trial" | "watched"): void {
  const starts = join(board.directory, directory, "starts");
  writeFileSync(starts, readFileSync(starts, "utf8").replace(/^(?=.)/gm, "earlier-"));
}

async function expectReturn(cause: RegExp): Promise<void> {
  expect(await board.run()).toBe("0.9.0");
  const returned = { from: "0.10.0", cause: expect.stringMatching(cause), note: "a note\n" };
  expect(await board.slots.read()).toEqual({ running: "0.9.0", returned });
  expect(await board.run()).toBe("0.9.0");
}

describe("a new version", () => {
  it("is staged, tried and confirmed, and then runs for everybody", async () => {
    expect(await board.slots.read()).toEqual({ running: "0.9.0" });
    const umask = process.umask(0o077);
    await board.stage("0.10.0").finally(() => process.umask(umask));
    expect(await board.run()).toBe("0.9.0");
    expect(await board.slots.read()).toEqual({ running: "0.9.0", staged: "0.10.0" });

    await board.slots.start("0.10.0", "a note");
    expect(board.restarts).toBe(1);
    expect(await board.run()).toBe("0.10.0");
    const { trial, ...rest } = await board.slots.read();
    expect([rest, trial?.note]).toEqual([{ running: "0.10.0", previous: "0.9.0" }, "a note"]);
    expect(trial?.time?.elapsedMs).toSatisfy((ms) => ms >= 0 && ms < 20_000);
    expect(await board.typed()).toBe("0.9.0");
    await expect(board.stage("0.11.0")).rejects.toThrow("still on trial");

    await board.slots.confirmTrial();
    expect([await board.run(), await board.typed()]).toEqual(["0.10.0", "0.10.0"]);
    expect(await board.slots.read()).toEqual({ running: "0.10.0", previous: "0.9.0" });
    for (const path of [".", "0.10.0", "0.10.0/bramble"])
      expect(statSync(join(board.directory, path)).mode & 0o777).toBe(0o755);
  });

  it("takes the place of the one before the running one, and can be left again", async () => {
    for (const version of ["0.10.0", "0.11.0", "0.12.0"]) await board.upgrade(version);
    expect(versionsOnDisk()).toEqual(["0.11.0", "0.12.0"]);
    await board.slots.start("0.11.0", "");
    expect(await board.run()).toBe("0.11.0");
    await board.slots.confirmTrial();
    expect(await board.run()).toBe("0.11.0");
    expect(await board.slots.read()).toEqual({ running: "0.11.0", previous: "0.12.0" });
    await expect(board.slots.start("0.10.0", "")).rejects.toThrow("not on this board");
  });

  const good = programText("0.10.0");
  it.each([
    ["is cut short", good.slice(0, -5), listed(good), /bytes instead of/],
    ["was changed", good.replace("run", "ran"), listed(good), /was changed after/],
    ["is for another machine", "\x7fELF\0\0", undefined, /does not run on this board/],
    ["is another version", programText("0.10.0.1"), undefined, /calls itself "bramble 0.10.0.1"/],
    [
      "needs a newer service",
      good,
      { ...listed(good), packageMin: "0.10.0" },
      /has 0.9.0: run the release's install.sh/,
    ],
  ])("is refused if it %s", async (_, text, file, message) => {
    const refusal = await board.stage("0.10.0", text, file).catch((error: unknown) => error);
    expect(refusal).toBeInstanceOf(TerminalError);
    expect(String(refusal)).toMatch(message);
    expect(await board.slots.read()).toEqual({ running: "0.9.0" });
    expect(readdirSync(scratch, { recursive: true }).filter((path) => path.includes("programs/i"))).toEqual([]);
  });
});

describe("the old version runs again", () => {
  it("after the new one has ended once, and the next trial forgets that", async () => {
    await beginTrial("exit 1");
    expect(await board.run()).toBe("0.10.0");
    await expectReturn(/^the program ended within \d+ s of its start$/);
    await board.upgrade("0.10.0");
    expect(await board.slots.read()).toEqual({ running: "0.10.0", previous: "0.9.0" });
  });

  it("when the new one hangs", async () => {
    board.env["BRAMBLE_TRIAL_SECONDS"] = "1";
    await beginTrial("kill -STOP $$");
    expect(await board.run()).toBe("0.10.0");
    await expectReturn(/hung, or did not confirm within 1 s/);
  });

  it("when the new one gives up", async () => {
    await beginTrial();
    await board.run();
    await board.slots.abortTrial("no voter answers");
    expect(board.restarts).toBe(2);
    await expectReturn(/^no voter answers$/);
  });

  it("when the board has restarted three times during the trial", async () => {
    await beginTrial();
    for (let boot = 0; boot < 3; boot += 1) {
      expect(await board.run()).toBe("0.10.0");
      simulateReboot("trial");
    }
    await expectReturn(/restarted 3 times/);
  });

  it("when the start cannot be counted", async () => {
    await beginTrial();
    symlinkSync("missing/starts", join(board.directory, "trial/starts"));
    await expectReturn(/full or read-only/);
  });
});

describe("a confirmed version that is watched", () => {
  const restart = async (times: number) => {
    for (let left = times; left > 0; left -= 1) expect(await board.run()).toBe("0.10.0");
  };
  beforeEach(async () => {
    await board.upgrade("0.10.0");
    await board.slots.beginWatch("a note\n");
  });

  it("gives way to the old one at its third restart, without doing anything itself", async () => {
    await restart(2);
    await board.slots.beginWatch("the count goes on");
    expect(await board.typed()).toBe("0.10.0");
    await expectReturn(/^after its trial, the program started 3 times in one boot/);
    await board.upgrade("0.10.0");
    await restart(3);
  });

  it("stays through power cuts, and still gives way when it crashes afterwards", async () => {
    for (let cuts = 0; cuts < 4; cuts += 1) {
      await restart(1);
      simulateReboot("watched");
    }
    await restart(2);
    await expectReturn(/started 3 times in one boot/);
  });

  it("stays once the watch has ended", async () => {
    await restart(2);
    await board.slots.endWatch();
    await restart(3);
  });

  it("gives way when a restart cannot be counted", async () => {
    symlinkSync("missing/starts", join(board.directory, "watched/starts"));
    await expectReturn(/full or read-only/);
  });

  it("is reported as returned after a power cut between the starter's two renames", async () => {
    renameSync(join(board.directory, "previous"), join(board.directory, "current"));
    await expectReturn(/started 3 times/);
  });

  it("leaves a newer package alone", async () => {
    board.installPackage("0.11.0");
    for (let left = 4; left > 0; left -= 1) expect(await board.run()).toBe("0.11.0");
    expect(await board.slots.read()).toEqual({ running: "0.11.0", previous: "0.10.0" });
  });
});

describe("a package", () => {
  it("does not undo the fleet's upgrade if it is older, and wins if it is newer", async () => {
    await board.upgrade("0.10.0");
    for (const version of ["0.8.0", "0.9.5", "0.10.0"]) {
      board.installPackage(version);
      expect(await board.run()).toBe("0.10.0");
    }
    board.installPackage("0.10.0.7");
    expect([await board.run(), await board.typed()]).toEqual(["0.10.0.7", "0.10.0.7"]);
    expect(await board.slots.read()).toEqual({ running: "0.10.0.7", previous: "0.10.0" });
  });

  it("is passed over when the fleet goes back from it, until the next one comes", async () => {
    await board.upgrade("0.10.0");
    board.installPackage("0.11.0");
    await board.run();
    await board.slots.start("0.10.0", "");
    expect(await board.typed()).toBe("0.11.0");
    await board.run();
    await board.slots.confirmTrial();
    expect(await board.run()).toBe("0.10.0");
    board.installPackage("0.11.1");
    expect(await board.run()).toBe("0.11.1");
  });

  it("is what the fleet goes back to after its first upgrade", async () => {
    await board.upgrade("0.10.0");
    await board.slots.start("0.9.0", "");
    expect(await board.run()).toBe("0.9.0");
    await board.slots.confirmTrial();
    expect(await board.run()).toBe("0.9.0");
    expect(await board.slots.read()).toEqual({ running: "0.9.0", previous: "0.10.0" });
  });

  it("ends a trial", async () => {
    await beginTrial();
    board.installPackage("0.11.0");
    expect(await board.run()).toBe("0.11.0");
    expect((await board.slots.read()).returned?.cause).toBe("the package 0.11.0 was installed during the trial");
  });

  it("runs if the fleet's version is gone", async () => {
    await board.upgrade("0.10.0");
    rmSync(join(board.directory, "0.10.0/bramble"));
    expect(await board.run()).toBe("0.9.0");
  });
});

it("a program that nothing would start again has no slots, and begins no trial", async () => {
  await beginTrial();
  board.env["BRAMBLE_SUPERVISOR"] = "";
  expect(await board.run()).toBe("0.9.0");
  expect(findProgramSlots({})).toEqual({ unavailable: expect.stringContaining("checkout") });
  expect(findProgramSlots(board.env)).toEqual({ unavailable: expect.stringContaining("BRAMBLE_SUPERVISOR") });
});
