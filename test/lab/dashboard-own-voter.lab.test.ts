/**
 * The voter that serves a person's dashboard loses its power. The page leads to another voter, whose history has the outage.
 *
 * @module-tag long
 */
import { setTimeout as pause } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import { signIn } from "../dashboard/browser.ts";
import { askForSignIn } from "./dashboard-tasks/owner.ts";
import { upLab } from "./lab.ts";
import { openBrowser } from "./lab-browser.ts";
import { boardNamed } from "./lab-record.ts";
import { addLabUser } from "./lab-user.ts";
import { leaderOf } from "./leader.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually } from "./wait-until.ts";

const name = "test-own-voter";
/** The manual promises the times of an outage only for a leader that has run this long. */
const settledMs = 45_000;
const toleranceMs = 10_000;

it("says that its voter is gone, names the others, and then has the outage's true times", {
  timeout: 480_000,
}, async () => {
  await removeLab(name);
  onTestFinished(() => removeLab(name));
  const lab = await upLab({ name, boards: 3, voters: 3, bramble: true, say: () => {} });
  const user = await addLabUser(lab, "shop");
  const { url, token } = await askForSignIn(lab);
  await using browser = await openBrowser(lab);
  const { page, complaints } = await browser.page();
  page.setDefaultTimeout(90_000);
  const row = page.locator("tr", { has: page.getByRole("link", { name: "b1", exact: true }) });
  await signIn(page, url, token);
  await row.getByText("ready", { exact: true }).waitFor();
  await pause(settledMs);
  expect(await leaderOf(lab), "the hardest case: the voter also leads").toBe("b1");

  await lab.kill("b1");
  const cutMs = Date.now();
  const banner = page.getByRole("alert").filter({ hasText: "No connection to this voter." });
  await banner.waitFor({ timeout: 30_000 });
  const [second, third] = ["b2", "b3"].map((board) => `${boardNamed(lab.record, board).address}:${new URL(url).port}`);
  expect(await banner.innerText()).toContain(`sign in on another voter: b2 at ${second}, b3 at ${third}.`);
  await banner.getByRole("link").first().click();
  await page.waitForURL(({ host }) => host === second);
  await signIn(page, page.url(), token);
  await row.getByText("offline").waitFor();

  await pause(Math.max(0, cutMs + settledMs - Date.now()));
  await lab.start("b1");
  await row.getByText("offline").waitFor({ state: "detached" });
  const backMs = Date.now();
  const entries = await eventually(async () => {
    const all: HistoryEntry[] = JSON.parse(await user.bramble("history -o json"));
    expect(all.filter(isOutage)).toMatchObject([{ boards: ["b1"], endsAt: expect.any(String) }]);
    return all;
  });
  const { startsAt = "", endsAt = "" } = entries.find(isOutage) ?? {};
  const errorsMs = [Date.parse(startsAt) - cutMs, Date.parse(endsAt) - backMs];
  console.log(`own voter: the outage's start and end are off by ${errorsMs.join(" and ")} ms`);
  for (const errorMs of errorsMs) expect(Math.abs(errorMs)).toBeLessThanOrEqual(toleranceMs);

  await page.evaluate("location.hash = '#/history'");
  const moments = page.locator("ol.timeline .moment");
  await moments.filter({ hasText: `${await leaderOf(lab)} became the leader` }).waitFor();
  const outage = moments.filter({ hasText: "b1 is offline" });
  expect(await outage.locator("time").getAttribute("datetime")).toBe(startsAt);
  console.log((await moments.allInnerTexts()).join("\n"));
  expect(complaints).toEqual([]);
});

function isOutage({ title }: HistoryEntry): boolean {
  return title.endsWith("is offline");
}
