/** The pages for alerts, images and updates, against a real API server without a leader. */
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { jobsPath } from "#test/support/capabilities/board-jobs/sample-results.ts";
import { Browser, signIn, type WatchedPage } from "./browser.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { openView } from "./open-view.ts";
import { fillImages, fillReceivers, fillUpdates } from "./pages/images-pages.ts";

const receivers = "/apis/bramble.io/v1/alertreceivers";
const secrets = "/api/v1/namespaces/kube-system/secrets";
const wiki = "/apis/apps/v1/namespaces/default/deployments/wiki";

let fixture: FixtureFleet;
let browser: Browser;
let watched: WatchedPage;
let page: Page;

const read = async (path: string) => (await fixture.https.fleet.send("GET", path)).body;
const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
const open = (hash: string) => page.goto(fixture.url + hash);

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  for (const fill of [fillImages, fillReceivers, fillUpdates]) await fill(fixture);
  browser = await Browser.open();
  watched = await browser.page();
  ({ page } = watched);
  await signIn(page, fixture.url, await fixture.token("administrator", mayDoAll));
  await page.getByRole("link", { name: "Settings" }).waitFor();
});
afterEach(() => expect(watched.complaints).toEqual([]));
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
});

it("adds a receiver with its token in a Secret, refuses a taken name, and shows the leader's result as text", async () => {
  await open("#/alerts/new");
  await page.getByLabel("Address").fill("ntfy.example/home");
  await page.getByText("the address must begin with https://").waitFor();
  await page.getByLabel("Address").fill("");
  await page.getByLabel("Service").selectOption("Telegram");
  await page.getByLabel("Bot token").fill(" 123:secret-token ");
  await page.getByLabel("Chat", { exact: true }).fill("42");
  await page.getByLabel("Name", { exact: true }).fill("phone");
  await page.getByText("AlertReceiver phone exists already").waitFor();
  await page.getByLabel("Name", { exact: true }).fill("");
  await page.getByText("Manifest").click();
  await page.getByText("name: alertreceiver-telegram").first().waitFor();
  expect(await page.locator("main").textContent()).not.toContain("secret-token");
  await click("Save and test");
  const card = page.getByRole("region", { name: "Receiver telegram" });
  await card.getByText("Waiting for the leader").waitFor();
  const receiver = await read(`${receivers}/telegram`);
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
  expect(receiver.spec).toEqual({ type: "telegram", chat: "42", timeZone, secretName: "alertreceiver-telegram" });
  expect(await read(`${secrets}/alertreceiver-telegram`)).toMatchObject({
    metadata: { ownerReferences: [{ uid: receiver.metadata.uid }] },
    data: { url: btoa("https://api.telegram.org"), token: btoa("123:secret-token") },
  });
  const test = { id: receiver.metadata.annotations["bramble.io/test"], error: "<b>refused</b>" };
  await fixture.setStatus(`${receivers}/telegram`, receiver, { test });
  await card.getByText("<b>refused</b>").waitFor();
});

it("changes a receiver without its address, and replaces the address on request", async () => {
  const { spec } = await read(`${receivers}/night`);
  await open("#/alerts/change/night");
  await page.getByText("Send only some problems").click();
  await page.getByLabel("Only critical problems").uncheck();
  await click("Save and test");
  await page.getByText("all problems with boards, storage").waitFor();
  expect((await read(`${receivers}/night`)).spec).toEqual({ ...spec, match: { about: ["boards", "storage"] } });
  expect(await page.content()).not.toContain("secret-path");

  await open("#/alerts/change/night");
  await page.getByLabel("Replace the address").check();
  await page.getByLabel("Address", { exact: true }).fill("https://chat.example/other");
  await click("Save and test");
  await page.getByRole("region", { name: "Receiver night" }).getByRole("button", { name: "Silence for" }).click();
  await page.getByText("silenced until").waitFor();
  expect((await read(`${receivers}/night`)).spec).not.toHaveProperty("url");
});

it("names the applications of an image before it removes the image", async () => {
  const template = { spec: { restartPolicy: "Never", containers: [{ name: "run", image: "greenhouse:2.1" }] } };
  await fixture.create(jobsPath, { metadata: { name: "water" }, spec: { template } });
  await open("#/images");
  await page.getByRole("row", { name: "farm/greenhouse" }).getByRole("link", { name: "water" }).waitFor();
  await page.getByRole("row", { name: "farm/greenhouse" }).getByRole("button", { name: "Remove" }).click();
  await page.getByText("It is used by water, farm/greenhouse on 1 board.").waitFor();
  await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
  await page.getByRole("row", { name: "farm/greenhouse" }).waitFor({ state: "detached" });
  expect((await read("/apis/bramble.io/v1/loadedimages")).items).toHaveLength(1);
});

it("sets the mode of a namespace, and refuses a wrong age", async () => {
  await open("#/updates");
  await click("Set up for a namespace");
  await page.getByLabel("Updates", { exact: true }).selectOption("patch");
  await page.getByLabel("Minimum age").fill("soon");
  await page.getByText("Enter the minimum age as a duration").waitFor();
  await page.getByLabel("Minimum age").fill("3d");
  await click("Save");
  await expect
    .poll(async () => (await read("/api/v1/namespaces/default")).metadata.annotations)
    .toEqual({ "bramble.io/updates": "patch", "bramble.io/update-after": "3d" });
});

it("takes and undoes an update, and leaves the image to its earlier manager", async () => {
  const readImage = async () => (await read(wiki)).spec.template.spec.containers[0].image;
  const readManagers = async () => (await read(wiki)).metadata.managedFields;
  const managers = await readManagers();
  expect(JSON.stringify(managers)).toContain("f:image");
  await open("#/updates");
  await click("Update to 1.27.3");
  await click("Update");
  await page.getByText("wiki gets 1.27.3.").waitFor();
  expect([await readImage(), await readManagers()]).toEqual([expect.stringContaining(":1.27.3@"), managers]);
  await open("#/workloads/default/deployments/wiki");
  await click("Undo the update to 1.27.3");
  await click("Undo");
  await page.getByText("wiki returns to its earlier image.").waitFor();
  expect([await readImage(), await readManagers()]).toEqual(["nginx:1.26.1", managers]);
});

it("warns of a major version, and takes no update after somebody has changed the image", async () => {
  await open("#/workloads/default/deployments/wiki");
  await click("Update to 2.0.0");
  await page.getByText("This is a major version, which may migrate its data for good.").waitFor();
  await page.getByRole("list", { name: "Planned changes" }).waitFor();
  const changed = structuredClone(await read(wiki));
  changed.spec.template.spec.containers[0].image = "caddy:2";
  await fixture.https.fleet.send("PUT", wiki, changed);
  await click("Update");
  await page.getByText("the image of main has just changed").waitFor();
  expect((await read(wiki)).spec.template.spec.containers[0].image).toBe("caddy:2");
});

it("offers no change to a user who may only look", async () => {
  const { page: looker } = await browser.page();
  const rules = [{ apiGroups: ["*"], resources: ["*"], verbs: ["get", "list", "watch"] }];
  await signIn(looker, fixture.url, await fixture.token("looker", rules));
  const unanswered = new Set<unknown>();
  looker.on("request", (request) => unanswered.add(request));
  looker.on("requestfinished", (request) => unanswered.delete(request));
  looker.on("requestfailed", (request) => unanswered.delete(request));
  const pages = { Alerts: "Last delivery", Images: "too few copies", "Image updates": "1.27.3" };
  for (const [name, text] of Object.entries(pages)) {
    await openView(looker, name);
    await looker.getByText(text).first().waitFor();
    // A button appears only when the API has answered the question for its right.
    await looker.evaluate("new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))");
    await expect.poll(() => unanswered.size, { timeout: 15_000 }).toBe(0);
    expect(await looker.locator("main .button:not(:disabled)").allInnerTexts()).toEqual(
      name === "Images" ? ["Copy"] : [],
    );
  }
});
