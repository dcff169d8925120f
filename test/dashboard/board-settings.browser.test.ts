/** An administrator makes, edits and steers BoardSettings in Chromium. The test speaks for the leader. */
import { expect, it } from "vitest";
import { sampleKey, settingsPath } from "#test/support/capabilities/board-settings/sample-settings.ts";
import { Browser, signIn } from "./browser.ts";
import { fillPages } from "./every-page.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { boardSettingsPages, shopsSpec } from "./pages/board-settings-pages.ts";

const secretsPath = "/api/v1/namespaces/kube-system/secrets";
const toBase64 = (text: string) => Buffer.from(text).toString("base64");

async function openDashboard(fixture: FixtureFleet, browser: Browser, rules: Parameters<FixtureFleet["token"]>[1]) {
  await fillPages(fixture, boardSettingsPages);
  const { page, complaints } = await browser.page();
  await signIn(page, fixture.url, await fixture.token("owner", rules));
  return {
    page,
    complaints,
    open: (hash: string) => page.evaluate(`location.hash = ${JSON.stringify(hash)}`),
    click: (name: string) => page.getByRole("button", { name, exact: true }).last().click(),
    fill: (label: string, text: string) => page.getByLabel(label, { exact: true }).last().fill(text),
    read: async (name: string) => (await fixture.https.fleet.get(`${settingsPath}/${name}`)).body,
  };
}

it("creates settings after an interruption, and replaces their password without reading it", async () => {
  await using fixture = await FixtureFleet.open();
  await using browser = await Browser.open();
  const { page, open, click, fill, read } = await openDashboard(fixture, browser, mayDoAll);
  const listPasswords = async (): Promise<Record<string, string>> => {
    const { items } = (await fixture.https.fleet.get(`${secretsPath}?fieldSelector=type=bramble.io/wifi-password`))
      .body;
    return Object.fromEntries(items.map((each: (typeof items)[0]) => [each.metadata.name, each.data.password]));
  };

  await open("#/board-settings/new");
  await fill("Name", "barn");
  await fill("Boards with these labels", "kubernetes.io/hostname in (pi-1,pi-2)");
  await page.getByText("2 of 6 boards: pi-1, pi-2.").waitFor();
  await click("Add user");
  await fill("User", "pi");
  await fill("Public keys", "-----BEGIN OPENSSH PRIVATE KEY-----");
  await page.getByText("Paste public keys").first().waitFor();
  await fill("Public keys", `${sampleKey}\r\n\r\n`);
  await page.getByLabel("I2C").selectOption("On");
  await click("Add network");
  await fill("Network name", "Barn");
  await fill("Password", " first secret");
  await page.getByText("Manifest", { exact: true }).click();
  await page.getByText("kind: Secret").waitFor();
  expect(await page.locator("main").textContent()).not.toContain("first secret");
  expect(await page.evaluate("JSON.stringify([sessionStorage, localStorage])")).not.toContain("first secret");

  await page.route(
    (url) => url.pathname === settingsPath && !url.searchParams.has("dryRun"),
    (route) => route.abort(),
    { times: 1 },
  );
  await click("Create settings");
  await page.getByText("Only a part of the change was made").waitFor();
  await click("Create settings");
  await page.getByRole("heading", { name: "barn" }).waitFor();
  const { spec } = await read("barn");
  expect(spec).toEqual({
    nodeSelector: { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["pi-1", "pi-2"] }] },
    wifi: [{ ssid: "Barn", secretName: expect.any(String) }],
    sshKeys: [{ user: "pi", keys: [sampleKey] }],
    interfaces: { i2c: true },
  });
  expect(await listPasswords()).toEqual({ [spec.wifi[0].secretName]: toBase64(" first secret") });

  const replies: Promise<string>[] = [];
  page.on("response", (reply) => void replies.push(reply.text().catch(() => "")));
  await page.getByRole("link", { name: "Edit" }).click();
  await fill("Boards with these labels", "role=barn");
  await fill("Password", "second secret");
  await click("Save");
  await page.getByRole("heading", { name: "barn", exact: true }).waitFor();
  const edited = (await read("barn")).spec;
  expect(edited.nodeSelector).toEqual({ matchLabels: { role: "barn" } });
  expect(await listPasswords()).toEqual({ [edited.wifi[0].secretName]: toBase64("second secret") });
  expect((await Promise.all(replies)).join()).not.toContain(toBase64(" first secret"));

  await click("Delete");
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await expect.poll(listPasswords).toEqual({});
  expect((await read("barn")).code).toBe(404);
});

it("shows each board's state, tries again, approves, and edits only what the user has changed", async () => {
  await using fixture = await FixtureFleet.open();
  await using browser = await Browser.open();
  const { page, complaints, open, click, fill, read } = await openDashboard(fixture, browser, mayDoAll);
  const path = `${settingsPath}/shops`;

  await open("#/boards/pi-2");
  await page
    .getByRole("row", { name: "shops" })
    .getByText("the network <b>Shop</b> has refused the password")
    .waitFor();
  await page.getByRole("link", { name: "shops" }).click();
  await page.getByRole("list", { name: "Boards: gone back" }).getByRole("link", { name: "pi-2" }).waitFor();
  await click("Try again");
  await page.getByRole("dialog").getByRole("button", { name: "Try again" }).click();
  await expect.poll(async () => (await read("shops")).spec.attempt).toBe(1);
  await fixture.setStatus(path, await read("shops"), { phase: "Halted", approval: "v/rest" });
  await click("Approve");
  await expect
    .poll(async () => (await read("shops")).metadata.annotations?.["bramble.io/rollout-approved"])
    .toBe("v/rest");

  await page.getByRole("link", { name: "Edit" }).click();
  await page.getByLabel("Hidden").check();
  const meanwhile = await read("shops");
  await fixture.https.fleet.send("PUT", path, { ...meanwhile, spec: { ...meanwhile.spec, timeZone: "Asia/Tokyo" } });
  await click("Remove key 1");
  await click("Add key");
  await page.getByLabel("Key", { exact: true }).selectOption("imageGcHighThreshold");
  await fill("Value", "90");
  await click("Save");
  await page.getByRole("heading", { name: "shops", exact: true }).waitFor();
  expect((await read("shops")).spec).toEqual({
    ...shopsSpec,
    attempt: 1,
    timeZone: "Asia/Tokyo",
    wifi: [{ ...shopsSpec.wifi[0], hidden: true }],
    config: { metered: true, imageGcHighThreshold: 90 },
  });
  expect(complaints).toEqual([]);
});

it("shows nothing of them to a user who may only look at boards", async () => {
  await using fixture = await FixtureFleet.open();
  await using browser = await Browser.open();
  const rules = [{ apiGroups: ["", "apps", "batch"], resources: ["*"], verbs: ["get", "list", "watch"] }];
  const { page, open } = await openDashboard(fixture, browser, rules);
  await open("#/board-settings/-/shops");
  await page.getByText("Only administrators see the settings of boards.").waitFor();
  await open("#/boards/pi-2");
  await page.getByRole("heading", { name: "pi-2" }).waitFor();
  expect(await page.getByText("Board settings").count()).toBe(0);
});
