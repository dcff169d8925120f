/** The page of boards in Chromium: its filters, and the actions for ticked boards. */
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { releaseImages } from "#capabilities/upgrades/leader/release-images.ts";
import { samplePod, sampleStatus, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import { Browser, signIn, type WatchedPage } from "./browser.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { sampleFleet } from "./sample-fleet.ts";
import { createKiosk, sampleShops } from "./sample-shops.ts";

let fixture: FixtureFleet;
let browser: Browser;
let watched: WatchedPage;
let page: Page;

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  browser = await Browser.open();
  sampleShops(fixture, sampleFleet(fixture, 33, 0).nodes);
  // pi-6 has no Node, as if it had just been removed.
  await createKiosk(fixture, ["pi-2", "pi-4", "pi-5"]);
  watched = await browser.page();
  ({ page } = watched);
  await signIn(page, fixture.url, await fixture.token("administrator", mayDoAll));
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
  expect(watched.complaints).toEqual([]);
});

const patiently = { timeout: 10_000 };
const read = async (path: string) => (await fixture.https.fleet.get(path)).body;
const listShown = () => page.locator(".board-list .cell-name a").allTextContents();
const dialog = () => page.getByRole("dialog");
const confirm = (name: string) => dialog().getByRole("button", { name, exact: true }).click();

/** Ticks only these boards, and opens the dialog of an action. */
async function begin(action: string, ...boards: string[]): Promise<void> {
  await page.goto(`${fixture.url}#/fleet`);
  await page.getByRole("link", { name: "All 33" }).click();
  await page.getByLabel("Tick all").check();
  await page.getByRole("button", { name: "Clear" }).click();
  for (const board of boards) await page.getByLabel(`Tick ${board}`, { exact: true }).check();
  await page.getByRole("button", { name: action, exact: true }).click();
  await dialog().getByText(boards.join(", "), { exact: true }).waitFor();
}

it("counts the versions on the first page, and finds boards by filters that live in the address", async () => {
  await page.getByText("kiosk:2 on 22, kiosk:3 on 11 · 2 pinned for 12d, 2 last known").waitFor();
  await page.getByRole("link", { name: "Behind 20" }).click();
  await page.getByRole("button", { name: "Offline 2" }).click();
  await page.getByLabel("Filter boards").fill("shop=1");
  await page.reload();
  await expect.poll(listShown, patiently).toEqual(["pi-3"]);
  expect(new URL(page.url()).hash).toBe("#/boards?q=shop%3D1&is=behind&is=offline");
  expect(await page.getByRole("row", { name: "pi-3" }).textContent()).toMatch(/kiosk:2 behind last known.*5 h$/);
  for (const [mark, boards] of Object.entries({ hot: ["pi-5"], full: ["pi-6"], pinned: ["pi-2", "pi-32"] })) {
    await page.goto(`${fixture.url}#/boards?is=${mark}`);
    await expect.poll(listShown, patiently).toEqual(boards);
  }
  await page.getByLabel("Filter boards").fill("shop=<b>9</b>");
  await page.getByText("No board matches.").waitFor();
});

it("labels the ticked boards, and says where that has failed", async () => {
  await begin("Label", "pi-4", "pi-5", "pi-6");
  await dialog().getByLabel("Name", { exact: true }).fill("ring");
  await dialog().getByLabel("Value", { exact: true }).fill("<b>early</b>");
  await dialog().getByText("The value “<b>early</b>” is not valid").waitFor();
  await dialog().getByLabel("Value", { exact: true }).fill("early");
  await confirm("Set label");
  expect(await dialog().getByRole("alert").textContent()).toMatch(/done on 2 boards.*pi-6: .*not found/);
  expect((await read("/api/v1/nodes/pi-5")).metadata.labels).toEqual({ ring: "early" });
});

it("keeps the ticks over a visit to a board, and removes no label that the boards lack", async () => {
  await begin("Label", "pi-4", "pi-5");
  await dialog().getByLabel("Name", { exact: true }).fill("colour");
  await dialog().getByLabel("Remove this label").check();
  await dialog().getByText("None of these boards has the label colour.").waitFor();
  expect(await dialog().getByRole("button", { name: "Remove label" }).isEnabled()).toBe(false);
  await confirm("Cancel");
  await page.getByRole("link", { name: "pi-4", exact: true }).click();
  await page.getByRole("heading", { name: "pi-4", level: 1 }).waitFor();
  await page.goBack();
  await page.getByText("2 ticked").waitFor();
});

it("pins ticked boards to a revision, and unpins one on its own page", async () => {
  const readPins = async () => {
    const { metadata } = await read("/apis/apps/v1/namespaces/default/daemonsets/kiosk");
    return JSON.parse(metadata.annotations["bramble.io/pinned-boards"] ?? "[]");
  };
  await begin("Pin", "pi-2", "pi-4");
  await dialog().getByLabel("Application").selectOption("kiosk");
  await dialog().getByLabel("Version").selectOption("kiosk:2 (revision 2)");
  await confirm("Pin");
  await expect.poll(readPins, patiently).toMatchObject([{ boards: ["pi-2", "pi-4"], version: "h2" }]);
  await page.getByRole("link", { name: "pi-2", exact: true }).click();
  await page.getByRole("region", { name: "Versions" }).getByText("pinned 12 d").waitFor();
  await page.getByRole("button", { name: "Unpin kiosk" }).click();
  await confirm("Unpin");
  await expect.poll(readPins, patiently).toMatchObject([{ boards: ["pi-4"] }]);
});

it("gives ticked boards a value, also one that already has the value of another group", async () => {
  const give = async (text: string, ...boards: string[]) => {
    await begin("Value", ...boards);
    await dialog().getByLabel("Application").selectOption("kiosk");
    await dialog().getByLabel("Name", { exact: true }).fill("GREETING");
    await dialog().getByLabel("Value", { exact: true }).fill(text);
    await confirm("Save");
    await dialog().waitFor({ state: "detached" });
  };
  await give("hei", "pi-2", "pi-4");
  await give("olá", "pi-4", "pi-5", "pi-6");
  const { items } = await read("/api/v1/namespaces/default/configmaps?labelSelector=bramble.io/variant-of");
  expect(items).toMatchObject([
    { metadata: { name: "kiosk-variables-pi-2-pi-4" }, data: { GREETING: "hei" } },
    { metadata: { name: "kiosk-variables-pi-4" }, data: { GREETING: "olá" } },
    { metadata: { name: "kiosk-variables-pi-5-pi-6" }, data: { GREETING: "olá" } },
  ]);
});

it("reboots ticked boards, and names one that has not come back", async () => {
  const path = "/apis/bramble.io/v1/reboots/requested";
  await begin("Reboot", "pi-4", "pi-5");
  await confirm("Reboot");
  await expect.poll(() => read(path), patiently).toMatchObject({ spec: { nodeNames: ["pi-4", "pi-5"] } });
  const boards = [
    { name: "pi-4", state: "Done" },
    { name: "pi-5", state: "Missing", message: "it has not come back" },
  ];
  await fixture.setStatus(path, await read(path), { phase: "Stopped", boards });
  await page.getByText(/done on 1 of 2 boards.*Not on pi-5: it has not come back/).waitFor();
  await page.getByRole("button", { name: "Upgrade", exact: true }).click();
  await dialog().getByText("bramble upgrade --board pi-4,pi-5").waitFor();
});

it("upgrades ticked boards with the release that the fleet holds, and has a command for the others", async () => {
  const path = "/apis/bramble.io/v1/upgrades/fleet";
  const digest = `sha256:${"a".repeat(64)}`;
  const layer = { digest, size: 1, diffID: digest };
  const files = [{ name: "bramble-arm64", architecture: sampleStatus().arch, digest, size: 1, layer }];
  const skip = ["pi-4", "pi-5"];
  const spec = { version: "1.1.0", list: "{}", signature: "s", files, receivedBy: "pi-1", skip };
  const upgrade = await fixture.create("/apis/bramble.io/v1/upgrades", { metadata: { name: "fleet" }, spec });
  for (const image of releaseImages(upgrade, () => true))
    await fixture.create("/apis/bramble.io/v1/loadedimages", image);
  const done = { name: "pi-2", state: "Done" };
  const skipped = skip.map((name) => ({ name, state: "Skipped", reason: "OnRequest" }));
  await fixture.setStatus(path, upgrade, { phase: "Complete", boards: [done, ...skipped] });
  await page.keyboard.press("Escape");
  await begin("Upgrade", "pi-2", "pi-4", "pi-6");
  await dialog().getByText("The fleet holds Bramble 1.1.0, and installs it on pi-4.").waitFor();
  await dialog().getByText("Voters come last, and one at a time.").waitFor();
  await dialog().getByText("Already in the upgrade to 1.1.0: pi-2.").waitFor();
  await dialog().getByText("bramble upgrade --board pi-6", { exact: true }).waitFor();
  await confirm("Upgrade");
  await expect.poll(async () => (await read(path)).spec.skip, patiently).toEqual(["pi-5"]);
  const boards = [done, { name: "pi-4", state: "Checking" }, skipped[1]];
  await fixture.setStatus(path, await read(path), { phase: "Running", boards });
  await page.getByText("The upgrade of 1 board to 1.1.0 is requested.").waitFor();
});

it("finds the board on which an application crashes, and names it on the application's page", async () => {
  const owner = { resource: "daemonsets", name: "kiosk" };
  const version = { hash: "h3", images: ["shop/kiosk:3"], builds: [""] };
  const crash = { status: "CrashLoopBackOff", ready: 0, message: "it crashed" };
  const pod = samplePod({ uid: "kiosk-pi-7", node: "pi-7", owner, version, ...crash });
  fixture.say({ about: "pod", namespace: "default", name: "kiosk-pi-7" }, pod);
  await page.goto(`${fixture.url}#/boards?is=troubled`);
  await page.reload();
  await page.getByRole("row", { name: "pi-7" }).getByText("failing").waitFor();
  await page.goto(`${fixture.url}#/workloads/default/daemonsets/kiosk`);
  await page.getByText("Pod kiosk-pi-7 on pi-7: it crashed").waitFor();
});

it("confirms a pin with the name of the application, not that of its service", async () => {
  const boards = [{ node: "pi-4", state: "updated" as const }];
  const workload = sampleWorkload({ application: { type: "compose", name: "shop" }, boards });
  fixture.say({ about: "workload", namespace: "default", resource: "daemonsets", name: "kiosk" }, workload);
  await begin("Pin", "pi-2", "pi-4");
  await dialog().getByLabel("Application").selectOption("shop");
  await dialog().getByLabel("Version").selectOption("kiosk:3 (revision 3)");
  await confirm("Pin");
  await page.getByText("shop is pinned on 2 boards.").waitFor();
});
