/** An application's whole life on its page, and Edit and Delete of other objects. They share the caller's fleet. */

import { appendFile } from "node:fs/promises";
import type { Page } from "playwright-core";
import { afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { templateVersion } from "#api/rules/deployment/template-text.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { makeDeployment } from "#test/support/client/objects.ts";
import { sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import { encodeKeptFiles } from "#test/support/kept-files.ts";
import { readEditorText } from "./editor-text.ts";
import type { FixtureFleet } from "./fixture-fleet.ts";
import {
  applyHandbook,
  askToDelete,
  fillHandbook,
  handbookHash,
  handbookServices,
  sayHandbookService,
} from "./pages/project-pages.ts";

type Stage = () => { readonly page: Page; readonly fixture: FixtureFleet };

const core = "/api/v1/namespaces/default";
const apps = "/apis/apps/v1/namespaces/default";
const network = "/apis/networking.k8s.io/v1/namespaces/default";
const handbookProject = "/apis/bramble.io/v1/namespaces/default/projects/default.handbook";
const patiently = { timeout: 20_000 };

function openTools(stage: Stage) {
  const button = (name: string) => stage().page.getByRole("button", { name, exact: true });
  const dialog = () => stage().page.getByRole("dialog");
  return {
    button,
    dialog,
    go: (hash: string) => stage().page.evaluate(`location.hash = ${JSON.stringify(hash)}`),
    read: async (path: string) => (await stage().fixture.https.fleet.get(path)).body,
    answer: (name: string) => dialog().getByRole("button", { name, exact: true }).click(),
  };
}

/** This fleet has no garbage collector, which takes the objects that have an owner. */
function isOfHandbook({ metadata: { name, labels, deletionTimestamp, ownerReferences } }: PlainObject): boolean {
  return (deletionTimestamp ?? ownerReferences) === undefined && JSON.stringify([name, labels]).includes("handbook");
}

export function applicationLifeTests(stage: Stage): void {
  const { button, dialog, go, read, answer } = openTools(stage);
  const readServices = () => Promise.all(handbookServices.map((name) => read(`${apps}/deployments/${name}`)));
  const readSpecs = async () => (await readServices()).map(({ spec }) => spec);
  const readStopped = async () => (await readServices()).map(hasStopOrder);
  /** Does the work of the leader, which this fleet lacks. */
  const addRevision = async (revision: number) => {
    const { fixture } = stage();
    const { apiVersion, kind, metadata, spec } = await read(handbookProject);
    const { current: _, ...applied } = spec;
    const replicated = (await readServices()).map((each) => ({
      name: each.metadata.name,
      version: templateVersion(each.spec.template),
    }));
    const template = { spec: { containers: [] } };
    const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true }];
    await fixture.create(`${apps}/controllerrevisions`, {
      metadata: { name: `handbook-${revision}`, labels: { [podProjectLabel]: metadata.name }, ownerReferences },
      revision,
      data: { spec: { template }, applied, replicated },
    });
    const patch = { spec: { current: { revision, template } } };
    await fixture.https.fleet.send("PATCH", handbookProject, patch, "application/merge-patch+json");
  };
  const listRemains = async () => {
    const kinds = ["services", "secrets", "configmaps", "persistentvolumeclaims"].map((each) => `${core}/${each}`);
    const paths = [
      handbookProject.replace(/\/[^/]+$/, ""),
      `${apps}/deployments`,
      `${network}/networkpolicies`,
      ...kinds,
    ];
    const lists = await Promise.all(paths.map((path) => read(path)));
    return lists.flatMap(({ kind, items }): string[] =>
      items.filter(isOfHandbook).map(() => kind.replace(/List$/, "")),
    );
  };

  describe("a Compose project of three services", () => {
    beforeAll(() => fillHandbook(stage().fixture));
    afterEach(() => stage().page.keyboard.press("Escape"));

    it("is one entry, with the worst verdict of its services", async () => {
      const { page, fixture } = stage();
      await sayHandbookService(fixture, "store", { verdict: { state: "Down", reason: "it keeps crashing" }, ready: 0 });
      await go("#/workloads");
      const row = page.locator("tr", { hasText: "handbook" });
      await row.getByText("store: it keeps crashing").waitFor();
      expect(await row.locator(".cell-ready").textContent()).toBe("2 / 3");
      expect(await page.getByRole("link", { name: "store", exact: true }).count()).toBe(0);
      await sayHandbookService(fixture, "store");
      await row.getByRole("link", { name: "handbook", exact: true }).click();
      expect(page.url()).toContain(handbookHash);
    });

    it("has its verdict, its buttons, its address and its log on the first screen of a phone, in that order", async () => {
      const { page } = stage();
      await page.setViewportSize({ width: 390, height: 700 });
      onTestFinished(() => page.setViewportSize({ width: 1280, height: 860 }));
      await page.getByRole("log").getByText("articles is ready").waitFor();
      await button("Back up").waitFor();
      const address = page.getByRole("link", { name: "http://handbook.local" });
      const parts = [page.locator(".head-verdict"), button("Restart"), address, page.getByRole("log")];
      const tops = await Promise.all(parts.map(async (part) => (await part.boundingBox())?.y ?? Number.NaN));
      expect(tops).toEqual(tops.toSorted((one, other) => one - other));
      expect(tops.at(-1)).toBeLessThan(520);
    });

    it("has one place for logs, which merges all boards, searches them, and tells of a lost one", async () => {
      const { page, fixture } = stage();
      const log = page.getByRole("log");
      const search = page.getByLabel("Search this log");
      await appendFile(fixture.logOf("search"), "<img src=x> is no markup\n");
      await expect.poll(() => log.textContent(), { timeout: 20_000 }).toContain("b1 search <img src=x> is no markup");
      await search.fill("store IS R");
      expect(await log.textContent()).toMatch(/^[\d:]+ b1 store store is ready\n$/);
      await page.getByRole("button", { name: "Search further back" }).click();
      await page.getByText("1 match in the last 10,000 lines").waitFor();
      await expect.poll(() => log.textContent()).toMatch(/^[\d:]+ b1 store store is ready\n$/);
      await search.fill("never written");
      await page.getByRole("button", { name: "Search further back" }).click();
      await page.getByText("No match in the last 10,000 lines").waitFor();
      fixture.board.unplug("it has no power");
      onTestFinished(() => fixture.board.plugIn());
      await page.getByRole("button", { name: "Follow again" }).click();
      const notice = page.getByText("The logs of b1 are missing: it has no power.");
      await notice.waitFor();
      fixture.board.plugIn();
      await notice.waitFor({ state: "detached" });
      await page.getByLabel("Log of", { exact: true }).selectOption("store-7d9f8c6b5-x2k4q on pi-1");
      await expect.poll(() => log.textContent(), { timeout: 20_000 }).toBe("store is starting\nstore is ready\n");
    });

    it("names a service's taken port, and the whole project when that service's Edit opens its file", async () => {
      const { page, fixture } = stage();
      await sayHandbookService(fixture, "store", { takenPorts: ["8200/TCP"] });
      await page.getByText("Another program has port 8200/TCP.").waitFor();
      await sayHandbookService(fixture, "store");
      await page.getByRole("table", { name: "Services of handbook" }).getByRole("link", { name: "store" }).click();
      await page.getByRole("heading", { name: "store", level: 1 }).waitFor();
      await page.getByRole("link", { name: "Edit", exact: true }).click();
      await page.getByRole("heading", { name: "Edit handbook", exact: true }).waitFor();
      await go(handbookHash);
    });

    it("shows the claim of an image's VOLUME among its data, but not the empty claim for its board", async () => {
      const { page, fixture } = stage();
      const { labels } = (await read(`${apps}/deployments/search`)).metadata;
      const spec = { accessModes: ["ReadWriteOncePod"], resources: { requests: { storage: "100Mi" } } };
      for (const name of ["same-board", "search-index"]) {
        await fixture.create(`${core}/persistentvolumeclaims`, { metadata: { name, labels }, spec });
        const topic = { about: "claim", namespace: "default", name } as const;
        fixture.say(topic, { phase: "Bound", node: "pi-1", created: "2026-01-01T00:00:00Z" });
        onTestFinished(async () => {
          await fixture.https.fleet.send("DELETE", `${core}/persistentvolumeclaims/${name}`);
          fixture.say(topic, undefined);
        });
      }
      await page.getByRole("link", { name: "Files of search-index" }).waitFor();
      expect(await page.getByRole("link", { name: "Files of same-board" }).count()).toBe(0);
    });

    it("restarts the containers of all services, and keeps their pods", async () => {
      const before = await readSpecs();
      await button("Restart").click();
      await answer("Restart");
      const readOrder = async () => (await read(`${apps}/deployments/search`)).metadata.annotations;
      await expect
        .poll(readOrder, patiently)
        .toMatchObject({ "bramble.io/container-order": expect.stringContaining('"restart"') });
      expect(await readSpecs()).toEqual(before);
    });

    it("stops one service on that service's page, then the others, and starts all", async () => {
      const { page, fixture } = stage();
      await page.getByRole("link", { name: "search", exact: true }).click();
      await page.getByRole("heading", { level: 1, name: "search" }).waitFor();
      await button("Stop").click();
      await answer("Stop");
      await expect.poll(readStopped, patiently).toEqual([false, true, false]);
      await page.getByRole("link", { name: "handbook", exact: true }).click();
      await page.getByRole("heading", { level: 1, name: "handbook" }).waitFor();
      await button("Stop").click();
      await answer("Stop");
      await expect.poll(readStopped, patiently).toEqual([true, true, true]);
      expect((await readSpecs()).map(({ replicas }) => replicas)).toEqual([1, 1, 1]);
      for (const name of handbookServices) await sayHandbookService(fixture, name, { verdict: { state: "Stopped" } });
      await button("Stop").waitFor({ state: "detached" });
      await button("Start").click();
      await expect.poll(readStopped, patiently).toEqual([false, false, false]);
      for (const name of handbookServices) await sayHandbookService(fixture, name);
    });

    it("returns to its previous file", async () => {
      await addRevision(1);
      await applyHandbook(stage().fixture, "articles:2");
      await addRevision(2);
      await button("Undo the last change").click();
      await dialog().getByRole("list", { name: "Changes" }).getByText("articles").first().waitFor();
      await answer("Undo");
      await expect
        .poll(async () => (await readSpecs())[0].template.spec.containers[0].image, patiently)
        .toBe("articles:1");
      await stage().page.getByText("handbook returns to revision 1.").waitFor();
    });

    it("shows before an undo what a user's previous file would gain", async () => {
      const services = { articles: { image: "articles:1", devices: ["/dev/ttyS0:/dev/ttyS0"] } };
      const data = encodeKeptFiles({ "compose.yaml": JSON.stringify({ name: "handbook", services }) });
      // No leader has taken up the last undo, so the next one returns to revision 2.
      const { applied } = (await read(`${apps}/controllerrevisions/handbook-2`)).data;
      const path = `${core}/secrets/${applied.files}`;
      await stage().fixture.https.fleet.send("PATCH", path, { data }, "application/merge-patch+json");
      await button("Undo the last change").click();
      await dialog().getByText("gives the namespace's pods /dev/ttyS0 on every board").waitFor();
      await answer("Cancel");
    });

    it("lists what Delete takes, keeps the data unless asked, and comes back with Undo", async () => {
      const before = await listRemains();
      await askToDelete(stage().page);
      const listed = await dialog()
        .getByRole("list", { name: "Deleted objects" })
        .getByRole("listitem")
        .allInnerTexts();
      expect(listed).toEqual(expect.arrayContaining(["Deployment store", "Service articles"]));
      const kinds = before.filter((kind) => kind !== "PersistentVolumeClaim");
      expect(listed.map((line) => line.split(" ")[0]).sort()).toEqual(kinds.sort());
      await answer("Delete");
      await expect.poll(listRemains, patiently).toEqual(["PersistentVolumeClaim"]);
      const notice = stage().page.locator(".notice", { hasText: "handbook is deleted." });
      await notice.getByRole("button").click();
      // The last object exists before it has its field managers back. The notice goes when Undo has ended.
      await notice.waitFor({ state: "detached" });
      await expect.poll(listRemains, patiently).toEqual(before);
      await applyHandbook(stage().fixture, "articles:3");
    });

    it("leaves no object when it is deleted with its data", async () => {
      await go(handbookHash);
      await askToDelete(stage().page);
      await dialog().getByLabel("Delete the data too").check();
      await answer("Delete");
      await expect.poll(listRemains, patiently).toEqual([]);
    });
  });

  it("says where to change what Helm has installed, and opens no form for it", async () => {
    const { page, fixture } = stage();
    const annotations = { "meta.helm.sh/release-name": "charted" };
    const { spec } = makeDeployment("charted-web");
    await fixture.create(`${apps}/deployments`, { metadata: { name: "charted-web", annotations }, spec });
    const topic = { about: "workload", namespace: "default", resource: "deployments", name: "charted-web" } as const;
    fixture.say(topic, sampleWorkload({ application: { type: "helm", name: "charted" } }));
    await go("#/workloads/default/deployments/charted-web");
    await page.getByRole("heading", { level: 1, name: "charted", exact: true }).waitFor();
    await page.getByRole("note").getByText("change the chart's values").waitFor();
    const edit = page.getByRole("link", { name: "Edit", exact: true });
    expect(await edit.getAttribute("href")).toBe("#/apply/default/deployments/charted-web");
    await askToDelete(page);
    await dialog().getByText("Comes from the Helm release charted.").waitFor();
    await answer("Cancel");
  });
}

export function objectTests(stage: Stage): void {
  const { button, dialog, go, read, answer } = openTools(stage);

  it("leads from a Service without pods to its row, where it is edited, deleted and brought back", async () => {
    const { page, fixture } = stage();
    const path = `${core}/services/stray`;
    for (const name of ["stray", "other"])
      await fixture.create(`${core}/services`, {
        metadata: { name },
        spec: { selector: { app: "wbe" }, ports: [{ port: 80 }] },
      });
    const about = { kind: "Service", namespace: "default", name: "stray", since: "2026-01-01T00:00:00Z" };
    fixture.say({ about: "attention", id: "stray" }, { severity: "warning", title: "No pods", advice: "", ...about });
    await go("#/attention");
    await page.getByRole("link", { name: "Service stray" }).click();
    await page.getByRole("link", { name: "Edit stray" }).waitFor();
    expect(await button("Delete other").count()).toBe(0);
    await page.getByRole("link", { name: "Edit stray" }).click();
    const editor = page.getByRole("textbox", { name: "Manifest" });
    await expect.poll(() => readEditorText(editor), patiently).toContain("app: wbe");
    await editor.fill((await readEditorText(editor)).replace("wbe", "web"));
    await button("Apply").click();
    await expect.poll(() => read(path), patiently).toMatchObject({ spec: { selector: { app: "web" } } });
    await page.locator("a.back").click();
    await button("Delete stray").click();
    await answer("Delete");
    await page.getByText("No Services match.").waitFor();
    expect((await read(path)).code).toBe(404);
    await page.locator(".notice", { hasText: "stray is deleted." }).getByRole("button").click();
    await expect.poll(() => read(path), patiently).toMatchObject({ spec: { selector: { app: "web" } } });
  });

  const defaultBackend = { service: { name: "stray", port: { number: 80 } } };
  it.each([
    ["ingresses", network, { spec: { defaultBackend } }],
    ["configmaps", core, {}],
    ["secrets", core, {}],
  ])("deletes one of the %s in their list", async (resource, prefix, fields) => {
    await stage().fixture.create(`${prefix}/${resource}`, { metadata: { name: `old-${resource}` }, ...fields });
    await go(`#/${resource}`);
    await button(`Delete old-${resource}`).click();
    await answer("Delete");
    await expect.poll(() => read(`${prefix}/${resource}/old-${resource}`), patiently).toMatchObject({ code: 404 });
  });

  it("refuses to delete a claim in use, and otherwise says where its data goes", async () => {
    const { page, fixture } = stage();
    const name = "photos";
    const accessModes = ["ReadWriteOnce"];
    const storage = { storage: "1Gi" };
    await fixture.create("/api/v1/persistentvolumes", {
      metadata: { name, labels: { "bramble.io/board": "pi-2" }, annotations: { "bramble.io/trash-time": "30d" } },
      spec: { accessModes, capacity: storage, hostPath: { path: "/photos" }, persistentVolumeReclaimPolicy: "Delete" },
    });
    const spec = { accessModes, resources: { requests: storage }, volumeName: name };
    await fixture.create(`${core}/persistentvolumeclaims`, { metadata: { name }, spec });
    const state = { phase: "Bound", volume: name, node: "pi-2", created: "2026-01-01T00:00:00Z" };
    fixture.say({ about: "claim", namespace: "default", name }, state);
    const volumes = [{ name, persistentVolumeClaim: { claimName: name } }];
    const pod = await fixture.create(`${core}/pods`, {
      metadata: { name: "album" },
      spec: { volumes, containers: [{ name: "main", image: "album:1" }] },
    });
    await fixture.setStatus(`${core}/pods/album`, pod, { phase: "Running" });
    await go(`#/storage/default/${name}`);
    await button("Delete").click();
    await page.getByText("The pod album uses this claim.").waitFor();
    await fixture.https.fleet.send("DELETE", `${core}/pods/album`, { gracePeriodSeconds: 0 });
    await button("Delete").click();
    await dialog().getByText("Its data goes to the trash of pi-2 for 30d").waitFor();
    await answer("Delete");
    await page.getByText("photos is deleted.").waitFor();
    const { code, metadata } = await read(`${core}/persistentvolumeclaims/${name}`);
    expect(code ?? metadata.deletionTimestamp).toBeDefined();
  });

  it("gives up a retained volume so that its board removes the directory", async () => {
    const { fixture } = stage();
    const path = "/api/v1/persistentvolumes/left";
    const volume = await fixture.create("/api/v1/persistentvolumes", {
      metadata: { name: "left", labels: { "bramble.io/board": "pi-2" } },
      spec: { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, hostPath: { path: "/left" } },
    });
    await fixture.setStatus(path, volume, { phase: "Released" });
    await go("#/workloads");
    await stage().page.getByRole("heading", { level: 1, name: "Applications" }).waitFor();
    await go("#/storage");
    await button("Delete left").click();
    await answer("Delete");
    await expect.poll(() => read(path), patiently).toMatchObject({ spec: { persistentVolumeReclaimPolicy: "Delete" } });
  });
}
