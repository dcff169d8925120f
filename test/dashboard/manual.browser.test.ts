/** The manual's site, as a release has it: built by its script, and opened from a folder without a server. */
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { AxeResults } from "axe-core";
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { Browser } from "./browser.ts";

const root = join(import.meta.dirname, "../..");
const site = mkdtempSync(join(tmpdir(), "bramble manual-"));
const addressOf = (path: string) => pathToFileURL(join(site, path)).href;

let browser: Browser;
let page: Page;
let complaints: string[];

beforeAll(async () => {
  await runTool([process.execPath, join(root, "scripts/manual.ts"), "--out", site]);
  browser = await Browser.open();
  ({ page, complaints } = await browser.page());
  await page.context().setOffline(true);
}, 180_000);
afterEach(() => expect(complaints.splice(0)).toEqual([]));
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  rmSync(site, { recursive: true });
});

async function search(query: string): Promise<void> {
  await page.getByRole("searchbox").fill(query);
  await page.getByRole("status").getByText(query).waitFor();
}

it("has every page of docs/, and no broken link", () => {
  const pages = new Map(
    globSync("**/*.html", { cwd: site }).map((path) => [path, readFileSync(join(site, path), "utf8")]),
  );
  const expected = globSync("**/*.md", { cwd: join(root, "docs") }).map((path) =>
    path.replace("README", "index").replace(/md$/, "html"),
  );
  expect([...pages.keys()]).toEqual(expect.arrayContaining([...expected, "project/CONTRIBUTING.html"]));

  const links = [...pages].flatMap(([from, html]) =>
    Array.from(html.matchAll(/ (?:href|src)="(?!https:)([^"]*)"/g), ([, link = ""]) => ({ from, link })),
  );
  expect(links.length).toBeGreaterThan(pages.size * 100);
  const broken = links.filter(({ from, link }) => {
    const [path = "", anchor] = link.split("#");
    const target = path === "" ? from : join(dirname(from), path);
    if (anchor !== undefined) return !pages.get(target)?.includes(` id="${anchor}"`);
    return !pages.has(target) && (target.startsWith("..") || !existsSync(join(site, target)));
  });
  expect(broken).toEqual([]);
});

it("finds the right page first", async () => {
  await page.goto(addressOf("design/raft.html"));
  for (const [query, guide] of Object.entries({
    backup: "backup-and-restore",
    zigbee: "use-devices",
    offline: "offline-sites",
    compose: "coming-from-compose",
    Backups: "backup-and-restore",
    zigbe: "use-devices",
  })) {
    await search(query);
    const first = await page.locator("search li a").first().getAttribute("href");
    expect(first?.replace(/#.*/, ""), query).toBe(addressOf(`guides/${guide}.html`));
  }
});

it("shows a query with markup as text", async () => {
  await search("<img src=x> (*qqq");
  expect(await page.getByRole("status").textContent()).toBe("No page has “<img src=x> (*qqq”.");
});

it("searches and opens a section by keyboard", async () => {
  await page.goto(addressOf("index.html"));
  await page.keyboard.type("/restore a namespace");
  await page.locator("search li").first().waitFor();
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  await page.waitForURL(`${addressOf("guides/backup-and-restore.html")}#restore-a-namespace`);
});

it("fits a phone, has its menu there, and passes the accessibility check in light and dark", async () => {
  await page.setViewportSize({ width: 360, height: 740 });
  await page.goto(addressOf("guides/keep-data.html"));
  await page.getByRole("button", { name: "Menu" }).click();
  await page.getByRole("navigation").getByRole("link", { name: "Standbys" }).click();
  await page.getByRole("heading", { name: "Standbys", level: 1 }).waitFor();
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);

  await page.evaluate(readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8"));
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    const { violations }: AxeResults = await page.evaluate(
      "axe.run({ runOnly: ['wcag2a', 'wcag2aa'], preload: false })",
    );
    expect(violations.map(({ help }) => help)).toEqual([]);
  }
});

it("reports an index that was not copied along", async () => {
  rmSync(join(site, "assets/search-index.js"), { force: true });
  await page.reload();
  await page.getByRole("searchbox").fill("backup");
  await page.getByText("Copy the manual's whole folder").waitFor();
});
