/**
 * Makes one contact sheet for each page of the dashboard: three window sizes, light and dark, full and empty.
 *
 *   node scripts/screenshots.ts [--only NAME,NAME] [--boards COUNT] [--to DIRECTORY]
 *
 * The full fleet has 6 boards, or more with --boards; the empty one has 2.
 * The names are in test/dashboard/every-page.ts. The default directory is dist/screenshots.
 */
import { join } from "node:path";
import type { Page } from "playwright-core";
import { Browser, signIn } from "#test/dashboard/browser.ts";
import { everyPage, fillPages, type ListedPage, openPage, windowSizes } from "#test/dashboard/every-page.ts";
import { FixtureFleet, mayDoAll } from "#test/dashboard/fixture-fleet.ts";
import { sampleFleet } from "#test/dashboard/sample-fleet.ts";
import { readArguments } from "./script-arguments.ts";

/** Longer pages are cut off at this height, in pixels. */
const heightMax = 1_700;

const { values } = readArguments(import.meta.filename, 0, {
  only: { type: "string" },
  boards: { type: "string", default: "6" },
  to: { type: "string", default: join(import.meta.dirname, "../dist/screenshots") },
});
const pages = values.only?.split(",").map(findPage) ?? everyPage;

await using fixture = await FixtureFleet.open();
await using browser = await Browser.open();
const { page } = await browser.page();
sampleFleet(fixture, 2, 0);
fixture.say({ about: "workload", namespace: "default", resource: "daemonsets", name: "hello" }, undefined);
await signIn(page, fixture.url, await fixture.token("administrator", mayDoAll));
await page.getByRole("link", { name: "pi-1", exact: true }).first().waitFor();

const emptyPictures = new Map<ListedPage, string>();
for (const listed of pages) emptyPictures.set(listed, (await takePictures(page, listed, "empty")).join(""));
await fillPages(fixture, pages, Number(values.boards));
// Reloading makes the page ask the API again.
await page.goto(`${fixture.url}#/fleet`);
await page.reload();
await page.getByRole("link", { name: "hello", exact: true }).first().waitFor();
const { page: sheet } = await browser.page();
await sheet.setViewportSize({ width: 1_920, height: 400 });
for (const listed of pages) {
  const [light, dark] = await takePictures(page, listed, "full");
  await sheet.setContent(`
    <style>body { margin: 0; background: gray } div { display: flex; align-items: start } img { margin: 8px }</style>
    <div style="zoom: 0.75">${light}</div>
    <div style="zoom: 0.5">${dark}</div>
    <div style="zoom: 0.375">${emptyPictures.get(listed)}</div>`);
  const path = join(values.to, `${listed.name}.png`);
  await sheet.screenshot({ path, fullPage: true });
  console.log(path);
}

function findPage(name: string): ListedPage {
  const found = everyPage.find((each) => each.name === name);
  if (found !== undefined) return found;
  console.error(`There is no page "${name}". The pages are: ${everyPage.map((each) => each.name).join(", ")}`);
  process.exit(1);
}

/** Returns the `<img>` elements of all sizes: those in light colours, and those in dark colours. */
async function takePictures(shown: Page, listed: ListedPage, state: "empty" | "full"): Promise<readonly string[]> {
  await shown.setViewportSize(windowSizes[0]);
  await openPage(shown, listed, state);
  const pictures = { light: "", dark: "" };
  for (const { width, height } of windowSizes) {
    await shown.setViewportSize({ width, height });
    const pageHeight: number = await shown.evaluate("document.documentElement.scrollHeight");
    await shown.setViewportSize({ width, height: Math.min(pageHeight, state === "full" ? heightMax : height) });
    for (const colorScheme of ["light", "dark"] as const) {
      await shown.emulateMedia({ colorScheme });
      const picture = await shown.screenshot({ type: "jpeg", quality: 85 });
      pictures[colorScheme] += `<img src="data:image/jpeg;base64,${picture.toString("base64")}">`;
    }
  }
  return [pictures.light, pictures.dark];
}
