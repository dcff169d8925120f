/** The YAML editor, the page of git sources, and the origin of objects, against a real API server. */
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import { Browser, signIn, violations, type WatchedPage } from "./browser.ts";
import { readEditorText } from "./editor-text.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { fillSources, greeterPath, sourcesPath } from "./pages/source-pages.ts";

let fixture: FixtureFleet;
let browser: Browser;
let watched: WatchedPage;
let page: Page;
let token: string;

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  await fillSources(fixture);
  token = await fixture.token("owner", mayDoAll);
  browser = await Browser.open();
  watched = await browser.page();
  ({ page } = watched);
  await signIn(page, fixture.url, token);
  await page.getByRole("button", { name: "Sign out" }).waitFor();
});
afterEach(async () => expect([...watched.complaints, ...(await violations(page))]).toEqual([]));
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
});

const fromGit = "Comes from git: farm, apps/greeter.yaml, commit 3f9c21d07a.";
const open = (hash: string) => page.goto(`${fixture.url}${hash}`);
const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
const get = async (path: string) => (await fixture.https.fleet.get(path)).body;
const patch = (path: string, body: object) =>
  fixture.https.fleet.send("PATCH", path, body, "application/merge-patch+json");
const editor = () => page.getByRole("textbox", { name: "Manifest" });
const replaceText = async (old: string, text: string) =>
  editor().fill((await readEditorText(editor())).replace(old, text));

describe("an object from git", () => {
  it("names its file and commit on its page, and before a button whose effect git would take back", async () => {
    await open("#/configmaps/default/greeter");
    await page.getByRole("note").getByText("farm, apps/<b>settings</b>.yaml, commit").waitFor();
    await open("#/workloads/default/deployments/greeter");
    await page.getByRole("note").getByText(fromGit).waitFor();
    const warnings = [];
    for (const button of ["Scale", "Stop", "Delete", "Restart"]) {
      await click(button);
      warnings.push((await page.getByRole("dialog").textContent())?.includes(fromGit));
      await page.getByRole("dialog").getByRole("button", { name: "Cancel" }).click();
    }
    expect(warnings).toEqual([true, true, true, false]);
  });

  it("warns in the preview of a form, before anything is changed", async () => {
    const before = await get(greeterPath);
    await click("Change the image of greeter");
    await page.getByLabel("New image").fill("bramble/hello:2");
    await page.getByRole("form", { name: "Save" }).getByText(`${fromGit} The source takes back changes`).waitFor();
    await click("Cancel");
    expect(await get(greeterPath)).toEqual(before);
  });

  it("warns before a rollback", async () => {
    const { metadata, spec } = await get(greeterPath);
    const { uid } = metadata;
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name: "greeter", uid, controller: true }];
    for (const revision of ["1", "2"]) {
      const annotations = { "deployment.kubernetes.io/revision": revision };
      await fixture.create("/apis/apps/v1/namespaces/default/replicasets", {
        metadata: { name: `greeter-${revision}`, annotations, ownerReferences },
        spec: { selector: spec.selector, template: spec.template },
      });
    }
    const topic = { about: "workload", namespace: "default", resource: "deployments", name: "greeter" } as const;
    fixture.say(topic, sampleWorkload({ uid }));
    await page.getByText("Revisions", { exact: true }).click();
    await click("Roll back");
    await page.getByRole("dialog").getByText(fromGit).waitFor();
    await click("Cancel");
  });
});

describe("the editor", () => {
  it("shows an object without its defaults, and writes nothing if the text is unchanged", async () => {
    const before = await get(greeterPath);
    await open("#/apply/default/deployments/greeter");
    await page.getByRole("note").getByText(fromGit).waitFor();
    await editor().getByText("GREETING").waitFor();
    expect(await readEditorText(editor())).not.toMatch(/status|managedFields|termination|strategy|annotations|Policy/);
    await click("Apply");
    await page.getByRole("list", { name: "Applied changes" }).getByText("unchanged").waitFor();
    expect(await get(greeterPath)).toEqual(before);
  });

  it("marks the line of a mistake, and lets Tab leave", async () => {
    await replaceText("replicas: 1", "replicas: many");
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    expect(await page.locator(".cm-faulty").textContent()).toBe("  replicas: many");
    await click("Discard my changes");
    await editor().getByText("replicas: 1").waitFor();
  });

  it("keeps the text while the voter is away and the session ends, and merges it with another change", async () => {
    await replaceText("value: hi", "value: moin");
    await page.route("**/apis/**", (route) => route.abort());
    await click("Apply");
    await page.getByText("The voter is unreachable").waitFor();
    await page.unrouteAll();
    await page.route(`**${greeterPath}`, (route) => route.fulfill({ status: 401 }));
    await click("Apply");
    await page.getByLabel("Token").fill(token);
    await page.unrouteAll();
    await patch(greeterPath, { spec: { replicas: 3 } });
    await click("Sign in");
    await editor().getByText("moin").waitFor();
    await click("Apply");
    await page.getByRole("list", { name: "Applied changes" }).getByText(fromGit).waitFor();
    expect(await get(greeterPath)).toMatchObject({
      metadata: { annotations: { "bramble.io/source": "default/farm" } },
      spec: { replicas: 3, template: { spec: { containers: [{ env: [{ value: "moin" }] }] } } },
    });
    await editor().getByText("replicas: 3").waitFor();
  });

  it("overwrites another change of the same field only on request", async () => {
    await replaceText("replicas: 3", "replicas: 4");
    await patch(greeterPath, { spec: { replicas: 6 } });
    await click("Apply");
    await page.getByText("Somebody has changed spec.replicas since you opened").waitFor();
    expect((await get(greeterPath)).spec.replicas).toBe(6);
    await click("Overwrite");
    await page.getByRole("list", { name: "Applied changes" }).getByText("spec.replicas").waitFor();
    expect((await get(greeterPath)).spec.replicas).toBe(4);
  });

  it("deploys a pasted Compose file with a .env that is opened afterwards", async () => {
    await open("#/deploy/compose");
    await page.getByRole("textbox", { name: "Compose file" }).fill("services:\n  pump:\n    image: pump:$TAG\n");
    const buffer = Buffer.from("TAG=3\r\n");
    await page.getByLabel("Open files").setInputFiles({ name: ".env", mimeType: "text/plain", buffer });
    await page.getByText("With .env").waitFor();
    await click("Apply");
    await page.getByText("The project needs a name of its own").waitFor();
    await page.getByLabel("Project name").fill("well");
    await click("Apply");
    await page.getByRole("link", { name: "Deployment pump" }).waitFor();
    const { spec } = await get("/apis/apps/v1/namespaces/well/deployments/pump");
    expect(spec.template.spec.containers[0].image).toBe("pump:3");
  });

  it("explains a conflict with a value that somebody else has set", async () => {
    const containers = [{ name: "pump", image: "pump:4" }];
    const path = "/apis/apps/v1/namespaces/well/deployments/pump?fieldManager=bramble-dashboard";
    await patch(path, { spec: { template: { spec: { containers } } } });
    await click("Preview changes");
    await page.getByText("image: another value was set in the dashboard.").waitFor();
  });

  it("leaves a Secret that an old pod uses, and refuses to lose unkept data, as the command does", async () => {
    const { fleet } = fixture.https;
    const place = "/api/v1/namespaces/mill";
    const applyService = async (service: string) => {
      await page.getByRole("textbox", { name: "Compose file" }).fill(`name: mill\nservices: {db: ${service}}`);
      await click("Apply");
    };
    await applyService("{image: db:1, environment: [PASSWORD=$TAG]}");
    await page.getByRole("link", { name: "Deployment db" }).waitFor();
    await fleet.send("POST", `${place}/serviceaccounts`, { metadata: { name: "default" } });
    const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "db-abc", uid: "1", controller: true };
    const labels = { "pod-template-hash": "abc", "app.kubernetes.io/name": "db" };
    await fleet.send("POST", `${place}/pods`, {
      metadata: { name: "old", labels, ownerReferences: [owner] },
      spec: { containers: [{ name: "db", image: "db", envFrom: [{ secretRef: { name: "db-environment" } }] }] },
    });

    await applyService("{image: db:2}");
    await page.getByText("secret/db-environment stays for the pod old").waitFor();
    expect((await fleet.get(`${place}/secrets/db-environment`)).status).toBe(200);

    const condition = { type: "bramble.io/ImageVolumesKept", status: "False", reason: "StartedWithoutClaims" };
    await patch(`${place}/pods/old/status`, { status: { conditions: [{ ...condition, message: "it is lost" }] } });
    await applyService("{image: db:3}");
    await page.getByText("db would be restarted, but it is lost").waitFor();
    const { spec } = await get("/apis/apps/v1/namespaces/mill/deployments/db");
    expect(spec.template.spec.containers[0].image).toBe("db:2");
  });

  it("keeps a .env that is opened before its Compose file, but not for the next project", async () => {
    const openFile = (name: string, text: string) =>
      page.getByLabel("Open files").setInputFiles({ name, mimeType: "text/plain", buffer: Buffer.from(text) });
    const openProject = async (name: string) => {
      await openFile("compose.yaml", `name: ${name}\nservices:\n  pump:\n    image: pump:$TAG\n`);
      await page.getByRole("textbox", { name: "Compose file" }).getByText(name).waitFor();
    };
    await open("#/deploy/compose");
    await openProject("brook");
    await openFile(".env", "TAG=4\n");
    await page.getByText("With .env").waitFor();
    await openProject("pond");
    expect(await page.getByText("With .env").count()).toBe(1);
    await openProject("lake");
    expect(await page.getByText("With .env").count()).toBe(0);
  });

  it("deploys a Compose file into the user's namespace if the user may not create one", async () => {
    const { page: limited } = await browser.page();
    const rules = [
      { apiGroups: ["", "apps", "networking.k8s.io"], resources: ["*"], verbs: ["*"] },
      { apiGroups: ["bramble.io"], resources: ["projects"], verbs: ["*"] },
    ];
    await signIn(limited, `${fixture.url}#/deploy/compose`, await fixture.token("limited", rules, ["default"]));
    await limited.getByText("You see the namespace").waitFor();
    await limited.getByRole("textbox", { name: "Compose file" }).fill("name: barn\nservices: {fan: {image: fan:1}}");
    await limited.getByRole("button", { name: "Apply", exact: true }).click();
    await limited.getByText("the project runs in the namespace default").waitFor();
    await limited.getByRole("link", { name: "Deployment fan" }).waitFor();
    expect((await get("/apis/apps/v1/namespaces/default/deployments/fan")).metadata.name).toBe("fan");
    await limited.close();
  });
});

describe("the page of sources", () => {
  it("accepts a held commit, suspends a source, and changes its branch and token", async () => {
    await open("#/sources");
    const shop = page.getByRole("region", { name: "shop in default" });
    await shop.getByRole("button", { name: "Accept" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Accept" }).click();
    await shop.getByRole("button", { name: "Suspend" }).click();
    await shop.getByText("Suspended").waitFor();
    await shop.getByRole("button", { name: "Change" }).click();
    await shop.getByLabel("Branch").fill("next");
    await shop.getByLabel("Token").fill("s3cret");
    await click("Save");
    await page.getByText("shop is changed.").waitFor();
    expect(await get(`${sourcesPath}/shop`)).toMatchObject({
      metadata: { annotations: { "bramble.io/accept": "77aa0b12cd" } },
      spec: { suspend: true, git: { branch: "next", path: "apps", secretName: "shop-git" } },
    });
    expect((await get("/api/v1/namespaces/default/secrets/shop-git")).data).toEqual({ token: btoa("s3cret") });
  });

  it("does not overwrite credentials that another source uses", async () => {
    const secrets = "/api/v1/namespaces/default/secrets";
    await fixture.create(secrets, { metadata: { name: "hay-git" }, stringData: { token: "old" } });
    const spec = { git: { url: "https://git.example.com/a.git", secretName: "hay-git" }, serviceAccountName: "git" };
    for (const name of ["hay", "oats"]) await fixture.create(sourcesPath, { metadata: { name }, spec });
    const enterToken = async (name: string) => {
      const card = page.getByRole("region", { name: `${name} in default` });
      await card.getByRole("button", { name: "Change" }).click();
      await card.getByLabel("Token").fill("new");
    };
    await open("#/sources");
    await enterToken("hay");
    await page.getByText("Other sources use the Secret hay-git, too: oats.").waitFor();
    await click("Cancel");
    await enterToken("oats");
    await click("Save");
    await page.getByText("oats is changed.").waitFor();
    expect((await get(`${sourcesPath}/oats`)).spec.git.secretName).toBe("oats-git");
    const tokens = [(await get(`${secrets}/hay-git`)).data.token, (await get(`${secrets}/oats-git`)).data.token];
    expect(tokens.map(atob)).toEqual(["old", "new"]);
  });

  it("gives a repository the whole fleet", async () => {
    await open("#/sources/new");
    await page.getByLabel("Address").fill("https://git.example.com/estate.git");
    await page.getByLabel("Namespace", { exact: true }).fill("estate");
    await page.getByLabel("Rights of the repository").selectOption("fleet");
    await click("Add repository");
    await page.getByRole("region", { name: "estate in estate" }).getByRole("button", { name: "Remove" }).click();
    const binding = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/estate:estate-git";
    expect(await get(binding)).toMatchObject({
      roleRef: { name: "cluster-admin" },
      subjects: [{ kind: "ServiceAccount", namespace: "estate", name: "estate-git" }],
    });
    await click("Remove estate");
    await page.getByText("estate is removed.").waitFor();
  });

  it("uses an existing ServiceAccount, and removes neither it nor an application's Secret of a like name", async () => {
    const labels = { "app.kubernetes.io/managed-by": "bramble-dashboard" };
    await fixture.create("/api/v1/namespaces/default/secrets", { metadata: { name: "mill-git", labels } });
    await open("#/sources/new");
    await page.getByLabel("Address").fill("https://git.example.com/mill.git");
    await page.getByLabel("Rights of the repository").selectOption("existing");
    await page.getByRole("textbox", { name: "ServiceAccount" }).fill("owner");
    await click("Add repository");
    await page.getByRole("region", { name: "mill in default" }).getByRole("button", { name: "Remove" }).click();
    expect((await get(`${sourcesPath}/mill`)).spec.serviceAccountName).toBe("owner");
    await click("Remove mill");
    await page.getByText("mill is removed.").waitFor();
    expect((await get("/api/v1/namespaces/default/serviceaccounts/owner")).kind).toBe("ServiceAccount");
    expect((await get("/api/v1/namespaces/default/secrets/mill-git")).kind).toBe("Secret");
  });

  it("lets a user of one namespace add a repository there, and remove it", async () => {
    await click("Sign out");
    await signIn(page, `${fixture.url}#/sources/new`, await fixture.token("tenant", mayDoAll, ["default"]));
    await page.getByLabel("Address").fill("https://me:secret@git.example.com/barn.git");
    await page.getByText("must not contain a user or password").waitFor();
    await page.getByLabel("Address").fill("https://git.example.com/barn.git");
    expect(await page.getByRole("option", { name: "Manage the whole fleet" }).count()).toBe(0);
    await page.getByLabel("Namespace", { exact: true }).fill("barn");
    await page.getByText("Your roles do not allow this.").waitFor();
    await page.getByLabel("Namespace", { exact: true }).fill("default");
    await page.getByRole("option", { name: "Manage this namespace" }).waitFor({ state: "attached" });
    await click("Add repository");
    await page.getByRole("region", { name: "barn in default" }).getByRole("button", { name: "Remove" }).click();
    const binding = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings/barn-git";
    expect((await get(binding)).roleRef.name).toBe("edit");
    await click("Remove barn");
    await page.getByText("barn is removed.").waitFor();
  });

  it("offers no button to a user who may only look", async () => {
    await click("Sign out");
    const mayLook = [{ apiGroups: ["*"], resources: ["*"], verbs: ["get", "list", "watch"] }];
    await signIn(page, `${fixture.url}#/apply/default/deployments/greeter`, await fixture.token("guest", mayLook));
    await page.getByText("Your roles do not allow this.").waitFor();
    expect(await page.getByRole("main").getByRole("button").count()).toBe(0);
    await page.getByRole("link", { name: "Show the source" }).click();
    await page.getByRole("cell", { name: "apps/greeter.yaml" }).waitFor();
    expect(await page.getByRole("main").getByRole("button").count()).toBe(0);
  });
});
