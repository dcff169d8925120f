/** The card of a rollout in Chromium, on a phone and with 300 boards. */
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { samplePod } from "#test/support/dashboard/sample-messages.ts";
import { Browser, signIn, type WatchedPage } from "./browser.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { sampleFleet } from "./sample-fleet.ts";
import { createKiosk, sampleShops, sampleStages } from "./sample-shops.ts";

const kiosk = "/apis/apps/v1/namespaces/default/daemonsets/kiosk";
const policy = "/apis/bramble.io/v1/rolloutpolicies/kiosk";
const height = 740;

let fixture: FixtureFleet;
let browser: Browser;
let watched: WatchedPage;
let page: Page;

const patiently = { timeout: 10_000 };
const read = async (path: string) => (await fixture.https.fleet.get(path)).body;
const readAnnotations = async () => (await read(kiosk)).metadata.annotations;
const card = () => page.getByRole("region", { name: "Rollout" });
const button = (name: string) => page.getByRole("button", { name, exact: true });

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  browser = await Browser.open({ width: 390, height });
  const { nodes } = sampleFleet(fixture, 300, 0);
  sampleShops(fixture, nodes);
  await createKiosk(fixture, []);
  sampleStages(fixture, nodes, (await read(kiosk)).metadata.uid);
  const owner = { resource: "daemonsets", name: "kiosk" };
  const ending = samplePod({ uid: "ending", node: "pi-1", owner, status: "Terminating" });
  fixture.say({ about: "pod", namespace: "default", name: "kiosk-ending" }, ending);
  watched = await browser.page();
  ({ page } = watched);
  const url = `${fixture.url}#/workloads/default/daemonsets/kiosk`;
  await signIn(page, url, await fixture.token("administrator", mayDoAll));
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
  expect(watched.complaints).toEqual([]);
});

it("comes first with its buttons, and has the boards by stage, with those in trouble first", async () => {
  await card().getByRole("link", { name: "pi-1 3" }).waitFor();
  const deleteWidth = (await button("Delete").boundingBox())?.width ?? 0;
  for (const name of ["Approve", "Pause", "Undo the last change"])
    expect((await button(name).boundingBox())?.y).toBeLessThan(height / 2);
  expect((await button("Approve").boundingBox())?.width).toBeGreaterThan(deleteWidth);
  expect(await page.getByText(/^Pod .*Terminating/).count()).toBe(0);
  expect(await card().locator(".version-key li, .stage h3, .tile-group p").allTextContents()).toEqual([
    "2 kiosk:2 on 274 (10 pinned for 12d, 10 last known)",
    "3 kiosk:3 on 26",
    "In trouble ",
    "1 gone back – the container screen crashed 3 times",
    "1 left behind – lacks a value: the key <b>PRINTER</b> is missing",
    "Stage canary passed, 1 of 1 updated",
    "1 done",
    "Stage early passed, 25 of 29 updated",
    '1 busy – the container screen says "not now", for at most 15 minutes',
    "1 offline – updated when back",
    "25 done",
    "Later stages not begun",
    "9 offline – updated when back",
    "251 waiting",
    "In no stage ",
    "10 pinned for 12 d",
  ]);
  expect(await page.getByRole("table", { name: "Pods of kiosk" }).getAttribute("aria-rowcount")).toBe("6");
  await button("Show all boards").click();
  await expect.poll(() => card().locator(".tile-group a").count(), patiently).toBe(300);
  await button("Show fewer boards").click();
  await button("Approve").click();
  await button("Pause").click();
  const steered = { "bramble.io/rollout-approved": "h3.2/shops", "bramble.io/rollout-paused": "true" };
  await expect.poll(readAnnotations, patiently).toMatchObject(steered);
});

it("makes stages with a form, which keeps the settings that it does not show", async () => {
  const field = (stage: number, label: string) =>
    page.getByRole("group", { name: `stage ${stage}` }).getByLabel(label, { exact: true });
  const save = async () => {
    await page.locator("button[type=submit][aria-disabled=false]").click();
    await button("Save").waitFor({ state: "detached" });
  };
  await button("Change the stages of kiosk").click();
  await page.getByLabel("Policy", { exact: true }).selectOption("New stages…");
  await field(1, "Board labels").fill("shop");
  await page.getByText("Write labels as ring=canary").first().waitFor();
  await field(1, "Board labels").fill("shop=none");
  await page.getByText("No board has these labels.").waitFor();
  await field(1, "Board labels").fill("shop=1, role=till");
  await page.getByText("On 1 board.").waitFor();
  await field(1, "Wait in seconds").fill("600");
  await save();
  const canary = { name: "canary", nodeSelector: { matchLabels: { shop: "1", role: "till" } }, waitSeconds: 600 };
  const rest = { name: "rest", approval: true };
  expect((await read(policy)).spec).toEqual({ stages: [{ ...canary, count: 1 }, rest] });
  expect(await readAnnotations()).toMatchObject({ "bramble.io/rollout-policy": "kiosk" });
  await card().getByRole("heading", { name: "Stages canary, rest" }).waitFor();

  const spec = { deadlineSeconds: 90, stages: [{ ...canary, maxFailures: 1 }, rest] };
  await fixture.https.fleet.send("PATCH", policy, { spec }, "application/merge-patch+json");
  await page.reload();
  await button("Change the stages of kiosk").click();
  await field(1, "At most").fill("10 %");
  await save();
  expect((await read(policy)).spec).toEqual({ ...spec, stages: [{ ...canary, maxFailures: 1, count: "10%" }, rest] });

  await button("Change the stages of kiosk").click();
  await page.getByLabel("Policy", { exact: true }).selectOption("No stages");
  await save();
  expect(await readAnnotations()).not.toHaveProperty(["bramble.io/rollout-policy"]);
});
