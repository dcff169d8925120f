/** Deploying from an image, and a new fleet's first steps, in Chromium against a real API server. */

import { readFile } from "node:fs/promises";
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { apiPath, resourceOfKind } from "#api/api-path.ts";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { setWorkloadStopped } from "#api/rules/stopped-workload.ts";
import { ApiClient } from "#client/api-client.ts";
import { formApplications } from "#migrations/steps/06-form-applications.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { administrator as administratorIdentity } from "#test/support/apiserver/test-api.ts";
import { sampleStatus, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import { readFormObjects } from "#test/support/form-objects.ts";
import { encodeKeptFiles } from "#test/support/kept-files.ts";
import { Browser, signIn, type WatchedPage } from "./browser.ts";
import { FixtureFleet, mayDoAll, mayReadPods } from "./fixture-fleet.ts";
import { sampleFleet } from "./sample-fleet.ts";

const core = "/api/v1/namespaces";
const apps = "/apis/apps/v1/namespaces";
const hello = { about: "workload", namespace: "default", resource: "daemonsets", name: "hello" } as const;

let fixture: FixtureFleet;
let browser: Browser;
let administrator: string;
let watched: WatchedPage;

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  sampleFleet(fixture, 1, 0);
  fixture.say(hello, undefined);
  browser = await Browser.open();
  administrator = await fixture.token("administrator", mayDoAll);
});
afterEach(async () => {
  expect(watched.complaints).toEqual([]);
  await watched.page.close();
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
});

async function open(token: string, hash = ""): Promise<Page> {
  watched = await browser.page();
  await signIn(watched.page, `${fixture.url}${hash}`, token);
  return watched.page;
}

const read = (path: string) => fixture.https.fleet.send("GET", path);
const field = (label: string) => watched.page.getByLabel(label, { exact: true });
const findSteps = () => watched.page.getByRole("region", { name: "First steps" });

const button = (name: string) => watched.page.getByRole("button", { name, exact: true });
const waitForPreview = (text: string) => watched.page.locator(".form-preview").getByText(text).first().waitFor();

async function edit(name: string): Promise<void> {
  await watched.page.goto(`${fixture.url}#/deploy/edit/default/deployments/${name}`);
  await button("Save").waitFor();
}

async function save(name: string): Promise<void> {
  await button("Save").click();
  await watched.page.getByRole("heading", { name, level: 1, exact: true }).waitFor();
}

/** Stops a workload as the button does. A plain patch would own the replicas, and conflict with the next apply. */
async function stop(path: string): Promise<void> {
  await setWorkloadStopped((await read(path)).body, true, async (patch, manager) => {
    const url = `${path}?fieldManager=${manager}`;
    return (await fixture.https.fleet.send("PATCH", url, patch, "application/merge-patch+json")).body;
  });
}

/** Lists the names of an application's Services, and then the hosts of its Ingresses. */
async function listNetworkObjects(name: string): Promise<readonly string[]> {
  const lists = ["services", "ingresses"].map((resource) =>
    read(`${apiPath({ resource, namespace: "default" })}?labelSelector=app.kubernetes.io/name=${name}`),
  );
  const items = (await Promise.all(lists)).flatMap(({ body }) => body.items);
  return items.map(({ metadata, spec }) => spec.rules?.[0].host ?? metadata.name);
}

async function deploy(name: string): Promise<void> {
  await watched.page.getByRole("button", { name: "Deploy" }).click();
  await watched.page.getByRole("heading", { name, level: 1 }).waitFor();
}

describe("the first steps", () => {
  it("show a user only the steps that the roles allow, and no Deploy button without the right", async () => {
    const rules = [
      ...mayReadPods,
      { apiGroups: ["", "apps"], resources: ["nodes", "deployments", "daemonsets"], verbs: ["list"] },
      { apiGroups: ["bramble.io"], resources: ["alertreceivers"], verbs: ["list", "create"] },
    ];
    const page = await open(await fixture.token("on-call", rules));
    await findSteps().waitFor();
    expect(await findSteps().getByRole("link").allTextContents()).toEqual(["Set up an alert"]);
    expect(await page.getByRole("link", { name: "Deploy" }).count()).toBe(0);
  });

  it("are ticked off from facts, and can be dismissed for good", async () => {
    const receiver = { metadata: { name: "phone" }, spec: { type: "webhook", url: "https://127.0.0.1:1/phone" } };
    await fixture.create("/apis/bramble.io/v1/alertreceivers", receiver);
    const page = await open(administrator);
    const listOpenSteps = () => findSteps().getByRole("link").allTextContents();
    await findSteps().waitFor();
    expect(await listOpenSteps()).toEqual(["Run an application", "Add a second board", "Set up a backup"]);
    sampleFleet(fixture, 2, 0);
    fixture.say(hello, sampleWorkload({ created: new Date().toISOString() }));
    await expect.poll(listOpenSteps, { timeout: 10_000 }).toEqual(["Set up a backup"]);
    await page.getByRole("button", { name: "Dismiss" }).click();
    await page.reload();
    await page.getByRole("link", { name: "Deploy" }).waitFor();
    expect(await listLoadedSteps(page)).toEqual([]);
    await page.evaluate("localStorage.clear()");
  });

  it("cost a fleet with an old application no request", async () => {
    sampleFleet(fixture, 2, 2);
    // The earlier logs of a missing application are offered once all messages have arrived.
    const page = await open(administrator, "#/workloads/default/deployments/missing");
    await page.getByRole("button", { name: "Show logs" }).waitFor();
    await page.goto(`${fixture.url}#/fleet`);
    await page.getByRole("link", { name: "Deploy" }).waitFor();
    expect(await listLoadedSteps(page)).toEqual([]);
  });
});

async function listLoadedSteps(page: Page): Promise<readonly string[]> {
  await page.waitForLoadState("networkidle");
  const urls = await page.evaluate<string[]>("performance.getEntriesByType('resource').map(({ name }) => name)");
  // The menu asks for one schedule, to know whether backups are used.
  return urls.filter((url) => /first-step|backupschedules(?!\?limit=1$)/.test(url));
}

// Each test waits for many previews, which takes two minutes on a loaded machine.
describe("the form for an image", { timeout: 300_000 }, () => {
  beforeAll(() => {
    sampleFleet(fixture, 2, 0);
  });

  it("finishes a deployment whose last request was lost, also after a reload", async () => {
    const kept = `${core}/default/secrets/default.torn-compose-file`;
    const topic = { about: "workload", namespace: "default", resource: "deployments", name: "torn" } as const;
    const page = await open(administrator, `#/deploy/image/${encodeURIComponent("example/torn:1")}`);
    await field("Port in the container").fill("8091");
    await page.route(/-compose-file\?fieldManager/, (route) => route.abort("connectionreset"));
    await page.locator("button[type=submit][aria-disabled=false]").click();
    await page.getByText("Only a part of the change was made").waitFor();
    expect((await read(kept)).status).toBe(404);
    fixture.say(topic, sampleWorkload({ addresses: [`http://${sampleStatus().address}:8091`] }));
    await page.unrouteAll();
    await page.reload();
    await waitForPreview("The last attempt for torn did not finish");
    await deploy("torn");
    expect((await read(kept)).status).toBe(200);
    expect((await read(`${core}/default/services/torn`)).body.spec.ports).toMatchObject([{ port: 8091 }]);
    fixture.say(topic, undefined);
  });

  it("deploys every field, refuses the name while it is in use, and edits it without a stale object", async () => {
    const devices = "/apis/bramble.io/v1/devices";
    const device = await fixture.create(devices, { metadata: { name: "zigbee" }, spec: { path: "/dev/ttyS1" } });
    await fixture.setStatus(`${devices}/zigbee`, device, { nodes: ["pi-2"] });
    const page = await open(administrator, `#/deploy/image/${encodeURIComponent("example/notes:1")}`);
    await field("Port in the container").fill("30o0");
    await field("Port in the container").and(page.locator("[aria-invalid]")).waitFor();
    await field("Port in the container").fill("3000");
    await field("Host name").fill("notes.home.local");
    await page.getByText("do not find a name with several words").waitFor();
    await button("Use notes.local").click();
    await button("Add variable").click();
    await field("Variable").fill("WORD");
    await field("Secret").check();
    await field("Value").fill("<b>first</b>");
    await page.getByText("Folders, device and command").click();
    await button("Add folder").click();
    await field("Folder to keep").fill("/data");
    await field("Device").selectOption({ label: "zigbee, on pi-2" });
    await field("Command").fill("serve --fast");
    await field("Further settings").fill("mem_limt: 64m");
    await field("Further settings").and(page.locator("[aria-invalid]")).waitFor();
    await waitForPreview("did you mean mem_limit?");
    await field("Further settings").fill("mem_limit: 64m");
    expect(await page.evaluate("JSON.stringify([localStorage, sessionStorage])")).not.toContain("first<");
    await deploy("notes");
    const readContainers = async () =>
      (await read(`${apps}/default/deployments/notes`)).body.spec.template.spec.containers;
    const limits = { "devices.bramble.io/zigbee": "1", memory: "64Mi" };
    expect(await readContainers()).toMatchObject([
      { args: ["$(BRAMBLE_SECRET_1)", "$(BRAMBLE_SECRET_2)"], resources: { limits } },
    ]);
    const claim = await read(`${core}/default/persistentvolumeclaims/notes-data`);
    expect(claim.status).toBe(200);
    expect(await listNetworkObjects("notes")).toEqual(["notes", "notes-web-3000", "notes.local"]);

    await page.goto(`${fixture.url}#/deploy`);
    await field("Image").fill("example/notes:2");
    await waitForPreview("already has an application named notes");
    await button("Reset").click();

    await edit("notes");
    expect(await field("Value").inputValue()).toBe("<b>first</b>");
    await field("Value").fill("second");
    await field("Port in the container").fill("8080");
    await field("Host name").fill("diary.local");
    await save("notes");
    expect((await read(`${core}/default/secrets/notes-environment`)).body.data).toMatchObject({ WORD: btoa("second") });
    expect((await read(`${core}/default/services/notes`)).body.spec.ports).toMatchObject([
      { port: 3000, targetPort: 8080 },
    ]);
    expect(await listNetworkObjects("notes")).toEqual(["notes", "notes-web-8080", "diary.local"]);
    expect(await readContainers()).toMatchObject([{ ports: [{ containerPort: 8080 }], resources: { limits } }]);

    await stop(`${apps}/default/deployments/notes`);
    await edit("notes");
    await field("Host name").fill("");
    await waitForPreview("notes is stopped. Saving starts it.");
    await field("Reachable").selectOption("fleet");
    await button("Remove variable 1").click();
    await save("notes");
    expect(await listNetworkObjects("notes")).toEqual(["notes"]);
    expect((await read(`${core}/default/secrets/notes-environment`)).body.data).not.toHaveProperty("WORD");
    expect((await read(`${core}/default/persistentvolumeclaims/notes-data`)).body).toEqual(claim.body);
  });

  it("takes a docker run line, offers its files, and tells the later of two edits", async () => {
    const page = await open(administrator, "#/deploy");
    await page.getByText("Paste a docker run line").click();
    await field("docker run line").fill(
      "docker run -d --gpus all \\\n -e DB_PASSWORD=hunter2 -p 5433:5432 --name db postgres:17",
    );
    await button("Fill in the form").click();
    await page.getByText("--gpus is left out").waitFor();
    await page.locator("summary", { hasText: "Compose file" }).click();
    const download = page.waitForEvent("download");
    await button("Download compose.yaml").click();
    const file = await readFile(await (await download).path(), "utf8");
    expect(file).toContain("image: postgres:17");
    await deploy("db");
    expect(file + JSON.stringify((await read(`${apps}/default/deployments/db`)).body)).not.toContain("hunter2");

    await edit("db");
    await field("Image").fill("postgres:18");
    await waitForPreview("will change");
    const first = watched;
    await using _ = await open(administrator);
    await edit("db");
    await field("Value").fill("other");
    await save("db");
    watched = first;
    await button("Save").click();
    await waitForPreview("Somebody has changed db since you opened it");
    expect(await field("Image").inputValue()).toBe("postgres:18");
    await field("Overwrite the other change").check();
    await save("db");
    expect((await read(`${core}/default/secrets/db-environment`)).body.data).toEqual({ DB_PASSWORD: btoa("hunter2") });
  });

  it("asks before the form or the editor gives what the kept files of a namespace's user take", async () => {
    const page = await open(administrator, "#/deploy");
    await field("Image").fill("meter:1");
    await waitForPreview("will be created");
    await deploy("meter");
    const name = "default.meter-compose-file";
    const plant = (path: string) => {
      const file = `name: meter\nservices:\n  meter:\n    image: meter:1\n    devices: ["${path}:${path}"]\n`;
      const data = encodeKeptFiles({ "compose.yaml": file });
      return fixture.https.fleet.send(
        "PATCH",
        `${core}/default/secrets/${name}`,
        { data },
        "application/merge-patch+json",
      );
    };
    const listDevices = async () =>
      (await read("/apis/bramble.io/v1/devices")).body.items.map(({ spec }: Loose) => spec.path).join(" ");

    await plant("/dev/ttyS1");
    await edit("meter");
    await field("Image").fill("meter:2");
    await waitForPreview("gives the namespace's pods /dev/ttyS1 on every board");
    expect(await button("Save").getAttribute("aria-disabled")).toBe("true");
    await field("Give this to the users of the namespace").check();
    await waitForPreview("will be created");
    await save("meter");
    expect(await listDevices()).toContain("/dev/ttyS1");

    await plant("/dev/ttyS2");
    await page.goto(`${fixture.url}#/apply/default/secrets/${name}`);
    await page.getByText("/dev/ttyS2").waitFor();
    await button("Apply").click();
    await page.getByText("gives the namespace's pods /dev/ttyS2 on every board").waitFor();
    expect(await listDevices()).not.toContain("/dev/ttyS2");
    await button("Agree and apply").click();
    await expect.poll(listDevices).toContain("/dev/ttyS2");
    await page.getByText("removed", { exact: true }).first().waitFor();
  });

  it("names what a web page has done to a line, and shows viewers no variable", async () => {
    const page = await open(administrator, "#/deploy");
    await page.getByText("Paste a docker run line").click();
    await field("docker run line").fill("docker run –name books -e DB_PW=“hunter2” -v <path to books>:/books books:1");
    await button("Fill in the form").click();
    for (const note of [
      "–name is read as --name",
      "curly quotes in the variable DB_PW",
      "No board has <path to books>",
    ])
      await page.getByText(note).waitFor();
    expect(await page.getByText("The form has everything").count()).toBe(0);
    await field("Secret").uncheck();
    await deploy("books");
    expect(JSON.stringify((await read(`${apps}/default/deployments/books`)).body)).not.toContain("hunter2");
    expect((await read(`${core}/default/secrets/books-environment`)).body.data).toEqual({ DB_PW: btoa("hunter2") });
  });

  it("edits the applications of the earlier form, which keep their Services and claims", async () => {
    for (const object of ["diary", "plain"].flatMap(readFormObjects))
      await fixture.create(
        `${apiPath({ resource: resourceOfKind(object.kind), namespace: "default" })}?fieldManager=bramble-create`,
        object,
      );
    await formApplications.migrateState(new ApiClient(fixture.https.fleet.api.asTransport(administratorIdentity)));
    const service = (await read(`${core}/default/services/diary`)).body;
    const { uid } = (await read(`${apps}/default/deployments/diary`)).body.metadata;
    const page = await open(administrator);
    await edit("diary");
    await button("Remove port 2").click();
    await button("Remove variable 1").click();
    await field("Port in the container").fill("8080");
    await save("diary");
    const { metadata, spec } = (await read(`${apps}/default/deployments/diary`)).body;
    expect(metadata.uid).toBe(uid);
    expect(spec.template.spec).toMatchObject({
      containers: [{ ports: [{ containerPort: 8080 }], envFrom: [{ secretRef: { name: "diary-environment" } }] }],
      volumes: [{ persistentVolumeClaim: { claimName: "diary" } }],
    });
    expect((await read(`${core}/default/secrets/diary-environment`)).body.data).toMatchObject({
      WORD: btoa('it\'s "$secret"'),
    });
    expect((await read(`${core}/default/services/diary`)).body.spec).toEqual({
      ...service.spec,
      ports: [{ ...service.spec.ports[0], targetPort: 8080 }],
    });
    await edit("diary");
    await field("Image").fill("example/diary:2");
    await save("diary");

    const template = readFormObjects("plain").at(-1).spec.template;
    const pod = await fixture.create(`${core}/default/pods`, {
      ...template,
      metadata: { ...template.metadata, name: "plain-1" },
    });
    const condition = {
      type: "bramble.io/ImageVolumesKept",
      status: "False",
      message: "the data in /db is in no claim",
    };
    await fixture.setStatus(`${core}/default/pods/plain-1`, pod, { phase: "Running", conditions: [condition] });
    await edit("plain");
    await page.getByText("The data in /db is in no claim.").waitFor();
    await button("Remove port 1").click();
    await save("plain");
    expect((await read(`${core}/default/services/plain`)).status).toBe(404);
  });

  it("suggests loaded images, avoids a port that is taken, and leaves the objects of others alone", async () => {
    const spec = { type: "LoadBalancer", ports: [{ port: 80 }] };
    await fixture.create(`${core}/default/services`, { metadata: { name: "shop" }, spec });
    const image = "docker.io/library/shop:1";
    const build = { image, digest: `sha256:${"a".repeat(64)}`, size: 1, receivedBy: "pi-1" };
    await fixture.create("/apis/bramble.io/v1/loadedimages", {
      metadata: { name: loadedImageName(image) },
      spec: build,
    });
    const page = await open(administrator, "#/deploy");
    await page.locator('datalist option[value="shop:1"]').waitFor({ state: "attached" });
    await field("Image").fill("shop:1");
    await field("Port in the container").fill("80");
    await waitForPreview("Service shop exists already");
    await field("Name").and(page.locator("[aria-invalid]")).waitFor();
    await field("Name").fill("blog");
    await page.getByText("taken by the Service default/shop, so the application gets port 8080").waitFor();
    await deploy("blog");
    expect((await read(`${core}/default/services/blog`)).body.spec.ports).toMatchObject([
      { port: 8080, targetPort: 80 },
    ]);
  });

  it("serves the user of one namespace, and explains its Pod Security and quota", async () => {
    const labels = { "pod-security.kubernetes.io/enforce": "baseline" };
    await fixture.create(core, { metadata: { name: "team", labels } });
    const quotas = `${core}/team/resourcequotas`;
    await fixture.create(quotas, { metadata: { name: "small" }, spec: { hard: { "limits.memory": "1Gi" } } });
    const page = await open(await fixture.token("member", mayDoAll, ["team"]));
    await page.evaluate("localStorage.setItem('bramble.namespaces', 'team')");
    await page.getByRole("button", { name: "Sign out" }).waitFor();
    await page.reload();
    await page.getByRole("link", { name: "Deploy" }).click();
    await field("Image").fill("sensor");
    await page.getByText(/team would refuse.*must specify limits.memory/).waitFor();
    await fixture.https.fleet.send("DELETE", `${quotas}/small`);
    await field("Reachable").selectOption("host");
    await page.getByText(/violates PodSecurity/).waitFor();
    await field("Reachable").selectOption("fleet");
    await page.getByText("Chosen", { exact: true }).click();
    await field("Chosen boards").pressSequentially("pi-1, pi-2");
    await deploy("sensor");
    expect(JSON.stringify((await read(`${apps}/team/daemonsets/sensor`)).body.spec)).toContain('["pi-1","pi-2"]');
  });
});
