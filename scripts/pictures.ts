/**
 * Makes the manual's pictures of the dashboard, from `bramble demo`. Run `node scripts/build.ts` first.
 *
 *   node scripts/pictures.ts [--to DIRECTORY]
 *
 * A new demo has no charts and no backups, so two pages come from the fixture of the dashboard's tests. The default
 * directory is docs/pictures.
 */
import { join } from "node:path";
import type { Page } from "playwright-core";
import { Browser, signIn } from "#test/dashboard/browser.ts";
import { everyPage, fillPages, type ListedPage, openPage } from "#test/dashboard/every-page.ts";
import { FixtureFleet, mayDoAll } from "#test/dashboard/fixture-fleet.ts";
import { shopPath } from "#test/dashboard/pages/backup-pages.ts";
import { type RunningDemo, Visitor } from "#test/dashboard/running-demo.ts";
import { readArguments } from "./script-arguments.ts";

const { values } = readArguments(import.meta.filename, 0, {
  to: { type: "string", default: join(import.meta.dirname, "../docs/pictures") },
});

const width = 1_100;

await using browser = await Browser.open({ width, height: 720 });
await photographDemo((await browser.page()).page);
await photographRollout((await browser.page()).page);
await photographFixture((await browser.page()).page);

async function photographDemo(page: Page): Promise<void> {
  await using visitor = await Visitor.open();
  const demo = await visitor.startDemo();
  page.setDefaultTimeout(120_000);
  await page.goto(demo.link);
  await page.getByRole("link", { name: "sensor", exact: true }).first().waitFor();
  await visitor.bramble("set", "image", "app/sensor", "sensor=example.org/sensor:2", "--kubeconfig", demo.kubeconfig);
  await visitor.bramble("rollout", "status", "app/sensor", "--kubeconfig", demo.kubeconfig);
  await open(page, "#/boards/pi-3");
  await page.getByRole("button", { name: "Pull the plug" }).click();
  await page.getByRole("button", { name: "Plug in" }).click();
  await page.getByRole("button", { name: "Pull the plug" }).waitFor();

  await hideDemoParts(page, demo);
  await open(page, "#/deploy/image/nginx%3A1.27");
  await page.getByLabel("Port in the container", { exact: true }).fill("80");
  await save(page, "deploy");
  await open(page, "#/workloads/default/deployments/notes");
  await page.getByText("Simulated line 3").waitFor();
  await save(page, "application");
  await open(page, "#/history");
  await page.getByText("loss of power").first().waitFor();
  await page.setViewportSize({ width, height: 420 });
  await save(page, "history");
  await open(page, "#/fleet");
  await page.getByRole("button", { name: "Dismiss" }).click();
  await page.getByText("loss of power").first().waitFor();
  await page.setViewportSize({ width, height: 830 });
  await save(page, "dashboard");
  await page.context().unrouteAll();
}

/** The README's picture: a rollout that has passed two stages, and waits for its approval. */
async function photographRollout(page: Page): Promise<void> {
  await using visitor = await Visitor.open();
  const demo = await visitor.startDemo({ boards: 30 });
  page.setDefaultTimeout(120_000);
  await page.goto(demo.link);
  await page.getByRole("link", { name: "kiosk", exact: true }).first().waitFor();
  await hideDemoParts(page, demo);
  await page.evaluate('location.hash = "#/workloads/default/projects/default.kiosk"');
  await page.getByRole("button", { name: "Approve" }).waitFor();
  await open(page, "#/workloads/default/projects/default.kiosk");
  await save(page, "rollout");
  await page.context().unrouteAll();
}

/** The manual shows the pages of a real fleet, which have no banner and no plugs. */
async function hideDemoParts(page: Page, { link }: RunningDemo): Promise<void> {
  const facts = await (await fetch(new URL("fleet.json", link))).json();
  await page
    .context()
    .route("**/dashboard/fleet.json", (route) => route.fulfill({ json: Object.assign({}, facts, { isDemo: false }) }));
  await page.reload();
}

async function photographFixture(page: Page): Promise<void> {
  await using fixture = await FixtureFleet.open();
  const board: ListedPage = { name: "board", hash: "#/boards/pi-1" };
  const pages = [board, ...everyPage.filter(({ name }) => name === "backups")];
  await fillPages(fixture, pages, 3);
  // This claim stands for an interrupted restore.
  const calm = { metadata: { annotations: null } };
  await fixture.https.fleet.send(
    "PATCH",
    `${shopPath}/persistentvolumeclaims/wiki`,
    calm,
    "application/merge-patch+json",
  );
  await signIn(page, fixture.url, await fixture.token("administrator", mayDoAll));
  await page.getByRole("link", { name: "pi-1", exact: true }).first().waitFor();
  for (const listed of pages) {
    await openPage(page, listed, "full");
    await save(page, listed.name);
  }
}

function open(page: Page, hash: string): Promise<void> {
  return openPage(page, { name: hash, hash }, "full");
}

async function save(page: Page, name: string): Promise<void> {
  const path = join(values.to, `${name}.png`);
  await page.screenshot({ path });
  console.log(path);
}
