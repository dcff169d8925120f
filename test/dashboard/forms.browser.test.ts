/** What all forms and pages share, in a real Chromium: bad input, lost sessions and voters, phones and keyboards. */
import type { Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { makeDeployment } from "#test/support/client/objects.ts";
import { sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import { Browser, signIn, violations, type WatchedPage } from "./browser.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { openView } from "./open-view.ts";
import { sampleFleet } from "./sample-fleet.ts";

const apps = "/apis/apps/v1/namespaces/default";
const markup = `<img src=x onerror="document.title='owned'">`;

let fixture: FixtureFleet;
let browser: Browser;
let administrator: string;
let watched: WatchedPage;
let page: Page;

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  sampleFleet(fixture, 1, 0);
  administrator = await fixture.token("administrator", mayDoAll);
  browser = await Browser.open();
});
afterEach(async () => {
  const faults = [...watched.complaints, ...(await violations(page))];
  await page.close();
  expect(faults).toEqual([]);
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
});

async function open(hash: string, token = administrator): Promise<void> {
  watched = await browser.page();
  ({ page } = watched);
  await signIn(page, `${fixture.url}${hash}`, token);
}

const field = (label: string) => page.getByLabel(label, { exact: true });
const button = (name: string) => page.getByRole("button", { name, exact: true });
const read = async (path: string) => (await fixture.https.fleet.get(`${apps}/${path}`)).body;
const readImage = async (name: string) => (await read(`deployments/${name}`)).spec.template.spec.containers[0].image;
const waitForPreview = () => page.locator("form [type=submit][aria-disabled=false]").waitFor();
const patch = (name: string, body: object) =>
  fixture.https.fleet.send("PATCH", `${apps}/deployments/${name}`, body, "application/merge-patch+json");

/** Applies a new Deployment as `bramble apply` does, and types a new image for it. Returns a function that applies it again. */
async function typeNewImage(name: string) {
  const { spec } = makeDeployment(name);
  const manifest = { apiVersion: "apps/v1", kind: "Deployment", metadata: { name }, spec };
  const path = `${apps}/deployments/${name}?fieldManager=bramble`;
  const apply = () => fixture.https.fleet.send("PATCH", path, manifest, "application/apply-patch+yaml");
  const { uid } = (await apply()).body.metadata;
  fixture.say({ about: "workload", namespace: "default", resource: "deployments", name }, sampleWorkload({ uid }));
  await open(`#/workloads/default/deployments/${name}`);
  await page.getByRole("button", { name: "Change the image" }).click();
  await field("New image").fill("mine:2");
  await page.getByRole("list", { name: "Planned changes" }).getByText("mine:2").waitFor();
  return apply;
}

async function typeDeployment(image: string, value: string): Promise<void> {
  await field("Image").fill(image);
  await button("Add variable").click();
  await field("Variable").fill("WORD");
  await field("Value").fill(value);
}

/** Ends the page's session as an expired token does, by deleting its ServiceAccount. */
async function endSession(account: string): Promise<void> {
  await fixture.https.fleet.send("DELETE", `/api/v1/namespaces/default/serviceaccounts/${account}`);
  fixture.dropReaders();
  await page.getByText("Your token has expired").waitFor();
}

describe("a form", () => {
  it("is sent once by a double click, and a later apply has no conflict with it", async () => {
    const apply = await typeNewImage("twice");
    const writes: string[] = [];
    page.on("request", (request) => {
      if (request.method() === "PATCH" && !request.url().includes("dryRun")) writes.push(request.url());
    });
    await button("Save").dblclick();
    await page.getByText("twice gets the image mine:2.").waitFor();
    expect([writes.length, await readImage("twice")]).toEqual([1, "mine:2"]);
    expect((await apply()).status).toBe(200);
    expect(await readImage("twice")).not.toBe("mine:2");
  });

  it("shows a new preview if the object has changed, but not if only its status has", async () => {
    await typeNewImage("raced");
    const [container] = (await read("deployments/raced")).spec.template.spec.containers;
    await patch("raced", { spec: { template: { spec: { containers: [{ ...container, image: "theirs:5" }] } } } });
    await button("Save").click();
    await page.getByRole("alert").getByText("Somebody else has made a change").waitFor();
    await page.getByRole("list", { name: "Planned changes" }).getByText("theirs:5").waitFor();
    expect([await readImage("raced"), await field("New image").inputValue()]).toEqual(["theirs:5", "mine:2"]);
    await fixture.setStatus(`${apps}/deployments/raced`, await read("deployments/raced"), { replicas: 1 });
    await button("Save").click();
    await expect.poll(() => readImage("raced")).toBe("mine:2");
  });

  it("has no button for a user who may only look, whose navigation lacks the pages that are forbidden", async () => {
    const rules = [
      { apiGroups: ["", "apps"], resources: ["nodes", "configmaps", "deployments"], verbs: ["get", "list", "watch"] },
    ];
    await open("#/deploy", await fixture.token("onlooker", rules));
    await page.getByRole("form", { name: "Deploy" }).getByText("Your roles do not allow this.").waitFor();
    expect(await button("Deploy").count()).toBe(0);
    await openView(page, "Settings");
    await page.getByRole("link", { name: "ConfigMaps" }).waitFor();
    expect(await page.getByRole("link", { name: /^(Secrets|Services|Sites|Bramble upgrade)$/ }).count()).toBe(0);
  });

  it("keeps its input when the session ends, but not in the browser's storage, and not for another user", async () => {
    await open("#/deploy", await fixture.token("first", mayDoAll));
    await typeDeployment("notes:1", "hunter2");
    await endSession("first");
    expect(await page.evaluate("JSON.stringify([localStorage, sessionStorage])")).not.toContain("hunter2");
    await field("Token").fill(await fixture.token("first"));
    await button("Sign in").click();
    expect([await field("Image").inputValue(), await field("Value").inputValue()]).toEqual(["notes:1", "hunter2"]);

    await endSession("first");
    await field("Token").fill(administrator);
    await button("Sign in").click();
    expect([await field("Image").inputValue(), await field("Value").count()]).toEqual(["", 0]);
    expect(await page.evaluate("JSON.stringify(sessionStorage)")).not.toContain("notes:1");
  });

  it("keeps its input while the voter is away, and can be sent when it is back", async () => {
    await typeNewImage("patient");
    await page.route(/\/apis?\//, (route) => route.abort("connectionrefused"));
    await button("Save").click();
    await page.getByRole("form").getByRole("button", { name: "Try again" }).waitFor();
    expect(await page.getByRole("form").getByText("The voter is unreachable").count()).toBe(1);
    expect([await field("New image").inputValue(), await button("Save").isEnabled()]).toEqual(["mine:2", false]);
    await page.unrouteAll();
    await page.getByRole("form").getByRole("button", { name: "Try again" }).click();
    await waitForPreview();
    expect(await page.getByRole("form").getByText("The voter is unreachable").count()).toBe(0);
    await button("Save").click();
    await expect.poll(() => readImage("patient")).toBe("mine:2");
  });

  it("shows that it waits after an early Enter, and is sent when its preview has arrived", async () => {
    await typeNewImage("hasty");
    const preview = Promise.withResolvers<void>();
    await page.route(/dryRun/, (route) => preview.promise.then(() => route.continue()));
    await field("New image").fill("mine:3");
    await page.keyboard.press("Enter");
    await page.locator("form [type=submit][aria-busy=true]").waitFor();
    preview.resolve();
    await page.getByText("hasty gets the image mine:3.").waitFor();
    expect(await readImage("hasty")).toBe("mine:3");
  });

  it("can be sent while it renews the preview of the same input", async () => {
    await typeNewImage("renewed");
    const renewal = Promise.withResolvers<unknown>();
    // These requests get no answer.
    await page.route(/dryRun/, renewal.resolve);
    fixture.dropReaders();
    await renewal.promise;
    expect(await button("Save").isEnabled()).toBe(true);
    await button("Save").click();
    await expect.poll(() => readImage("renewed")).toBe("mine:2");
  });

  it("names the changes that it has made before one failed, and makes the others at the next attempt", async () => {
    await open("#/deploy");
    await typeDeployment("halfway:1", "one");
    await field("Port in the container").fill("3000");
    await page.route(
      ({ pathname, searchParams }) => pathname.endsWith("/deployments/halfway") && !searchParams.has("dryRun"),
      (route) => (route.request().method() === "GET" ? route.continue() : route.abort("connectionrefused")),
    );
    await button("Deploy").click();
    const made = "Only a part of the change was made: Project default.halfway, Secret halfway-environment";
    await page.getByRole("alert").getByText(made).waitFor();
    await page.unrouteAll();
    await button("Deploy").click();
    await page.getByRole("heading", { level: 1, name: "halfway" }).waitFor();
    expect(await readImage("halfway")).toBe("halfway:1");
  });

  it("can be completed with the keyboard alone", async () => {
    await open("#/deploy");
    await page.locator("h1:focus").waitFor();
    const tabTo = async (target: Locator) => {
      const focused = target.and(page.locator(":focus"));
      for (let presses = 0; presses < 30 && (await focused.count()) === 0; presses += 1)
        await page.keyboard.press("Tab");
      expect(await focused.count()).toBe(1);
    };
    await tabTo(field("Image"));
    await page.keyboard.type("keys:1");
    await tabTo(button("Add variable"));
    await page.keyboard.press("Enter");
    await field("Variable").and(page.locator(":focus")).waitFor();
    await page.keyboard.type("WORD");
    await page.keyboard.press("Tab");
    await page.keyboard.type("typed");
    await tabTo(button("Deploy"));
    await waitForPreview();
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { level: 1, name: "keys" }).waitFor();
    expect(await readImage("keys")).toBe("keys:1");
  });

  it("shows markup as text, hides a Secret's values, and chooses among 200 boards on a phone", async () => {
    sampleFleet(fixture, 200, 0);
    await open("#/deploy");
    await page.setViewportSize({ width: 390, height: 800 });
    await typeDeployment("sensor:1", markup);
    await page.getByText("Chosen", { exact: true }).click();
    const picker = page.getByRole("group", { name: "Chosen boards" });
    await picker.getByLabel("pi-200").check();
    expect((await picker.boundingBox())?.height).toBeLessThan(450);
    await picker.getByLabel("Filter by name or label").fill("pi-19");
    await button("Choose these 11").click();
    await page.locator("summary", { hasText: "Manifest" }).click();
    const manifest = page.locator(".manifest-text", { hasText: "kind: " }).first();
    await manifest.getByText("•••").waitFor();
    expect(await manifest.textContent()).not.toContain("onerror");
    await page.locator("summary", { hasText: "Compose file" }).click();
    await page.locator(".manifest-text").getByText("onerror").waitFor();
    expect(await page.locator("main img").count()).toBe(0);
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(390);

    await waitForPreview();
    await picker.getByLabel("Filter by name or label").press("Enter");
    await picker.getByLabel("pi-199").uncheck();
    await button("Deploy").click();
    await page.getByRole("heading", { level: 1, name: "sensor" }).waitFor();
    expect(JSON.stringify((await read("daemonsets/sensor")).spec).match(/pi-\d+/g)).toHaveLength(11);
  });
});

describe("a page whose code cannot be loaded", () => {
  it("says so, stays while the voter is away, and is shown once the voter answers", async () => {
    await open("#/deploy");
    await field("Image").fill("kept:1");
    await page.route("**/dashboard/*", (route) => route.abort("connectionrefused"));
    await page.evaluate("location.hash = '#/mesh'");
    await page.getByRole("alert").getByText("could not be loaded").waitFor();
    await button("Try again").click();
    await page.getByRole("alert").getByText("still unreachable").waitFor();
    await page.unrouteAll();
    // After an upgrade, the voter answers but lacks the file.
    await page.route("**/mesh-view-*.js", (route) => route.fulfill({ status: 404 }));
    await page.route("**/dashboard/", (route) => page.unroute("**/mesh-view-*.js").then(() => route.continue()));
    await button("Try again").click();
    await page.getByRole("heading", { level: 1, name: "Mesh" }).waitFor();
    await page.evaluate("location.hash = '#/deploy'");
    expect(await field("Image").inputValue()).toBe("kept:1");
  });
});
