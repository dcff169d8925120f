/** Deploying, inviting and draining from the page: tests that join a page and a fleet that are up already. */

import type { Page } from "playwright-core";
import { expect, it, onTestFinished } from "vitest";
import { leadMoves } from "#test/support/capabilities/volumes/leader/moving-fleet.ts";
import { sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import { readEditorText } from "./editor-text.ts";
import type { FixtureFleet } from "./fixture-fleet.ts";

export interface Stage {
  readonly page: Page;
  readonly fixture: FixtureFleet;
}

const manifest = (replicas: number, image: string) => `apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: till, namespace: shop}
spec:
  replicas: ${replicas}
  selector: {matchLabels: {app: till}}
  template:
    metadata: {labels: {app: till}}
    spec:
      containers:
        - name: till
          image: ${image}
`;

export function actingTests(stage: () => Stage): void {
  it("deploys pasted YAML: shows what would change, and each fault at its line", async () => {
    const { page, fixture } = stage();
    await page.goto(`${fixture.url}#/apply`);
    const text = page.getByRole("textbox", { name: "Manifest" });
    const look = page.getByRole("button", { name: "Preview changes" });
    await text.fill(manifest(2, "till:1").replace("replicas", "replica"));
    await look.click();
    await page.getByText('Unknown field "spec.replica"').waitFor();
    await page.getByRole("button", { name: "Line 9" }).click();
    expect(await page.evaluate("getSelection().toString()")).toBe("  replica: 2");

    await text.fill(manifest(2, "till:1"));
    await look.click();
    await page.getByText("The objects that need it are checked only when they are created.").waitFor();
    const path = "/apis/apps/v1/namespaces/shop/deployments/till";
    expect((await fixture.https.fleet.get(path)).status).toBe(404);
    await page.getByRole("button", { name: "Apply" }).click();
    await page.getByRole("link", { name: "Deployment till" }).waitFor();
    expect((await fixture.https.fleet.get(path)).body.spec.replicas).toBe(2);

    await text.fill(manifest(3, "till:2"));
    await look.click();
    const changes = page.getByRole("list", { name: "Planned changes" });
    await changes.getByText("spec.replicas").waitFor();
    await changes.getByText('"till:2"').waitFor();
    expect((await fixture.https.fleet.get(path)).body.spec.replicas).toBe(2);
  });

  it("notes a password that YAML cuts, and an instruction that only a source obeys", async () => {
    const { page, fixture } = stage();
    await page.goto(`${fixture.url}#/apply`);
    const metadata = "{name: cut, annotations: {helm.sh/hook: pre-delete}}";
    const text = `apiVersion: v1\nkind: Secret\nmetadata: ${metadata}\nstringData:\n  a: abcdefgh #1x\n`;
    await page.getByRole("textbox", { name: "Manifest" }).fill(text);
    await page.getByRole("button", { name: "Apply" }).click();
    const notes = page.getByRole("list", { name: "Notes" });
    await notes.getByText("put it in quotes").waitFor();
    await notes.getByText("counts only in a ManifestSource").waitFor();
  });

  it("deploys a Compose file with its .env, shows its notes, and removes a service that has left it", async () => {
    const { page, fixture } = stage();
    await page.goto(`${fixture.url}#/apply`);
    const kept = "name: garden\nservices:\n  pump:\n    image: pump:$TAG\n    cgroup_parent: a\n";
    const files = Object.entries({ "docker-compose.yml": `${kept}  light: {image: light}\n`, ".env": "TAG=3" });
    await page
      .getByLabel("Open file")
      .setInputFiles(files.map(([name, text]) => ({ name, mimeType: "text/plain", buffer: Buffer.from(text) })));
    await page.getByRole("button", { name: "Apply" }).click();
    await page.getByRole("link", { name: "Deployment light" }).waitFor();
    await page.getByRole("list", { name: "Notes" }).getByText("cgroup_parent has no effect").waitFor();
    await page.getByRole("textbox", { name: "Manifest" }).fill(kept);
    await page.getByRole("button", { name: "Apply" }).click();
    await page.getByText("removed").first().waitFor();
    const { items } = (await fixture.https.fleet.get("/apis/apps/v1/namespaces/garden/deployments")).body;
    expect(items).toMatchObject([{ spec: { template: { spec: { containers: [{ image: "pump:3" }] } } } }]);
  });

  it("shows the Compose file that was applied, and applies an edit with the same .env", async () => {
    const { page, fixture } = stage();
    fixture.say({ about: "workload", namespace: "garden", resource: "deployments", name: "pump" }, sampleWorkload());
    await page.goto(`${fixture.url}#/workloads/garden/deployments/pump`);
    await page.getByRole("link", { name: "Show and edit the Compose file" }).click();
    const text = page.getByRole("textbox", { name: "Manifest" });
    await expect.poll(() => readEditorText(text)).toContain("image: pump:$TAG");
    await text.fill((await readEditorText(text)).replace("pump:$TAG", "valve:$TAG"));
    await page.getByRole("button", { name: "Apply" }).click();
    await page.getByRole("list", { name: "Applied changes" }).getByText('"valve:3"').waitFor();
    expect(await readEditorText(text)).toContain("image: valve:$TAG");
  });

  it("runs a CronJob now, and suspends it", async () => {
    const { page, fixture } = stage();
    const { fleet } = fixture.https;
    const batch = "/apis/batch/v1/namespaces/default";
    const template = { spec: { restartPolicy: "Never", containers: [{ name: "main", image: "backup:1" }] } };
    const spec = { schedule: "0 3 * * *", jobTemplate: { spec: { template } } };
    await fixture.create(`${batch}/cronjobs`, { metadata: { name: "backup" }, spec });
    const words = { desired: 0, updated: 0, ready: 0, available: 0, suspended: false };
    const cronJob = { about: "workload", namespace: "default", resource: "cronjobs", name: "backup" } as const;
    fixture.say(
      cronJob,
      sampleWorkload({ ...words, schedule: { cron: "0 3 * * *", nextRun: "2099-01-01T03:00:00Z" } }),
    );
    const owner = { resource: "cronjobs", name: "backup" };
    const job = { ...cronJob, resource: "jobs", name: "backup-1" };
    fixture.say(job, sampleWorkload({ desired: 1, available: 1, owner }));
    await page.goto(`${fixture.url}#/workloads/default/cronjobs/backup`);
    await page.getByRole("table", { name: "Jobs of backup" }).getByText("backup-1").waitFor();
    await page.getByRole("button", { name: "Run now" }).click();
    await page.getByText("A Job of backup was created.").waitFor();
    const { items } = (await fleet.get(`${batch}/jobs`)).body;
    expect(items).toMatchObject([
      { metadata: { generateName: "backup-manual-", ownerReferences: [{ name: "backup" }] } },
    ]);
    await page.getByRole("button", { name: "Suspend" }).click();
    await page.getByText("backup is suspended.").waitFor();
    expect((await fleet.get(`${batch}/cronjobs/backup`)).body.spec.suspend).toBe(true);
    for (const topic of [cronJob, job]) fixture.say(topic, undefined);
  });

  it("returns a Deployment to an earlier revision", async () => {
    const { page, fixture } = stage();
    const apps = "/apis/apps/v1/namespaces/default";
    const specOf = (image: string) => ({
      selector: { matchLabels: { app: "menu" } },
      template: { metadata: { labels: { app: "menu" } }, spec: { containers: [{ name: "menu", image }] } },
    });
    const made = await fixture.create(`${apps}/deployments`, { metadata: { name: "menu" }, spec: specOf("menu:3") });
    const { uid } = made.metadata;
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name: "menu", uid, controller: true }];
    for (const revision of ["1", "2", "3"]) {
      const failure = revision === "2" && { "bramble.io/failure": "revision 2 failed on pi-1: <b>it</b> crashed" };
      const annotations = { "deployment.kubernetes.io/revision": revision, ...failure };
      const metadata = { name: `menu-${revision}`, annotations, ownerReferences };
      await fixture.create(`${apps}/replicasets`, { metadata, spec: specOf(`menu:${revision}`) });
    }
    const topic = { about: "workload", namespace: "default", resource: "deployments", name: "menu" } as const;
    fixture.say(topic, sampleWorkload({ uid }));
    await page.goto(`${fixture.url}#/workloads/default/deployments/menu`);
    await page.getByText("Revisions", { exact: true }).click();
    const revisions = page.getByRole("list", { name: "Revisions of menu" });
    await revisions.getByText("image menu:1 → menu:2").waitFor();
    await revisions.getByText("Revision 2: undone").waitFor();
    await revisions.getByRole("button", { name: "Try again" }).click();
    await page
      .getByRole("dialog")
      .getByText("has failed before: revision 2 failed on pi-1: <b>it</b> crashed")
      .waitFor();
    await page.getByRole("dialog").getByRole("button", { name: "Cancel" }).click();
    await revisions.getByRole("button", { name: "Roll back" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Roll back" }).click();
    await page.getByText("menu returns to revision 1.").waitFor();
    const { body } = await fixture.https.fleet.get(`${apps}/deployments/menu`);
    expect(body.spec.template.spec.containers[0].image).toBe("menu:1");
    fixture.say(topic, undefined);
  });

  it("makes the command by which a board joins, and says when one has", async () => {
    const { page, fixture } = stage();
    await page.goto(`${fixture.url}#/add-board`);
    await page.getByRole("button", { name: "Create command" }).click();
    const line = page.getByText(/^bramble join /);
    expect(await line.textContent()).toMatch(/^bramble join \S+:\d+ --token BR1(ab){32}::[a-z0-9]{6}\.[a-z0-9]{16} /);
    const [, id = ""] = /::([a-z0-9]{6})\./.exec((await line.textContent()) ?? "") ?? [];
    const secret = await fixture.https.fleet.get(`/api/v1/namespaces/kube-system/secrets/bootstrap-token-${id}`);
    expect(secret.body.type).toBe("bootstrap.kubernetes.io/token");
    fixture.say({ about: "node", node: "pi-new", what: "availability" }, "online");
    await page.getByRole("status").getByRole("link", { name: "pi-new" }).waitFor();
    fixture.say({ about: "node", node: "pi-new", what: "availability" }, undefined);
  });

  it("drains a board, says what holds it up, goes on without the page, and names the data that is left", async () => {
    const { page, fixture } = stage();
    const { fleet } = fixture.https;
    await fixture.create("/api/v1/nodes", { metadata: { name: "pi-2" } });
    const term = new AbortController();
    onTestFinished(() => term.abort(new Error("the test has ended")));
    leadMoves(fleet, term.signal);
    const ticking = setInterval(() => fleet.clock.advance(50), 50);
    onTestFinished(() => clearInterval(ticking));
    const controller = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "web", uid: "r", controller: true };
    const pods = "/api/v1/namespaces/default/pods";
    const spec = { nodeName: "pi-2", containers: [{ name: "main", image: "web" }] };
    const labels = { app: "web" };
    const web = await fixture.create(pods, {
      metadata: { name: "web-1", labels, ownerReferences: [controller] },
      spec,
    });
    // A budget holds back what works, and nothing that has not begun.
    const conditions = [{ type: "Ready", status: "True" }];
    await fleet.send("PUT", `${pods}/web-1/status`, { ...web, status: { phase: "Running", conditions } });
    await fixture.create(pods, { metadata: { name: "alone" }, spec });
    const budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
    const budget = { minAvailable: 1, selector: { matchLabels: labels } };
    await fixture.create(budgets, { metadata: { name: "web" }, spec: budget });

    await page.goto(`${fixture.url}#/boards/pi-2`);
    await page.getByRole("button", { name: "Drain" }).click();
    const drain = page.getByRole("region", { name: "Drain pi-2" });
    const begin = drain.getByRole("button", { name: "Drain" });
    await drain.getByText("Confirm 1 pod first.").waitFor();
    expect(await begin.isDisabled()).toBe(true);
    await drain.getByLabel("Delete pods that no controller will recreate: default/alone").check();
    await begin.click();
    await drain.getByText("blocked").waitFor();
    expect((await fleet.get("/api/v1/nodes/pi-2")).body.spec.unschedulable).toBe(true);
    await page.goto(`${fixture.url}#/`);
    await fleet.send("DELETE", `${budgets}/web`);
    // Nobody runs these pods, so nobody but the test says that they have ended.
    for (const name of ["alone", "web-1"]) {
      await expect
        .poll(async () => (await fleet.get(`${pods}/${name}`)).body)
        .toMatchObject({ metadata: { deletionTimestamp: expect.any(String) } });
      await fleet.send("DELETE", `${pods}/${name}`, { gracePeriodSeconds: 0 });
    }
    await expect.poll(async () => (await fleet.get("/api/v1/nodes/pi-2")).body.status.drain.phase).toBe("Drained");
    const drainAgain = async () => {
      await expect.poll(async () => (await fleet.get("/api/v1/nodes/pi-2")).body.spec.drain).toBeUndefined();
      await page.getByRole("button", { name: "Drain" }).click();
      await begin.click();
    };
    await page.goto(`${fixture.url}#/boards/pi-2`);
    await drainAgain();
    await drain.getByText("pi-2 is drained. You can switch it off now").waitFor();

    const annotations = { "bramble.io/volumes": JSON.stringify({ strays: [{ id: "1", name: "pvc-1" }] }) };
    await fleet.send("PATCH", "/api/v1/nodes/pi-2", { metadata: { annotations } }, "application/merge-patch+json");
    await drainAgain();
    await drain.getByText("The stray data of pvc-1 stays on pi-2").waitFor();
    expect(await drain.getByRole("status").textContent()).toContain("but data is left on it");
  });

  it("shows how far an upgrade is, pauses and resumes it, and takes it back", async () => {
    const { page, fixture } = stage();
    const { fleet } = fixture.https;
    const upgrades = "/apis/bramble.io/v1/upgrades";
    const spec = { version: "1.1.0", list: "{}", signature: "s", policy: "careful" };
    await page.goto(`${fixture.url}#/upgrade`);
    await page.getByText("The fleet has no upgrade.").waitFor();
    await fixture.create(upgrades, { metadata: { name: "fleet" }, spec });
    const specNow = async () => (await fleet.get(`${upgrades}/fleet`)).body.spec;
    const show = async (phase: string, message: string, shed: object) => {
      const boards = [
        { name: "kitchen", stage: "first", state: "Done", from: "1.0.0" },
        { name: "shed", stage: "rest", from: "1.0.0", ...shed },
        { name: "van", stage: "rest", state: "Away" },
        { name: "pi-1", stage: "Voters", state: "Waiting", from: "1.0.0" },
      ];
      const { body } = await fleet.get(`${upgrades}/fleet`);
      await fleet.send("PUT", `${upgrades}/fleet/status`, { ...body, status: { phase, message, boards } });
      await page.getByRole("status").getByText(message).waitFor();
    };
    await show("Running", "it is the turn of shed", { state: "Switching" });
    await page.getByRole("button", { name: "Pause" }).click();
    await page.getByRole("button", { name: "Resume" }).click();
    await expect.poll(specNow).toMatchObject({ paused: false, attempt: 0 });

    const cause = "1.1.0 was undone, and 1.0.0 runs again: the program ended within 61 s of its start <b>";
    await show("Stopped", `shed: ${cause}`, { state: "Returned", message: cause });
    await page.getByRole("list", { name: "Stage rest" }).getByText(cause).waitFor();
    await page.getByRole("button", { name: "Try again" }).click();
    await expect.poll(specNow).toMatchObject({ attempt: 1 });
    await page.getByRole("button", { name: "Go back" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Go back" }).click();
    await expect.poll(specNow).toMatchObject({ back: true });
  });
}
