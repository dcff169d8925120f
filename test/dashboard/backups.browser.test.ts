/** The pages for backups and claims, with a real API server. The test plays the board, and the leader's backups. */

import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { backupListPath } from "#capabilities/backups/contract/backup-catalogue.ts";
import { restoreAnnotations } from "#capabilities/backups/contract/restoring.ts";
import { copyPlanAnnotation, createInitialPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { leadOrders } from "#test/support/capabilities/volumes/leader/moving-fleet.ts";
import { Browser, signIn } from "./browser.ts";
import { claimFilesTests } from "./claim-files-tests.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { addTillPod, backupAnswers, fillBackups, schedulesPath, shopPath } from "./pages/backup-pages.ts";
import { sampleFleet } from "./sample-fleet.ts";

const patiently = { timeout: 15_000 };
const claimNames = ["orders", "pictures"];
const podPath = `${shopPath}/pods/till-1`;

let fixture: FixtureFleet;
let browser: Browser;
let token: string;
let page: Page;

const read = async (path: string) => (await fixture.https.fleet.get(path)).body;
const button = (name: string) => page.getByRole("button", { name, exact: true });
const go = (hash: string) => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);
const waitUntilLive = () => page.getByText("Live", { exact: true }).waitFor();
const readHold = async (name: string) =>
  (await read(`${shopPath}/persistentvolumeclaims/${name}`)).metadata.annotations?.["bramble.io/copying"];
const readHolds = () => Promise.all(claimNames.map(readHold));

async function openTab(as: string, hash: string): Promise<void> {
  await page?.close();
  ({ page } = await browser.page());
  await page.route(`**${backupListPath}`, (route) => route.fulfill({ json: backupAnswers[backupListPath] }));
  await signIn(page, fixture.url, as);
  await waitUntilLive();
  await go(hash);
}

/** Breaks the live connection until the page has made a new one. Returns whether any button was disabled meanwhile. */
async function isDisabledByReconnect(): Promise<boolean> {
  await page.evaluate(`
    globalThis.wasDisabled = false;
    new MutationObserver(() => (wasDisabled = true)).observe(document, { subtree: true, attributeFilter: ["aria-disabled"] });
  `);
  const reconnected = page.waitForEvent("websocket");
  fixture.dropReaders();
  await reconnected;
  await waitUntilLive();
  return page.evaluate("wasDisabled");
}

async function readSchedule(name: string) {
  const { spec } = await read(`${schedulesPath}/${name}`);
  const { data } = await read(`/api/v1/namespaces/kube-system/secrets/${spec.secretName}`);
  return { spec, secret: Object.fromEntries(Object.entries<string>(data).map(([key, text]) => [key, atob(text)])) };
}

/** Replaces the schedule `nas` by one that has never run. */
async function resetNasSchedule(): Promise<void> {
  await fixture.https.fleet.send("DELETE", `${schedulesPath}/nas`);
  const stringData = { password: "first", "ssh-privatekey": "KEY", known_hosts: "HOSTS" };
  const secrets = "/api/v1/namespaces/kube-system/secrets";
  const { metadata } = await fixture.create(secrets, { metadata: { generateName: "nas-" }, stringData });
  const claims = { selector: { matchLabels: { backup: "yes" } } };
  const spec = { repository: "sftp://pi@nas:2222//srv/backups", secretName: metadata.name, claims };
  await fixture.create(schedulesPath, { metadata: { name: "nas" }, spec });
}

/** Releases the claims, and opens the form for a restore in a new tab. */
async function openRestore(claim: string, options: { readonly hasPod: boolean }): Promise<void> {
  await page.close();
  const metadata = { annotations: null };
  for (const name of claimNames) {
    const path = `${shopPath}/persistentvolumeclaims/${name}`;
    await fixture.https.fleet.send("PATCH", path, { metadata }, "application/merge-patch+json");
  }
  await fixture.https.fleet.send("DELETE", podPath, { gracePeriodSeconds: 0 });
  if (options.hasPod) await addTillPod(fixture);
  await openTab(token, `#/backups/restore/shop/${claim}`);
}

/** Runs the leader's operations on claims until the test ends. */
function lead(): void {
  const { fleet } = fixture.https;
  const leading = new AbortController();
  const ticking = setInterval(() => fleet.clock.advance(100), 100);
  leadOrders(fleet, leading.signal);
  onTestFinished(() => {
    clearInterval(ticking);
    leading.abort(new Error("the test is over"));
  });
}

/** Lets a policy refuse the deletion of pods until the test ends. */
async function forbidStoppingPods(): Promise<void> {
  const group = "/apis/admissionregistration.k8s.io/v1";
  const resourceRules = [{ apiGroups: [""], apiVersions: ["v1"], operations: ["DELETE"], resources: ["pods"] }];
  const metadata = { name: "keep" };
  const spec = { matchConstraints: { resourceRules }, validations: [{ expression: "false" }] };
  await fixture.create(`${group}/validatingadmissionpolicies`, { metadata, spec });
  const binding = { policyName: "keep", validationActions: ["Deny"] };
  await fixture.create(`${group}/validatingadmissionpolicybindings`, { metadata, spec: binding });
  onTestFinished(async () => {
    await fixture.https.fleet.send("DELETE", `${group}/validatingadmissionpolicybindings/keep`);
  });
}

async function sendForm(verb: string): Promise<void> {
  await button(verb).click();
  await page.getByRole("heading", { level: 1, name: "Backups", exact: true }).waitFor();
}

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  sampleFleet(fixture, 3, 1);
  await fillBackups(fixture);
  browser = await Browser.open();
  token = await fixture.token("administrator", mayDoAll);
  await openTab(token, "#/backups");
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
});

it("sets up a schedule only when its password is stored elsewhere, and keeps that password meanwhile", async () => {
  await fixture.https.fleet.send("DELETE", `${schedulesPath}/nas`);
  await openTab(token, "#/backups/new");
  await page.getByLabel("Name", { exact: true }).fill("nas");
  await page.getByText("SFTP server").click();
  await page.getByLabel("User and server").fill("pi@nas:2222");
  await page.getByLabel("Folder on the server").fill("/srv/backups");
  await page.getByText("Paste the private key.").waitFor();
  await page.getByLabel("Private key").fill("KEY\n");
  await page.getByLabel("The server's keys").fill("HOSTS");
  await page.getByLabel("Only claims with these labels").fill("backup=yes");
  await page.getByText("Keep the password outside the fleet, and confirm").waitFor();
  const password = await page.getByLabel("Password of the backups").inputValue();
  await go("#/storage");
  await page.getByRole("heading", { name: "Storage" }).waitFor();
  await go("#/backups/new");
  await page.getByLabel("I have stored the password").check();
  await sendForm("Set up backups");
  expect(password).toMatch(/^(\w{5}-){4}\w{5}$/);
  expect(await readSchedule("nas")).toMatchObject({
    spec: { repository: "sftp://pi@nas:2222//srv/backups", claims: { selector: { matchLabels: { backup: "yes" } } } },
    secret: { password, "ssh-privatekey": "KEY", known_hosts: "HOSTS" },
  });
});

it("keeps the password when the place changes, and never overwrites it", async () => {
  await resetNasSchedule();
  const before = await readSchedule("nas");
  await openTab(token, "#/backups/change/nas");
  await page.getByText("S3 bucket").click();
  await page.getByLabel("Address of the bucket").fill("https://s3.example/bucket");
  await page.getByLabel("Access key ID").fill("id");
  await page.getByLabel("Secret access key").fill("secret");
  await page.getByLabel("Only claims with these labels").fill("");
  await sendForm("Save");
  const moved = await readSchedule("nas");
  expect([moved.spec.repository, moved.spec.claims]).toEqual(["s3:https://s3.example/bucket", undefined]);
  expect(moved.secret).toMatchObject({ ...before.secret, "access-key-id": "id" });

  await go("#/backups/change/nas");
  await page.getByLabel("Set another password").check();
  await page.getByLabel("Password of the backups").fill("another");
  await page.getByLabel("I have stored the password").check();
  await sendForm("Save");
  expect((await readSchedule("nas")).secret).toEqual({ ...moved.secret, password: "another" });
  const former = await read(`/api/v1/namespaces/kube-system/secrets/${before.spec.secretName}`);
  expect(atob(former.data.password)).toBe(before.secret["password"]);
});

it("lets the application go on with its data if a pod may not be stopped", async () => {
  await openRestore("orders", { hasPod: true });
  const effects = await page.getByRole("list", { name: "What will happen" }).textContent();
  expect(effects).toMatch(/1 pod will be stopped.*till-1 on pi-2.*shop\/orders and shop\/pictures.*orders-aside-pi-2/s);
  await forbidStoppingPods();
  lead();
  await button("Stop and restore").click();
  await page.getByRole("alert").getByText("till-1 cannot be stopped").waitFor();
  await expect.poll(readHolds, patiently).toEqual([undefined, undefined]);
  await button("Back to the form").click();
  await page.getByRole("list", { name: "What will happen" }).waitFor();
});

/** Starts the restore of the application with its pod, and resolves once the leader stops that pod. */
async function startRestore(): Promise<void> {
  await openRestore("orders", { hasPod: true });
  lead();
  await page.getByRole("list", { name: "What will happen" }).waitFor();
  await button("Stop and restore").evaluate((element) => [element.click(), element.click()]);
  await expect.poll(async () => (await read(podPath)).metadata.deletionTimestamp, patiently).toBeDefined();
}

/** Plays the board, which ends the pod and then brings the data. `meanwhile` runs while the claims wait for it. */
async function finishRestore(meanwhile: () => Promise<unknown>): Promise<void> {
  await fixture.https.fleet.send("DELETE", podPath, { gracePeriodSeconds: 0 });
  await expect.poll(readHolds, patiently).toEqual(claimNames.map(() => "restoring from backup nightly/3f9a01c2"));
  await meanwhile();
  const metadata = { annotations: { "bramble.io/restored": "<b>done</b>" } };
  for (const name of claimNames) {
    const path = `${shopPath}/persistentvolumeclaims/${name}`;
    await fixture.https.fleet.send("PATCH", path, { metadata }, "application/merge-patch+json");
  }
  await expect.poll(readHolds, patiently).toEqual([undefined, undefined]);
  await expect
    .poll(async () => (await read(`${shopPath}/persistentvolumeclaims/orders`)).spec.operation, patiently)
    .toBeUndefined();
}

it("goes on with a restore whose tab was closed, and says so in the next one", async () => {
  await startRestore();
  await openTab(token, "#/workloads/shop/deployments/till");
  const claim = page.getByRole("article", { name: "Claim orders" });
  await finishRestore(() =>
    claim.getByText("from the backup 3f9a01c2 is under way. Its application cannot start").waitFor(),
  );
});

it("follows a restore through a short loss of the voter", async () => {
  await startRestore();
  await finishRestore(async () => {
    const lost = page.waitForEvent("requestfailed");
    await page.route(/shop\/persistentvolumeclaims\/orders\??$/, (route) => route.abort(), { times: 2 });
    await lost;
  });
  await page.getByRole("heading", { name: "The restore is finished" }).waitFor();
  await page.getByText("The claim pictures is restored: <b>done</b>.").waitFor();
});

it("changes nothing if another pod would stop than the page has said", async () => {
  await openRestore("pictures", { hasPod: false });
  await page.getByText("nothing stops").waitFor();
  await addTillPod(fixture);
  await button("Stop and restore").click();
  await page.getByText("Nothing was changed, because the effects would now differ").waitFor();
  expect(await readHolds()).toEqual([undefined, undefined]);
});

it("says that an application's claims are unknown if the application cannot be read", async () => {
  await page.route("**/deployments/till", (route) => route.abort());
  await go("#/workloads/shop/deployments/till");
  await page.getByRole("region", { name: "Data safety" }).getByText("its claims are unknown").waitFor();
  await page.unroute("**/deployments/till");
});

it("does not call a restore finished while its new claim has no volume", async () => {
  const path = `${shopPath}/persistentvolumeclaims/orders-backup-3f9a01c2`;
  await openRestore("orders", { hasPod: false });
  await page.getByText("Beside it", { exact: true }).click();
  await page.getByText("Nothing stops, and the present data").waitFor();
  expect(await isDisabledByReconnect()).toBe(false);
  await button("Restore into a new claim").click();
  await page.getByRole("heading", { name: "The restore waits until each claim has a volume" }).waitFor();
  await fixture.https.fleet.send("PATCH", path, { metadata: { annotations: null } }, "application/merge-patch+json");
});

it("names the loss with a board, asks for a copy, and gives a restore up", async () => {
  await go("#/storage");
  await page.getByRole("link", { name: "wiki" }).click();
  await page.getByText("If the card or disk of pi-2 dies, you lose all of this data.").waitFor();
  await button("Give up").click();
  await page.getByRole("dialog").getByRole("button", { name: "Give up" }).click();
  await expect.poll(() => readHold("wiki"), patiently).toBeUndefined();
  await button("Keep a copy on another board").click();
  await page.getByRole("dialog").getByRole("button", { name: "Keep a copy" }).click();
  await page.getByText("A copy of wiki is requested.").waitFor();
  const { metadata } = await read(`${shopPath}/persistentvolumeclaims/wiki`);
  expect(metadata.annotations["bramble.io/copies"]).toBe("1");
});

it("does not delete a claim with data of its own when its restore from another claim is given up", async () => {
  const path = `${shopPath}/persistentvolumeclaims/wiki`;
  const annotations = restoreAnnotations({ schedule: "nightly", backup: "3f9a01c2", source: "orders" });
  await fixture.https.fleet.send("PATCH", path, { metadata: { annotations } }, "application/merge-patch+json");
  await go("#/backups");
  await page.getByRole("heading", { level: 1, name: "Backups", exact: true }).waitFor();
  await button("Give up").click();
  await page.getByRole("dialog").getByRole("button", { name: "Give up" }).click();
  await expect.poll(() => readHold("wiki"), patiently).toBeUndefined();
  const { name, deletionTimestamp } = (await read(path)).metadata;
  expect([name, deletionTimestamp]).toEqual(["wiki", undefined]);
});

it("says that a claim's board is removed, and deletes data that was put aside", async () => {
  const name = "wiki-aside-gone-1";
  const path = `${shopPath}/persistentvolumeclaims`;
  const { spec } = await read(`${path}/wiki`);
  await fixture.create(path, { metadata: { name, annotations: { "bramble.io/aside-of": "wiki" } }, spec });
  fixture.say(
    { about: "claim", namespace: "shop", name },
    { phase: "Bound", node: "gone", created: "2026-01-01T00:00:00Z" },
  );
  await go(`#/storage/shop/${name}`);
  await page.getByText("The data was on gone, which is removed.").waitFor();
  expect(await button("Keep a copy on another board").count()).toBe(0);
  await button("Delete").click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await page.getByText(`${name} is deleted.`).waitFor();
  await expect.poll(async () => (await read(`${path}/${name}`)).reason, patiently).toBe("NotFound");
});

it("says that a claim's data is missing, offers Restore, and shows all of an advice", async () => {
  const claim = { phase: "Bound", node: "pi-2", isMissing: true, created: "2026-01-01T00:00:00Z" };
  fixture.say({ about: "claim", namespace: "shop", name: "absent" }, claim);
  await go("#/storage/shop/absent");
  await page.getByText("Its data is missing").waitFor();
  await page.getByRole("link", { name: "Restore", exact: true }).waitFor();
  expect(await page.getByText("If the card or disk").count()).toBe(0);
  const advice = "Look at it with `bramble volume save`, and delete it once you have all.";
  const problem = { severity: "warning", title: "Aside", advice, command: "bramble volume save", since: claim.created };
  fixture.say({ about: "attention", id: "aside" }, problem);
  await go("#/attention");
  await page.getByText(advice).waitFor();
});

it("shows another fleet's backups, with the command for the whole and a restore of an application's data", async () => {
  const backups = backupAnswers[backupListPath].backups.map((backup) => ({ ...backup, timeMs: 0 }));
  await page.route(`**${backupListPath}`, (route) => route.fulfill({ json: { authority: "new", backups } }));
  await go("#/backups");
  const notice = page.getByRole("region", { name: "Backups of another fleet" });
  await notice.getByText(/bramble backup restore fleet --repository .* --backup 3f9a01c2/).waitFor();
  const link = notice.getByRole("link", { name: "Restore shop/orders, shop/pictures" });
  expect(await link.getAttribute("href")).toBe("#/backups/restore/shop/orders/nightly/3f9a01c2");
  await openTab(token, "#/");
});

it("offers the backups of a suspended schedule that has never run, and keeps its Secret when it is deleted", async () => {
  const path = `${schedulesPath}/nas`;
  await resetNasSchedule();
  await go("#/backups");
  const { spec } = await readSchedule("nas");
  await fixture.https.fleet.send("PATCH", path, { spec: { suspend: true } }, "application/merge-patch+json");
  const card = page.getByRole("region", { name: "nas" });
  await card.getByRole("link", { name: "Restore from 3f9a01c2" }).waitFor();
  await card.getByRole("button", { name: "Delete" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await card.waitFor({ state: "detached" });
  expect((await read(`/api/v1/namespaces/kube-system/secrets/${spec.secretName}`)).data).toHaveProperty("password");
});

it("offers no action to a user who may only look", async () => {
  const mayLook = [{ apiGroups: ["*"], resources: ["*"], verbs: ["get", "list", "watch"] }];
  await openTab(await fixture.token("viewer", mayLook), "#/backups");
  const card = page.getByRole("region", { name: "nightly" });
  await card.locator("button[title]", { hasText: "Back up now" }).waitFor();
  expect(await card.locator("a, button:enabled").count()).toBe(0);
  await go("#/backups/restore/shop/orders");
  await page.getByText("Your roles do not allow this.").waitFor();
});

const merge = (path: string, body: object) =>
  fixture.https.fleet.send("PATCH", path, body, "application/merge-patch+json");
const tillPath = "/apis/apps/v1/namespaces/shop/deployments/till";

/** `till` may run only on pi-2, which has its claims and goes offline. pi-3 is online. */
async function strandTill(): Promise<void> {
  const { fleet } = fixture.https;
  await fleet.send("POST", "/api/v1/nodes", {
    metadata: { name: "pi-3", labels: { "kubernetes.io/hostname": "pi-3" } },
  });
  await merge("/api/v1/nodes/pi-3/status", { status: { conditions: [{ type: "Ready", status: "True" }] } });
  await merge("/api/v1/nodes/pi-2/status", { status: { conditions: [] } });
  fixture.say({ about: "node", node: "pi-2", what: "availability" }, "offline");
  for (const name of claimNames)
    await merge(`${shopPath}/persistentvolumeclaims/${name}`, { metadata: { annotations: null } });
  const nodeSelector = { "kubernetes.io/hostname": "pi-2" };
  const { metadata, spec } = (await merge(tillPath, { spec: { template: { spec: { nodeSelector } } } })).body;
  const ownedBy = (kind: string) => [
    { apiVersion: "apps/v1", kind, name: "till", uid: metadata.uid, controller: true },
  ];
  await fleet.send("POST", "/apis/apps/v1/namespaces/shop/replicasets", {
    metadata: { name: "till", ownerReferences: ownedBy("Deployment") },
    spec: { selector: spec.selector, template: spec.template },
  });
  await fleet.send("DELETE", podPath, { gracePeriodSeconds: 0 });
  await fixture.create(`${shopPath}/pods`, {
    metadata: { name: "till-1", ownerReferences: ownedBy("ReplicaSet") },
    spec: { ...spec.template.spec, nodeName: "pi-2" },
  });
}

it("leads from a refused restore to the form for the boards, and then allows it although the old pod remains", async () => {
  await strandTill();
  await openTab(token, "#/backups/restore/shop/orders");
  await page.getByLabel("Board that gets the data").selectOption("pi-3");
  await page.getByText("The application may run only on pi-2.").getByRole("link", { name: "shop/till" }).click();
  const card = page.getByRole("region", { name: "Boards", exact: true });
  await card.getByText("It may run only on pi-2.").waitFor();
  await button("Change the boards").click();
  await card.getByText(/The claim orders is on pi-2.*promote a copy or restore a backup/).waitFor();
  await card.getByRole("checkbox", { name: "pi-2" }).uncheck();
  await card.locator(".form-preview").getByText("Choose at least one board.").waitFor();
  await card.getByRole("checkbox", { name: "pi-3" }).check();
  await button("Save").click();
  await card.getByText("It may run only on pi-3.").waitFor();
  expect((await read(tillPath)).spec.template.spec.nodeSelector).toEqual({ "kubernetes.io/hostname": "pi-3" });
  await go("#/backups/restore/shop/orders");
  await page.getByLabel("Stop such pods anyway").check();
  await page.getByText("orders moves to pi-3, because pi-2 is not connected.").waitFor();
});

it("promotes the copies of an offline board after naming the loss, and a damaged one only on request", async () => {
  await strandTill();
  await openTab(token, "#/workloads/shop/deployments/till");
  const copy = { node: "pi-3", state: "Complete", ageMs: 300_000, isOnline: true };
  const claims = claimNames.map((name) => {
    const copies = [{ ...copy, ...(name === "pictures" && { damage: "1 file differs" }) }];
    return { namespace: "shop", name, node: "pi-2", offlineMs: 120_000, copies };
  });
  await page.route(`**${overviewPath}`, (route) =>
    route.fulfill({ json: { applications: [], attention: [], claims } }),
  );
  const volumePaths = claimNames.map((name) => `/api/v1/persistentvolumes/${name}`);
  const readRequests = () =>
    Promise.all(volumePaths.map(async (path) => (await read(path)).metadata.annotations?.["bramble.io/promote-to"]));
  await button("Promote a copy").click();
  await page.getByText("the copy of pictures on pi-3 is damaged (1 file differs)").waitFor();
  expect(await button("Promote").getAttribute("aria-disabled")).toBe("true");
  await page.getByLabel("Promote it anyway").check();
  await page.getByText(/Lost with pi-2: the changes of the \d minutes before it went offline/).waitFor();
  await page.getByText("The pod till-1 may not run on pi-3. To allow another board").waitFor();
  expect(await readRequests()).toEqual([undefined, undefined]);
  expect(await isDisabledByReconnect()).toBe(false);
  await button("Promote").click();
  await expect.poll(readRequests, patiently).toEqual(["pi-3", "pi-3"]);
  const annotations = { [copyPlanAnnotation]: JSON.stringify({ ...createInitialPlan("pi-3"), epoch: 2 }) };
  for (const path of volumePaths) await merge(path, { metadata: { annotations } });
  await page.getByText("The volumes of orders, pictures are on pi-3 now").waitFor();
  expect(await readRequests()).toEqual([undefined, undefined]);
});

describe("a claim's files", () => claimFilesTests(() => ({ fixture, browser })));
