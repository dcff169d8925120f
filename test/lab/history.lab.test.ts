/** What happened last night: three faults come and go, then every board loses power. The command and the page tell all of it. */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import { Owner } from "./dashboard-tasks/owner.ts";
import { type Lab, upLab } from "./lab.ts";
import { openBrowser } from "./lab-browser.ts";
import { boardPaths } from "./lab-names.ts";
import { addLabUser, type LabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleWorkload } from "./sample-manifests.ts";
import { eventually } from "./wait-until.ts";

const name = "test-history";
const boards = ["b1", "b2"];
/** Longer than every delay with which the history writes. */
const quietMs = 30_000;
const failedBackup = /A backup of the schedule nightly has failed/;
const crash = /night\/pump.* (keeps crashing|is Down)/;
const absence = /b2 is offline/;
const powerCut = /2 boards started after a loss of power/;
const night = [failedBackup, crash, absence, powerCut];

let lab: Lab;
let user: LabUser;

async function readEntries(): Promise<HistoryEntry[]> {
  return JSON.parse(await user.bramble("history -o json"));
}

function waitForEntry(title: RegExp, state: "open" | "over"): Promise<void> {
  return eventually(async () => {
    const entries = (await readEntries()).map((entry) => `${entry.isOpen ? "open" : "over"} ${entry.title}`);
    expect(entries.join("\n")).toMatch(new RegExp(`^${state} .*${title.source}`, "m"));
  }, 180_000);
}

/** Returns the line that tells of each part of the night, and checks their order. */
function findInOrder(lines: readonly string[]): string[] {
  const places = night.map((title) => lines.findIndex((line) => title.test(line)));
  expect(places, lines.join("\n")).not.toContain(-1);
  expect(places).toEqual(places.toSorted((one, other) => one - other));
  return places.map((place) => lines[place] ?? "");
}

describe("a night with four faults", { tags: "long", timeout: 480_000 }, () => {
  beforeAll(async () => {
    await removeLab(name);
    lab = await upLab({ name, boards: 2, voters: 1, bramble: true, say: () => {} });
    user = await addLabUser(lab, "night");
  });
  afterAll(() => removeLab(name));

  it("is told by the command, in order and with durations", async () => {
    const repository = join(boardPaths(name, "b1").directory, "backups");
    const spec = { repository, board: "b1", allowSystemDisk: true, secretName: "backups", suspend: true };
    await user.create({ apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "nightly" }, spec });
    await expect(user.bramble("backup now"), "the password is missing").rejects.toThrow();
    await user.create(
      sampleWorkload("Deployment", "pump", { board: "b1", container: { command: ["sh", "-c", "exit 3"] } }),
    );
    await waitForEntry(failedBackup, "open");
    await lab.unplug("b2");
    await waitForEntry(crash, "open");
    await waitForEntry(absence, "open");

    await lab.plug("b2");
    await user.kubectl("create secret generic backups -n kube-system --from-literal=password=horse");
    await user.bramble("backup now");
    const withoutCommand = [{ op: "remove", path: "/spec/template/spec/containers/0/command" }];
    await user.kubectl("patch deployment pump --type=json -p", JSON.stringify(withoutCommand));
    for (const title of [failedBackup, crash, absence]) await waitForEntry(title, "over");

    // A boot just after a board's return would be taken for the end of its own outage.
    await pause(quietMs);
    for (const board of boards) await lab.kill(board);
    for (const board of boards) await lab.start(board);
    await waitForEntry(powerCut, "over");

    const printed = await user.bramble("history");
    console.log(printed);
    for (const line of findInOrder(printed.split("\n")).slice(0, 3)) expect(line).toMatch(/\d+ (second|minute)s? /);
    expect(printed).toMatch(/b1, b2\. The power was off for at most \d+ (second|minute)/);
    expect(printed).toContain("admin changed night/pump");
    expect(printed).not.toContain("horse");
  });

  it("is told by the page", async () => {
    await using browser = await openBrowser(lab);
    const { page, url } = await Owner.signIn(lab, browser);
    await page.goto(`${url}#/history`);
    const moments = page.locator("ol.timeline .moment");
    await moments.filter({ hasText: powerCut }).waitFor();
    const oldestFirst = (await moments.allInnerTexts()).toReversed();
    for (const text of findInOrder(oldestFirst)) expect(text).toMatch(/for (at most |at least )?\d+ (second|minute)/);
  });

  it("leaves a fleet that writes nothing", async () => {
    await user.readyPods(1);
    const readWrites = async () => {
      const { metadata } = JSON.parse(await lab.kubectl(["get", "--raw", "/api/v1/namespaces?limit=1"]));
      const journals = boards.map((board) =>
        lab.on(board)(["stat", "-c", "%y", join(boardPaths(name, board).bramble, "journal.json")]),
      );
      return [metadata.resourceVersion, ...(await Promise.all(journals))];
    };
    await eventually(async () => {
      const before = await readWrites();
      await pause(quietMs);
      expect(await readWrites()).toEqual(before);
    });
  });
});
