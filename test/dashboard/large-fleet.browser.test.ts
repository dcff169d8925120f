/** 200 boards and 2,000 pods in a real Chromium, while all of them talk. */

import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Browser, signIn, type WatchedPage } from "./browser.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { wander } from "./interactions.ts";
import { openView } from "./open-view.ts";
import { type SampleFleet, sampleFleet } from "./sample-fleet.ts";

let fixture: FixtureFleet;
let sample: SampleFleet;
let browser: Browser;
let watched: WatchedPage;

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  sample = sampleFleet(fixture, 200, 2_000);
  browser = await Browser.open();
  watched = await browser.page();
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
});

describe("200 boards and 2,000 pods", () => {
  it("are shown whole, while a person moves through the pages", { timeout: 300_000 }, async () => {
    const { page, complaints } = watched;
    await signIn(page, fixture.url, await fixture.token("administrator", mayDoAll));
    await page.getByText("All 200").waitFor();
    let next = 0;
    // Each board measures every 10 s, and a step of a person's takes about a tenth of a second.
    const beat = () => {
      sample.measure([0, 1].map((offset) => sample.nodes[(next + offset) % sample.nodes.length] ?? ""));
      next += 2;
    };
    await wander(page, 1, beat);
    await openView(page, "Pods");
    await page.getByText("All 2000").waitFor();
    // Only what is in sight is in the page.
    expect(await page.locator("tbody tr").count()).toBeLessThan(200);
    await page.keyboard.press("End");
    await page.getByRole("link", { name: "hello-01jf" }).waitFor();
    await openView(page, "Storage");
    await page.getByRole("button", { name: "Show all 200 boards" }).click();
    await expect
      .poll(() =>
        page
          .getByRole("list", { name: /^Disks/ })
          .getByRole("listitem")
          .count(),
      )
      .toBe(200);
    expect(complaints).toEqual([]);
  });

  it("leave room for each board's figures on a tablet", async () => {
    const { page } = watched;
    await page.setViewportSize({ width: 820, height: 860 });
    await openView(page, "Boards");
    await page.getByText("Load", { exact: true }).click();
    await page.getByRole("link", { name: "pi-1", exact: true }).waitFor();
    const overfull = `Array.from(document.querySelectorAll(".boards .cell-meter"))
      .filter((cell) => cell.scrollWidth > cell.clientWidth).length`;
    expect(await page.evaluate(overfull)).toBe(0);
  });
});
