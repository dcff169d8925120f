/** The dashboard as a fleet's owner meets it in the morning: the menu, the first page and the timelines. */
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { sampleStatus, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import { Browser, signIn, type WatchedPage } from "./browser.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { openView } from "./open-view.ts";
import { fillNight } from "./pages/history-pages.ts";
import { applyHandbook } from "./pages/project-pages.ts";
import { sampleFleet } from "./sample-fleet.ts";

const patiently = { timeout: 30_000 };
const thermometer = { about: "workload", namespace: "default", resource: "daemonsets", name: "thermometer" } as const;

let fixture: FixtureFleet;
let browser: Browser;
let watched: WatchedPage;
let page: Page;

const go = (hash: string) => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);
const readMenu = () => page.locator(".nav a").allTextContents();
const readMoments = (region: string) =>
  page.getByRole("region", { name: region }).locator(".moment-text > :first-child").allTextContents();

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  sampleFleet(fixture, 2, 2);
  browser = await Browser.open();
  watched = await browser.page();
  ({ page } = watched);
  await signIn(page, fixture.url, await fixture.token("administrator", mayDoAll));
});
afterEach(() => expect(watched.complaints).toEqual([]));
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
});

describe("the menu", () => {
  it("shows a capability once it is used, and Settings leads to an unused one", async () => {
    await page.getByRole("heading", { name: "All is well" }).waitFor();
    expect(await readMenu()).toEqual(["Fleet", "Boards", "Applications", "Attention", "Settings"]);
    await openView(page, "Bridges");
    await page.getByRole("heading", { level: 1, name: "MQTT bridges" }).waitFor();
    await fixture.create("/apis/bramble.io/v1/namespaces/default/mqttbridges", {
      metadata: { name: "readings" },
      spec: { url: "mqtt://broker.example", send: [{ topic: "sensors/#" }] },
    });
    await openView(page, "Fleet");
    await page.getByRole("heading", { level: 1, name: "Fleet" }).waitFor();
    await expect.poll(readMenu, patiently).toContain("Network");
    expect(await readMenu()).not.toContain("Data");
  });

  it("keeps its words apart on a phone with large text", async () => {
    const size = page.viewportSize() ?? expect.unreachable();
    await page.setViewportSize({ width: 390, height: 800 });
    await page.evaluate("document.documentElement.style.fontSize = '150%'");
    const words = await page.locator(".nav-link > span:not(.count)").all();
    const boxes = await Promise.all(words.map(async (word) => (await word.boundingBox()) ?? expect.unreachable()));
    await page.evaluate("document.documentElement.style.fontSize = ''");
    await page.setViewportSize(size);
    for (const [index, { x, width }] of boxes.entries())
      expect((boxes[index + 1]?.x ?? 390) - (x + width)).toBeGreaterThanOrEqual(3);
  });

  it("leaves every address of earlier releases at its page", async () => {
    const headings = {
      "#/fleet": "Fleet",
      "#/boards/pi-1": "pi-1",
      "#/add-board": "Add a board",
      "#/sites": "Sites",
      "#/hardware": "Devices",
      "#/access": "Access",
      "#/devices": "Signed-in browsers",
      "#/upgrade": "Bramble upgrade",
      "#/workloads": "Applications",
      "#/workloads/default/daemonsets/hello": "hello",
      "#/pods": "Pods",
      "#/pods/default/hello-0001/events": "hello-0001",
      "#/deploy": "Deploy",
      "#/apply": "Apply YAML",
      "#/images": "Images",
      "#/updates": "Image updates",
      "#/sources": "Git",
      "#/services": "Services",
      "#/ingresses": "Ingresses",
      "#/mesh": "Mesh",
      "#/bridges": "MQTT bridges",
      "#/storage": "Storage",
      "#/backups": "Backups",
      "#/configmaps": "ConfigMaps",
      "#/secrets": "Secrets",
      "#/attention": "Attention",
      "#/alerts": "Alerts",
      "#/history": "History",
    };
    for (const [hash, name] of Object.entries(headings)) {
      await go(hash);
      await page.getByRole("heading", { level: 1, name, exact: true }).waitFor();
      expect(await page.locator(".nav [aria-current]").count(), hash).toBe(1);
    }
  });
});

it("keeps internal names out of sight", async () => {
  await applyHandbook(fixture);
  await go("#/services");
  await page.getByText("articles-ports", { exact: true }).first().waitFor();
  expect(await page.getByText(/-address$/).count()).toBe(0);
  await page.getByLabel("Show the system's own").check();
  await page.getByText("store-address", { exact: true }).first().waitFor();
  expect(await page.getByText(/:1$/).count()).toBe(0);
  fixture.say({ about: "node", node: "pi-2", what: "status" }, sampleStatus({ version: "v1.34.0+bramble.0.7.0" }));
  await go("#/boards/pi-2");
  await page.getByText("0.7.0", { exact: true }).waitFor();
});

describe("the first page", () => {
  it("has one entry for a fault that two boards report", async () => {
    await go("#/fleet");
    const problem = { severity: "warning", advice: "Free it.", since: "2026-01-01T00:00:00Z" };
    const nodes = ["pi-1", "pi-2"];
    for (const node of nodes)
      fixture.say({ about: "attention", id: node }, { ...problem, node, title: `${node}: port 80 is taken` });
    await page.getByText("pi-1, pi-2: port 80 is taken").waitFor();
    await page.getByRole("heading", { name: "1 problem needs you" }).waitFor();
    expect(await page.getByText("port 80").count()).toBe(1);
    for (const node of nodes) fixture.say({ about: "attention", id: node }, undefined);
    await page.getByRole("heading", { name: "All is well" }).waitFor();
  });

  it("tells what has happened since the last visit, also after a reload", async () => {
    await fillNight(fixture);
    await expect.poll(() => readMoments("The last day"), patiently).toHaveLength(4);
    await go("#/settings");
    await page.getByRole("heading", { level: 1, name: "Settings" }).waitFor();
    const visit = JSON.stringify({ seenMs: Date.now() - 5.5 * 3_600_000 });
    await page.evaluate(`localStorage["bramble.visit.system:serviceaccount:default:administrator"] = '${visit}'`);
    const news = [expect.stringContaining("has started"), "warning: pi-4 was offline for 63 seconds"];
    await go("#/fleet");
    await expect.poll(() => readMoments("Since your last visit"), patiently).toEqual(news);
    await page.reload();
    await expect.poll(() => readMoments("Since your last visit"), patiently).toEqual(news);
  });
});

describe("the timeline", () => {
  const crash = "critical: thermometer keeps crashing on pi-4 3 times in 12 minutes";

  it("of an application and of a board has only their entries, with durations, counts and users", async () => {
    fixture.say(thermometer, sampleWorkload());
    await go("#/workloads/default/daemonsets/thermometer");
    await expect
      .poll(() => readMoments("What happened"), patiently)
      .toEqual([crash, "Administrator changed thermometer"]);
    fixture.say({ about: "node", node: "pi-4", what: "status" }, sampleStatus());
    await go("#/boards/pi-4");
    await expect
      .poll(() => readMoments("What happened"), patiently)
      .toEqual(["warning: pi-4 was offline for 63 seconds", crash]);
  });

  it("shows a new entry at once, with its text as text and no link to another site", async () => {
    await openView(page, "History");
    await page.getByText("A backup of the schedule nightly has failed").waitFor();
    const title = '<img src="x" onerror="alert(1)">';
    fixture.history.record({ id: "markup", type: "change", title, detail: title, page: "https://example.org/" });
    await page.getByText(title).first().waitFor();
    expect(await page.locator('main img, main a[href^="http"]').count()).toBe(0);
    await page.getByText("Troubles", { exact: true }).click();
    await expect.poll(() => page.locator(".moment").count(), patiently).toBe(4);
  });

  it("is live on the first page of a user of one namespace, with only that namespace's entries", async () => {
    const rules = [{ apiGroups: ["", "apps"], resources: ["events", "daemonsets"], verbs: ["get", "list", "watch"] }];
    const token = await fixture.token("tenant", rules, ["default"]);
    ({ page } = await browser.page());
    await signIn(page, fixture.url, token);
    await page.getByRole("heading", { name: "No trouble in the part that you see" }).waitFor();
    await expect.poll(() => readMoments("The last day"), patiently).toEqual([crash]);
    fixture.history.record({ id: "stop", type: "change", title: "thermometer was stopped", namespace: "default" });
    await page.getByText("thermometer was stopped").waitFor();
    fixture.say(thermometer, sampleWorkload({ verdict: { state: "Down", reason: "it keeps crashing" } }));
    await page.getByText("1 of 2 applications in trouble").waitFor();
    await page.getByRole("heading", { name: "Not all is well" }).waitFor();
  });
});
