/** Every page of the dashboard in a real Chromium: it is accessible, fits every window, and links to its guide. */
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import type { AxeResults } from "axe-core";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Browser, signIn, violations, type WatchedPage } from "./browser.ts";
import { everyPage, fillPages, openPage, windowSizes } from "./every-page.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { openView } from "./open-view.ts";

const axe = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

let fixture: FixtureFleet;
let browser: Browser;
let watched: WatchedPage;

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  await fillPages(fixture, everyPage);
  browser = await Browser.open();
  watched = await browser.page();
  await signIn(watched.page, fixture.url, await fixture.token("administrator", mayDoAll));
  await watched.page.getByRole("link", { name: "pi-1", exact: true }).first().waitFor();
  await watched.page.evaluate(await readFile(axe, "utf8"));
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
});

it.each(everyPage)("the page $name passes axe in light and dark, and fits every window", async (listed) => {
  const { page, complaints } = watched;
  const [laptop] = windowSizes;
  await page.setViewportSize(laptop);
  await page.emulateMedia({ colorScheme: "light" });
  await openPage(page, listed, "full");
  expect(await listObjections(page), "on a laptop, in light colours").toEqual([]);
  expect(await page.getByText(internalNames).allTextContents()).toEqual([]);
  await expectGuide(page);
  for (const size of windowSizes) {
    await page.setViewportSize(size);
    // A chart takes its new width in the next frame.
    await page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
    expect(await page.evaluate("document.documentElement.scrollWidth"), "the width").toBeLessThanOrEqual(size.width);
    expect(await page.evaluate(misplaced), `at ${size.width} px`).toEqual([]);
  }
  await page.emulateMedia({ colorScheme: "dark" });
  expect(await listObjections(page), "on a phone, in dark colours").toEqual([]);
  expect([...complaints.splice(0), ...(await violations(page))]).toEqual([]);
});

it("the list has every page of the menu and of Settings", async () => {
  await openView(watched.page, "Settings");
  await watched.page.getByRole("link", { name: "Backups" }).waitFor();
  expect(await watched.page.locator(".nav a").count()).toBe(7);
  const links = await watched.page.locator(".nav a, .page-cards a").all();
  const hashes = await Promise.all(links.map((link) => link.getAttribute("href")));
  expect(everyPage.map(({ hash }) => hash)).toEqual(expect.arrayContaining(hashes));
});

const internalNames = /dashboard-administrator|system:serviceaccount:|headless|\+bramble\.|\d\.\d+:1\b/;

/** The voter serves the page's guide, and that has the heading. */
async function expectGuide(page: Page): Promise<void> {
  const href = await page.getByRole("banner").getByRole("link", { name: "Guide" }).getAttribute("href");
  const [path = "", heading] = (href ?? "").split("#");
  const { status, bytes } = await fixture.https.ask(path, { as: undefined });
  expect(status, path).toBe(200);
  expect(bytes.toString()).toContain(heading === undefined ? "<h1" : `id="${heading}"`);
}

/** Labels and ends of names that lie over the next cell, and labels that are much wider than their words. */
const misplaced = `Array.from(document.querySelectorAll(".badge, .long-name > :last-child")).filter((part) => {
  const words = document.createRange();
  words.selectNodeContents(part);
  const { right, width } = part.getBoundingClientRect();
  const cell = part.closest("td")?.getBoundingClientRect();
  return (cell !== undefined && right > cell.right + 1) || width > words.getBoundingClientRect().width + 24;
}).map((part) => part.textContent)`;

/** Lists the violations of WCAG 2.1, levels A and AA. */
async function listObjections(page: Page): Promise<readonly string[]> {
  const options = { runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa"], resultTypes: ["violations"] };
  const found: AxeResults["violations"] = await page.evaluate(
    `axe.run(${JSON.stringify(options)}).then(({ violations }) => violations)`,
  );
  // A long name is two boxes, so that its middle can be cut. axe takes them for two words, which its label lacks.
  const isLongName = (id: string, html: string) => id === "label-content-name-mismatch" && html.includes('"stretched"');
  return found.flatMap(({ id, nodes }) =>
    nodes
      .filter(({ html }) => !isLongName(id, html))
      .slice(0, 3)
      .map(({ html }) => `${id}: ${html}`),
  );
}
