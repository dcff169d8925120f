/** An application's page, with its forms and its buttons, against a real API server. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { logRunsPath } from "#protocol/log-runs.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { samplePod, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import { Browser, signIn } from "./browser.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { applicationLifeTests, objectTests } from "./life-tests.ts";
import { fillReport, fillThermometer } from "./pages/application-pages.ts";
import { sampleFleet } from "./sample-fleet.ts";

const core = "/api/v1/namespaces/default";
const thermometer = "#/workloads/default/daemonsets/thermometer";

let fixture: FixtureFleet;
let browser: Browser;
let page: Page;

beforeAll(async () => {
  [fixture, browser] = await Promise.all([FixtureFleet.open(), Browser.open()]);
  sampleFleet(fixture, 3, 0);
  await fillThermometer(fixture);
  await fillReport(fixture);
  ({ page } = await browser.page());
  await signIn(page, fixture.url, await fixture.token("administrator", mayDoAll));
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
});

const go = (hash: string) => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);
const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
const read = async (path: string) => (await fixture.https.fleet.get(path)).body;

async function send(verb = "Save"): Promise<void> {
  await click(verb);
  await page.getByRole("form", { name: verb }).waitFor({ state: "detached" });
}

async function changeValue(row: string, text: string, board?: string): Promise<void> {
  await click(`Change ${row}`);
  if (board !== undefined) await page.getByLabel("For", { exact: true }).selectOption({ label: board });
  await page.getByLabel("Value", { exact: true }).fill(text);
}

it("changes a Secret's value without showing it, says where pods restart, and undoes the change", async () => {
  await go(thermometer);
  await changeValue("TOKEN for all boards", "grün");
  await page.getByText("The pods on pi-1, pi-2 restart.").waitFor();
  await page.getByText("Other applications that read the Secret uplink get this change, too.").waitFor();
  await page.getByText("Manifest", { exact: true }).click();
  await page.getByText("kind: Secret").waitFor();
  expect(await page.locator("main").textContent()).not.toMatch(/hunter2|aHVudGVyMg|grün|Z3LDvG4/);
  await send();
  expect((await read(`${core}/secrets/uplink`)).data).toEqual({ token: "Z3LDvG4=" });
  await click("Undo the change of TOKEN");
  await send();
  expect((await read(`${core}/secrets/uplink`)).data).toEqual({ token: "aHVudGVyMg==" });
});

it("refuses a wrong group, keeps the input on another page, and shows markup as text", async () => {
  const markup = "<img src=x onerror=alert(1)>";
  await changeValue("ROOM for all boards", markup, "a group of boards");
  await page.getByLabel("Labels of the group").fill("room in");
  await page.getByText("write a selector of the boards' labels").waitFor();
  await go("#/configmaps");
  await page.getByRole("link", { name: "climate", exact: true }).waitFor();
  await go(thermometer);
  await page.getByLabel("Labels of the group").fill("room=attic");
  await send();
  await page.locator("tr", { hasText: "room=attic" }).getByText(markup).waitFor();
  await click("Remove ROOM for room=attic");
  await send("Remove");
  expect((await read(`${core}/configmaps/climate-room-attic`)).code).toBe(404);
});

it("changes the image of one container of a CronJob, and refuses a name that no image can have", async () => {
  await go("#/workloads/default/cronjobs/weekly-report");
  await click("Change the image of mail");
  await page.getByLabel("New image").fill("Two Words");
  await page.getByText("Type the name of an image").waitFor();
  await page.getByLabel("New image").fill("msmtp:1.9");
  await page.getByText("The next Job gets the change.").waitFor();
  await send();
  const { spec } = await read("/apis/batch/v1/namespaces/default/cronjobs/weekly-report");
  expect(spec.jobTemplate.spec.template.spec.containers).toMatchObject([{ image: "report:3" }, { image: "msmtp:1.9" }]);
});

it("loses no change of a Compose service at the project's next apply", async () => {
  const folder = await mkdtemp(join(tmpdir(), "bramble-shop-"));
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => rm(folder, { recursive: true }));
  const apply = async (image: string) => {
    const file = join(folder, "compose.yaml");
    await writeFile(file, `name: shop\nservices:\n  web: {image: "${image}", environment: {PRICE: "$$$$5"}}\n`);
    const connect = async () => connectionTo(fixture.https.fleet.api.asTransport(administrator));
    return brambleCommand(["apply", "-f", file], { actions: { connect } });
  };
  const path = "/apis/apps/v1/namespaces/shop/deployments/web";
  expect(await apply("web:1")).toMatchObject({ code: 0 });
  const { uid } = (await read(path)).metadata;
  fixture.say({ about: "workload", namespace: "shop", resource: "deployments", name: "web" }, sampleWorkload({ uid }));
  await go("#/workloads/shop/deployments/web");
  await changeValue("PRICE for all boards", "7", "pi-2");
  await page.getByText("This application comes from a Compose file").waitFor();
  await send();
  const moved = (await read(path)).spec.template;
  expect(await apply("web:1")).toMatchObject({ code: 0 });
  expect((await read(path)).spec.template).toEqual(moved);
  expect((await read("/api/v1/namespaces/shop/secrets/web-environment")).data).toEqual({ PRICE: btoa("$$5") });
  expect((await read("/api/v1/namespaces/shop/secrets/web-environment-pi-2")).data).toEqual({ PRICE: btoa("7") });

  await click("Change the image of web");
  await page.getByLabel("New image").fill("web:2");
  await send();
  const refusal =
    /the image of web was changed to web:2 in the dashboard by \S*administrator, but your file has web:3\. .*--force-conflicts/;
  expect(await apply("web:3")).toMatchObject({ code: 1, err: expect.stringMatching(refusal) });
  expect(await apply("web:2")).toMatchObject({ code: 0 });
});

it("leaves a user's own manifest valid when a variable gets a value for one board", async () => {
  const path = "/apis/apps/v1/namespaces/default/statefulsets/ledger";
  const labels = { app: "ledger" };
  const containers = [{ name: "main", image: "ledger:1", env: [{ name: "MODE", value: "slow" }] }];
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } };
  const manifest = { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "ledger" }, spec };
  const apply = () =>
    fixture.https.fleet.send("PATCH", `${path}?fieldManager=bramble`, manifest, "application/apply-patch+yaml");
  const { uid } = (await apply()).body.metadata;
  fixture.say(
    { about: "workload", namespace: "default", resource: "statefulsets", name: "ledger" },
    sampleWorkload({ uid }),
  );
  await go("#/workloads/default/statefulsets/ledger");
  await changeValue("MODE for all boards", "fast", "pi-2");
  await send();
  const { status, body } = await apply();
  expect([status, body.metadata.annotations["bramble.io/added-variables"]]).toEqual([
    200,
    expect.stringContaining("MODE"),
  ]);
});

it("shows the end of a crashed container's log", async () => {
  await fixture.addPod("thermometer-pi-1", "main", ["starting", "no sensor at /dev/i2c-1"]);
  const message = "the container main crashed with exit code 3";
  const owner = { resource: "daemonsets", name: "thermometer" };
  const pod = samplePod({ status: "CrashLoopBackOff", ready: 0, message, crashed: "main", owner });
  fixture.say({ about: "pod", namespace: "default", name: "thermometer-pi-1" }, pod);
  await go(thermometer);
  await page.locator(".notice", { hasText: message }).getByText("no sensor at /dev/i2c-1").waitFor();
});

it("lists earlier logs without waiting for a silent board, and adds that board's when it answers", async () => {
  const run = { node: "pi-1", pod: "thermometer-a", run: "a", container: "main", startMs: 1_000 };
  const answered = Promise.withResolvers<void>();
  const isLogRequest = ({ pathname, searchParams }: URL) =>
    pathname === logRunsPath("default") && !searchParams.has("workloads");
  await page.route(isLogRequest, async (route) => {
    const query = new URL(route.request().url()).searchParams;
    if (query.has("run")) return route.fulfill({ body: "last words\n" });
    if (query.has("answerMs"))
      return route.fulfill({ json: { runs: [run], missing: ["pi-2"], slow: ["pi-2"], isCut: false } });
    await answered.promise;
    return route.fulfill({ json: { runs: [{ ...run, node: "pi-2", run: "b" }, run], missing: [], isCut: false } });
  });
  await go(thermometer);
  const card = page.getByRole("region", { name: "Log", exact: true });
  await card.getByLabel("Log of", { exact: true }).selectOption("Earlier logs");
  await card.getByText("Still waiting for the logs on pi-2").waitFor();
  await card.getByText("last words").waitFor();
  answered.resolve();
  await card.getByText("Still waiting").waitFor({ state: "detached" });
  expect(await card.getByLabel("Run").getByRole("option").count()).toBe(2);
  await page.unroute(isLogRequest);
});

it("lists the system's own ConfigMaps on request, and sets a value for all boards", async () => {
  await fixture.create(`${core}/configmaps`, { metadata: { name: "kube-root-ca.crt" } });
  await go("#/configmaps");
  await page.getByLabel("Show the system's own").waitFor();
  expect(await page.getByRole("link", { name: "kube-root-ca.crt", exact: true }).count()).toBe(0);
  await page.getByLabel("Show the system's own").check();
  await page.getByRole("link", { name: "kube-root-ca.crt", exact: true }).waitFor();
  await page.getByRole("link", { name: "climate", exact: true }).click();
  await changeValue("UNIT for all boards", "K");
  await send();
  expect((await read(`${core}/configmaps/climate`)).data).toEqual({ ROOM: "unknown", UNIT: "K" });
});

applicationLifeTests(() => ({ page, fixture }));
objectTests(() => ({ page, fixture }));

it("offers no change to a user who may only look, and says which values that user cannot see", async () => {
  const resources = ["pods", "daemonsets", "configmaps"];
  const token = await fixture.token("viewer", [
    { apiGroups: ["", "apps"], resources, verbs: ["get", "list", "watch"] },
  ]);
  ({ page } = await browser.page());
  await signIn(page, fixture.url, token);
  await page.getByRole("navigation").first().waitFor();
  await go(thermometer);
  await page.locator("tr", { hasText: "TOKEN" }).getByText("hidden by your roles").waitFor();
  await page.getByText("Your roles do not allow you to read logs.").waitFor();
  await page.waitForLoadState("networkidle");
  expect(await page.getByRole("button", { name: /^(Change|Remove|Add a)/ }).count()).toBe(0);
});

it("offers no page about boards to a user whose role has Nodes, but is bound in one namespace", async () => {
  const rules = [{ apiGroups: [""], resources: ["nodes", "pods", "configmaps"], verbs: ["get", "list", "watch"] }];
  const { page: own } = await browser.page();
  await signIn(own, fixture.url, await fixture.token("tenant", rules, ["default"]));
  await own.evaluate("location.hash = '#/settings'");
  await own.getByRole("main").getByRole("link", { name: "ConfigMaps" }).waitFor();
  expect(await own.getByRole("link", { name: "Mesh" }).count()).toBe(0);
});

it("offers the page of sites to a user who may look at the whole fleet", async () => {
  const { rules } = await read("/apis/rbac.authorization.k8s.io/v1/clusterroles/bramble:fleet-viewer");
  const { page: own } = await browser.page();
  await signIn(own, fixture.url, await fixture.token("fleet-viewer", rules));
  await own.evaluate("location.hash = '#/settings'");
  for (const name of ["Sites", "Mesh"]) await own.getByRole("main").getByRole("link", { name }).waitFor();
});
