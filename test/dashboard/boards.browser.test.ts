/** A board's page, devices and access in Chromium: wrong input, guards and rights. */
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { jobsPath, makeJob } from "#test/support/capabilities/board-jobs/sample-results.ts";
import { Browser, signIn, type WatchedPage } from "./browser.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { addLabel, boardAnswers, fillBoard } from "./pages/board-pages.ts";
import { sampleFleet } from "./sample-fleet.ts";

let fixture: FixtureFleet;
let browser: Browser;
let watched: WatchedPage;
let page: Page;

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  browser = await Browser.open();
  sampleFleet(fixture, 6, 5);
  await fillBoard(fixture);
  watched = await browser.page();
  ({ page } = watched);
  for (const [path, json] of Object.entries(boardAnswers))
    await page.route(
      (url) => url.pathname === path,
      (route) => route.fulfill({ json }),
    );
  await signIn(page, fixture.url, await fixture.token("administrator", mayDoAll));
  await page.getByRole("link", { name: "pi-4", exact: true }).waitFor();
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
  expect(watched.complaints).toEqual([]);
});

const open = (hash: string) => page.goto(`${fixture.url}${hash}`);
const button = (name: string, on = page) => on.getByRole("button", { name, exact: true });
const read = async (path: string) => (await fixture.https.fleet.get(path)).body;

it("refuses a wrong label, shows the effects of a right one, and keeps a label that somebody else has added", async () => {
  await fixture.create(jobsPath, makeJob("sweep", { nodeSelector: { matchLabels: { place: "porch" } } }));
  await open("#/boards/pi-4");
  await addLabel(page, "place", "<b>porch</b>");
  await page.getByText("The value “<b>porch</b>” is not valid").waitFor();
  const node = await read("/api/v1/nodes/pi-4");
  await fixture.https.fleet.send("PUT", "/api/v1/nodes/pi-4", {
    ...node,
    metadata: { ...node.metadata, labels: { added: "meanwhile" } },
  });
  await page.getByLabel("Value", { exact: true }).last().fill("porch");
  await page.getByText("doorbell will start on pi-4.").waitFor();
  await page.getByText("pi-4 will get the values of doorbell for the group place=porch.").waitFor();
  await page.getByText("pi-4 will get the job sweep.").waitFor();
  await button("Save labels").click();
  await page.getByText("The labels of pi-4 are saved.").waitFor();
  expect((await read("/api/v1/nodes/pi-4")).metadata.labels).toEqual({ added: "meanwhile", place: "porch" });
});

it("offers no second reboot while one is unfinished, and shows why a reboot has failed", async () => {
  const path = "/apis/bramble.io/v1/reboots/requested";
  await open("#/boards/pi-5");
  await button("Reboot").click();
  await page.getByRole("dialog").getByRole("button", { name: "Reboot" }).click();
  await page.getByText("The reboot of pi-5 is waiting").waitFor();
  await open("#/boards/pi-6");
  await page.getByText("when the reboot of other boards has ended").waitFor();
  expect(await button("Reboot").count()).toBe(0);
  const boards = [{ name: "pi-5", state: "Failed", message: "it runs 0.5.0" }];
  await fixture.setStatus(path, await read(path), { phase: "Complete", boards });
  await open("#/boards/pi-5");
  await page.getByText("The reboot of pi-5 has failed: it runs 0.5.0.").waitFor();
  await button("Reboot").waitFor();
});

it("names a device, and replaces another one only on request", async () => {
  await open("#/hardware");
  await page.getByRole("row", { name: /^coordinator.*pi-4.*doorbell/ }).waitFor();
  await page.getByRole("row", { name: /^bell.*missing.*doorbell/ }).waitFor();
  await page.getByText("<b>HD</b> Webcam").waitFor();
  await page.getByRole("link", { name: "Name it: /dev/video0 on pi-4" }).click();
  await page.getByLabel("Name", { exact: true }).fill("coordinator");
  await page.getByText("Another device is called coordinator.").waitFor();
  await page.getByLabel("Name", { exact: true }).fill("porch-camera");
  await button("Name device").click();
  await page.getByRole("row", { name: /Webcam.*porch-camera/ }).waitFor();
  expect((await read("/apis/bramble.io/v1/devices/porch-camera")).spec).toEqual({
    usb: { vendor: "046d", product: "0825", port: "1-2", type: "video" },
    nodeName: "pi-4",
    namespaces: ["default"],
  });
});

it("offers to remove a board with data only after the user has given the data up", async () => {
  const labels = { app: "gate" };
  const affinity = {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchFields: [{ key: "metadata.name", operator: "In", values: ["pi-4"] }] }],
      },
    },
  };
  const template = { metadata: { labels }, spec: { affinity, containers: [{ name: "gate", image: "gate" }] } };
  const spec = { selector: { matchLabels: labels }, template };
  await fixture.create("/apis/apps/v1/namespaces/default/deployments", { metadata: { name: "gate" }, spec });
  await open("#/boards/pi-4");
  await button("Remove").click();
  await page.getByText("Claim default/recordings loses everything.").waitFor();
  await page.getByText("gate may run only on pi-4.").waitFor();
  expect(await button("Remove pi-4").isDisabled()).toBe(true);
  await page.getByLabel("Give up this data").check();
  await page.getByRole("button", { name: "Remove pi-4", disabled: false }).waitFor();
});

it("warns of the keys on a voter's disk also if its removal takes two attempts", async () => {
  let nodes = ["pi-1", "pi-2", "pi-3"];
  const voter = { address: "", role: "voter", matchIndex: 1 };
  const listVoters = () => nodes.map((node) => ({ ...voter, id: node, node, leader: node === "pi-1" }));
  const fleet = { fleet: "test", term: 4, leaderApi: "10.0.0.0:6443", invited: [] };
  await page.route("**/bramble/v1/voters", (route) => route.fulfill({ json: { ...fleet, voters: listVoters() } }));
  await page.route("**/bramble/v1/voters/remove", (route) => {
    nodes = ["pi-1", "pi-2"];
    return route.fulfill({ json: {} });
  });
  await page.route("**/bramble/v1/boards/remove", (route) => route.fulfill({ json: {} }));
  await page.route("**/bramble/v1/boards/remove", (route) => route.abort(), { times: 1 });
  await open("#/boards/pi-3");
  await button("Remove").click();
  await button("Remove pi-3").click();
  await page.getByText("The voter is unreachable").waitFor();
  await page.getByText("Add or remove another voter").waitFor({ state: "detached" });
  await button("Remove pi-3").click();
  await page.getByText("Its disk still has the fleet's keys").waitFor();
});

it("lets a person into one namespace by a link, offers them no refused button, and ends that access", async () => {
  // No controller fills the role `view` here.
  const viewPath = "/apis/rbac.authorization.k8s.io/v1/clusterroles/view";
  const { rules } = await read("/apis/rbac.authorization.k8s.io/v1/clusterroles/system:aggregate-to-view");
  await fixture.https.fleet.send("PUT", viewPath, { ...(await read(viewPath)), rules });
  await fixture.create("/api/v1/namespaces", { metadata: { name: "monitoring" } });
  await open("#/access");
  await page.getByRole("link", { name: "Give access" }).click();
  await page.getByLabel("Name", { exact: true }).fill("guest");
  await page.getByLabel("Where").selectOption("monitoring");
  await button("Give access").click();
  const link = await page.getByText("#code=").textContent();

  const { page: guest } = await browser.page();
  await guest.goto(link ?? "");
  await button("Sign in", guest).click();
  await guest.getByRole("link", { name: "Pods", exact: true }).first().click();
  await guest.getByRole("link", { name: "hello-0000" }).click();
  await guest.getByRole("heading", { name: "hello-0000" }).waitFor();
  expect(await guest.getByRole("link", { name: /^(Access|Devices|Fleet)$/ }).count()).toBe(0);
  expect(await guest.getByRole("button", { name: "Delete", disabled: false }).count()).toBe(0);
  expect(await guest.locator('a[href^="#/boards/"]').count()).toBe(0);
  for (const [hash, text] of [
    ["#/devices", "Only an administrator sees which browsers stay signed in."],
    ["#/alerts", "Ask an administrator for the right to list alertreceivers in the whole fleet."],
    ["#/secrets", "Ask an administrator for the right to list secrets in the namespace monitoring."],
    ["#/boards/pi-4", "Your roles do not show boards."],
    ["#/workloads/shop/deployments/till", "You do not see the namespace shop."],
  ] as const) {
    await guest.goto(`${fixture.url}${hash}`);
    await guest.getByText(text).waitFor();
  }
  await guest.evaluate("location.hash = '#/access/new'");
  await guest.getByText("Your roles do not allow this.").waitFor();
  expect(await button("Give access", guest).count()).toBe(0);

  await open("#/access");
  await page
    .getByRole("row", { name: /^guest.*May look in monitoring/ })
    .getByRole("button", { name: "Revoke" })
    .click();
  await page.getByRole("dialog").getByRole("button", { name: "Revoke" }).click();
  await guest.getByText("Your token has expired or was withdrawn.").waitFor();

  // A link must not reload the tab, which would lose the input of its forms.
  await guest.evaluate("globalThis.isSameTab = true");
  await guest.goto(link ?? "");
  await guest.getByText("This link signs you in once.").waitFor();
  expect(await guest.evaluate("globalThis.isSameTab")).toBe(true);
});

it("ends the tokens and the unused links of a revoked access, also if its name is given again", async () => {
  const giveAccess = async () => {
    await open("#/access/new");
    await page.getByLabel("Name", { exact: true }).fill("visitor");
    await button("Give access").click();
    const code = (await page.getByText("#code=").textContent())?.split("#code=")[1];
    const token = (await page.locator(".long-token code").textContent()) ?? "";
    await open("#/access");
    return { code, token };
  };
  const askWith = (token: string) =>
    page.evaluate(
      async (authorization) => (await fetch("/apis", { headers: { authorization } })).status,
      `Bearer ${token}`,
    );
  const first = await giveAccess();
  expect(await askWith(first.token)).toBe(200);
  await page
    .getByRole("row", { name: /^visitor/ })
    .getByRole("button", { name: "Revoke" })
    .click();
  await page.getByRole("dialog").getByRole("button", { name: "Revoke" }).click();
  await page.getByRole("row", { name: /^visitor/ }).waitFor({ state: "detached" });
  const second = await giveAccess();
  expect([await askWith(first.token), await askWith(second.token)]).toEqual([401, 200]);

  const { page: visitor } = await browser.page();
  await visitor.goto(`${fixture.url}#code=${first.code}`);
  await button("Sign in", visitor).click();
  await visitor.locator("[role=alert].tone-bad").waitFor();
  expect(await button("Sign out", visitor).count()).toBe(0);
});

it("shows a ServiceAccount with wide rights, and warns before it comes with a namespace", async () => {
  await fixture.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", {
    metadata: { name: "tools" },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" },
    subjects: ["kube-system", "monitoring"].map((namespace) => ({ kind: "ServiceAccount", namespace, name: "tool" })),
  });
  await open("#/access/new");
  await page.getByLabel("Rights", { exact: true }).selectOption("edit");
  await page.getByLabel("Where").selectOption("monitoring");
  await page.getByText("have roles outside it: tool (cluster-admin in the whole fleet)").waitFor();
  await page.getByLabel("Where").selectOption("bramble-access");
  await page.getByText("Anyone who may change bramble-access can become an administrator").waitFor();
  await button("Reset").click();
  await open("#/access");
  await page
    .getByRole("row", { name: /kube-system\/tool.*May administer the whole fleet/ })
    .getByRole("button", { name: "Revoke" })
    .click();
  await page.getByRole("dialog").getByRole("button", { name: "Revoke" }).click();
  await page.getByRole("row", { name: /kube-system\/tool/ }).waitFor({ state: "detached" });
  const { subjects } = await read("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/tools");
  expect(subjects).toMatchObject([{ namespace: "monitoring" }]);
});

it("warns users before they revoke their own access", async () => {
  await open("#/access");
  await page
    .getByRole("row", { name: /administrator you/ })
    .getByRole("button", { name: "Revoke" })
    .click();
  await page.getByRole("dialog", { name: "Lock yourself out?" }).waitFor();
});

it("marks the history in a board's charts, changes their range, and sets the switch for hourly saving", async () => {
  await open("#/boards/pi-1");
  const card = page.getByRole("region", { name: "Charts" });
  await card.getByRole("img", { name: /^Last day: Temperature was at most 8\d °C$/ }).waitFor();
  await card
    .getByRole("button", { name: /pi-1 was away, for / })
    .first()
    .focus();
  await card.getByText(/pi-1 was away, for /).waitFor();
  await card
    .getByRole("button", { name: /updated to 1\.4/ })
    .last()
    .hover();
  await card.getByText("<b>admin</b> changed the labels of pi-1").waitFor();
  await card.getByText("Month", { exact: true }).click();
  await card.getByRole("img", { name: /^Last month: Disk/ }).waitFor();
  const setting = async () => (await read("/api/v1/namespaces/kube-system/configmaps/bramble-history")).data;
  await card.getByLabel("Save all charts each hour").check();
  await expect.poll(setting, { timeout: 30_000 }).toEqual({ saveChartsHourly: "true" });
  await card.getByLabel("Save all charts each hour").uncheck();
  await expect.poll(setting, { timeout: 30_000 }).toEqual({ saveChartsHourly: "false" });
});
