/** `bramble demo` as a visitor without root meets it: the built program, and Chromium. */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Browser } from "./browser.ts";
import { type RunningDemo, Visitor } from "./running-demo.ts";

let visitor: Visitor;
let demo: RunningDemo;
let browser: Browser;
let page: Page;
let complaints: readonly string[];

beforeAll(async () => {
  visitor = await Visitor.open();
  [demo, browser] = await Promise.all([visitor.startDemo({ isMac: true }), Browser.open()]);
  ({ page, complaints } = await browser.page());
  page.setDefaultTimeout(90_000);
}, 240_000);
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await visitor?.[Symbol.asyncDispose]();
});

const bramble = (line: string) => visitor.bramble("--kubeconfig", demo.kubeconfig, ...line.split(" "));
const button = (name: string) => page.getByRole("button", { name, exact: true });
const poll = (line: string) => expect.poll(async () => (await bramble(line)).out, { timeout: 90_000, interval: 500 });

async function open(hash: string): Promise<void> {
  await page.evaluate(`location.hash = "${hash}"`);
  await page.getByText("Its containers are simulated").waitFor();
}

it("signs the visitor in, and runs what they deploy and roll out", { timeout: 300_000 }, async () => {
  await page.goto(demo.link);
  await page.getByRole("link", { name: "sensor", exact: true }).first().waitFor();
  expect(await page.getByRole("heading", { name: "First steps" }).count()).toBe(0);
  await open("#/deploy/image/nginx%3A1.27");
  await button("Deploy").click();
  await page.getByRole("heading", { name: "nginx", level: 1 }).waitFor();
  await poll("logs deploy/nginx").toContain("simulated: nothing of nginx:1.27 runs");

  expect(await bramble("set image app/sensor sensor=example.org/sensor:2")).toMatchObject({ code: 0 });
  await poll("logs daemonset/sensor").toSatisfy((out: string) => out.match(/sensor:2 runs/g)?.length === 3);
});

it("runs a BoardJob on every board, and reports one that fails with a remedy", { timeout: 300_000 }, async () => {
  expect(await bramble("create boardjob tidy --image tidy:broken")).toMatchObject({ code: 0 });
  await poll("status").toContain("The BoardJob default/tidy has failed on 3 boards");
  const [, remedy = ""] = /bramble (logs .*)/.exec((await bramble("status")).out) ?? [];
  await poll(remedy).toContain("so the container crashes");

  await bramble("set image boardjob/tidy run=tidy:2");
  expect((await bramble("rollout status boardjob/tidy")).out).toContain("has succeeded on every board");
  await poll("get runs tidy").toSatisfy((out: string) => out.match(/Succeeded .*tidy:2 runs/g)?.length === 3);
  await open("#/board-jobs/default/tidy");
  await page.getByRole("row", { name: "pi-2" }).getByText("nothing of tidy:2 runs").waitFor();
});

it("says what it cannot do, and gives a pod no path of the machine", { timeout: 300_000 }, async () => {
  expect((await bramble("exec deploy/nginx -- sh")).err).toContain("the demo cannot run a shell");
  expect((await bramble("token create")).err).toMatch(/the demo cannot add or remove boards.*end the demo/);
  const before = await visitor.listFiles();
  const hostPath = { path: join(visitor.home, "made-by-a-pod"), type: "DirectoryOrCreate" };
  const spec = JSON.stringify({ spec: { template: { spec: { volumes: [{ name: "host", hostPath }] } } } });
  expect(await bramble(`patch daemonset sensor -p ${spec}`)).toMatchObject({ code: 0 });
  await poll("rollout status app/sensor").toContain("successfully rolled out");
  expect(await visitor.listFiles()).toEqual(before);
});

it("keeps the page when the leader's plug is pulled, and tells of it in the history", {
  timeout: 300_000,
}, async () => {
  const [, leader] = /^(pi-\d).*\bleader\b/m.exec((await bramble("voters list")).out) ?? [];
  await open(`#/boards/${leader}`);
  await page.getByText("This board has no links to other boards.").waitFor();
  await button("Pull the plug").click();
  await button("Plug in").click();
  await button("Pull the plug").waitFor();
  await open("#/history");
  await page
    .getByText(/loss of power/)
    .first()
    .waitFor();
  expect(complaints).toEqual([]);
});

it("restores a deleted application from the trash, and offers to go on without a lost board", {
  timeout: 300_000,
}, async () => {
  const file = join(visitor.home, "compose.yaml");
  await writeFile(file, "name: shop\nservices: {db: {image: db, volumes: [db:/db]}}\nvolumes: {db: }\n");
  await bramble(`apply -f ${file}`);
  await rm(file);
  await poll("get pods -n shop").toContain("Running");
  await open("#/applications/shop/compose/shop");
  await button("Delete").click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await button("Undo").waitFor();
  await open("#/storage");
  await page.getByRole("button", { name: "Restore shop" }).waitFor();
  await page.getByText("The trash is empty").waitFor({ state: "attached" });
  expect(await page.getByText("The trash is empty").isVisible()).toBe(false);
  await page.getByRole("button", { name: "Restore shop" }).click();
  await page.getByText("shop is restored.").waitFor();
  expect(await button("Undo").count()).toBe(0);
  await page.reload();
  await poll("get pods -n shop").toContain("Running");

  await bramble("delete app shop --yes --data trash");
  await open("#/storage");
  await page.getByRole("button", { name: "Restore shop" }).waitFor();
  await page.getByRole("button", { name: "Restore shop" }).click();
  await page.getByText("shop is restored.").waitFor();
  await poll("get pods -n shop").toContain("Running");

  const [, board] = /^shop +db +(pi-\d)/m.exec((await bramble("volume status")).out) ?? [];
  const pinned = JSON.stringify({ spec: { template: { spec: { nodeName: board } } } });
  await bramble(`patch deployment nginx -p ${pinned}`);
  await poll("rollout status deployment/nginx").toContain("successfully rolled out");
  await open(`#/boards/${board}`);
  await button("Pull the plug").click();
  await poll("get boards").toContain("NotReady");
  await page.getByRole("button", { name: `Recover the applications of ${board}` }).click();
  const dialog = page.getByRole("dialog", { name: `Go on without ${board}?` });
  await dialog.getByText(/shop \(db\): there is no complete copy of db/).waitFor();
  await dialog.getByText(/without data on .*: started elsewhere/).waitFor();
  await dialog.getByRole("button", { name: "Recover" }).click();
  await page.getByText(`The applications go on without ${board}. Some data is only on that board`).waitFor();
  await button("Plug in").click();
  await button("Pull the plug").waitFor();
});

it("runs beside a second demo, refuses a taken port, and leaves nothing behind", { timeout: 300_000 }, async () => {
  const ofFirst = await visitor.listFiles();
  const second = await visitor.startDemo();
  await second.stop("SIGKILL");
  expect(await visitor.listFiles()).toHaveLength(2);

  const { port } = new URL(demo.link);
  const err = `bramble: port ${port} is in use: give another with --port, or leave it out\n`;
  expect(await visitor.bramble("demo", "--port", port)).toEqual({ code: 1, out: "", err });
  expect(await visitor.listFiles()).toEqual(ofFirst);

  expect(await demo.stop("SIGHUP")).toMatchObject({ code: 0, err: "" });
  expect(await visitor.listFiles()).toEqual([]);
});

it("shows a fleet of kiosks in the middle of a rollout, also to a user who may only look", {
  timeout: 300_000,
}, async () => {
  expect((await visitor.bramble("demo", "--boards", "101")).err).toContain("not a number from 3 to 100");
  demo = await visitor.startDemo({ boards: 10 });
  await bramble("set image app/sensor sensor=example.org/sensor:broken");
  for (const [filter, board] of Object.entries({ pinned: "pi-6", hot: "pi-7", full: "pi-8", offline: "pi-9" }))
    await poll(`boards list --${filter} -o name`).toBe(`node/${board}\n`);
  await poll("logs app/kiosk --search ERROR").toMatch(/^pi-8 /);
  const greetings = await bramble("exec app/kiosk -c screen --board pi-8 --board pi-9 -- printenv GREETING");
  expect(greetings).toMatchObject({ code: 1, out: "pi-8 | Welcome\n" });

  const [, token] = /"token": "(.*)"/.exec((await bramble("access grant anna --role view")).out) ?? [];
  await page.goto(demo.link.replace(/#.*/, `#token=${token}`));
  const problems = page.getByRole("list", { name: "Needs attention" });
  for (const title of [/kiosk waits for approval/, /sensor was undone/, /^pi-7 /, /pi-8/])
    await problems.getByText(title).waitFor();
  await open("#/boards/pi-2");
  await button("Drain").waitFor();
  await page.waitForLoadState("networkidle");
  expect(await button("Remove").count()).toBe(0);
  await poll("get app kiosk").toMatch(
    / 9\/10 +Running: on 9 of 10 boards; pi-9 is offline.*winter prices" on 5; revision 2 changed catalogue, screen/,
  );
  expect((await bramble("status")).out).toContain('default/kiosk runs revision 1 "Open the kiosks" on 5 (1 pinned');
  expect((await bramble("boards list --behind")).out).toMatch(
    /^pi-2 .* kiosk revision 1 "Open the kiosks" \(behind\)/m,
  );
});

it("has one card, one pin and one history for an application, and keeps a rollback first until it is dismissed", {
  timeout: 300_000,
}, async () => {
  const card = page.getByRole("region", { name: "Rollout" });
  const isFirst = async () =>
    (await page.locator("main section.card").first().getAttribute("aria-label")) === "Rollout";
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.goto(demo.link);
  await page.getByRole("link", { name: "sensor", exact: true }).first().click();
  await card.getByText(/^Undone: revision 2 failed on pi-/).waitFor();
  await card.getByText("last seen with this version").waitFor();
  await card.getByRole("list", { name: "Boards: on the earlier version" }).waitFor();
  expect(await isFirst()).toBe(true);
  await card.getByRole("button", { name: "Dismiss" }).click();
  await expect.poll(isFirst, { timeout: 90_000 }).toBe(false);

  await button("Change the stages of sensor").click();
  await page.getByLabel("Policy", { exact: true }).selectOption("No stages");
  await page.locator("button[type=submit][aria-disabled=false]").click();
  await poll("get project default.sensor -o yaml").toContain("bramble.io/rollout-policy: none");

  await open("#/boards/pi-2");
  await button("Pin kiosk").click();
  await page.getByText('revision 1 "Open the kiosks" on pi-2').waitFor();
  await page.locator("button[type=submit]").click();
  await poll("boards list --pinned -o name").toBe("node/pi-2\nnode/pi-6\n");

  await page.getByRole("link", { name: "kiosk", exact: true }).first().click();
  await card.getByText("changed catalogue, screen").waitFor();
  await button("Pause").click();
  await button("Resume").click();
  await button("Approve").click();
  await poll("get app kiosk").toContain('winter prices" on 7;');
  await page.getByText("Revisions", { exact: true }).click();
  await page.getByRole("list", { name: "Revisions of kiosk" }).getByText("Show the winter prices").waitFor();
  await button("Roll back").click();
  await page.getByRole("dialog").getByRole("button", { name: "Roll back" }).click();
  await poll("get project default.kiosk --no-headers").toMatch(/^default.kiosk +1 /);
  expect(complaints).toEqual([]);
});
