import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { formApplications } from "#migrations/steps/06-form-applications.ts";
import { busyboxFiles, ownArchitecture, writeImage } from "#scripts/write-image.ts";
import { readFormObjects } from "#test/support/form-objects.ts";
import { podsOn } from "../fleet-view.ts";
import type { Lab } from "../lab.ts";
import { boardNamed } from "../lab-record.ts";
import { connect } from "../lab-user.ts";
import type { Owner } from "./owner.ts";

const name = "front-door";
const notebook = "notebook";
const soon = { timeout: 120_000, interval: 1_000 };

/** Its image serves `/data` at port 8080, and has the VOLUME `/cache`. The lab has no device, and other boards. */
async function deployEarlierDiary(lab: Lab): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "bramble-diary-"));
  const files = busyboxFiles(["sh", "cat", "httpd"]);
  const config = { Env: ["PATH=/bin"], Cmd: ["httpd", "-f", "-p", "8080", "-h", "/data"], Volumes: { "/cache": {} } };
  const path = join(folder, "image.tar");
  await writeImage(path, { name: "example/diary:1", architecture: ownArchitecture, createdBy: "diary", files, config });
  await lab.load(path);
  await rm(folder, { recursive: true });
  const items = readFormObjects("diary");
  const { template } = items.at(-1).spec;
  template.metadata.annotations = undefined;
  Object.assign(template.spec, { nodeSelector: undefined, terminationGracePeriodSeconds: 1 });
  Object.assign(template.spec.containers[0], { args: undefined, resources: undefined });
  await lab.kubectl(["create", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await formApplications.migrateState(connect(lab));
}

export function describeDeployTasks(getOwner: () => Owner): void {
  describe("deploying", () => {
    afterAll(async () => {
      const kinds = "daemonsets,deployments,ingresses,services,secrets,persistentvolumeclaims";
      const projects = `bramble.io/compose-project in (default.${name},default.${notebook},default.diary)`;
      await getOwner().lab.kubectl(["delete", kinds, "-l", projects, "--wait=false"]);
    });

    it("deploys an image on chosen boards, and opens it", async () => {
      const owner = getOwner();
      await owner.doTask(async (page) => {
        await page.getByRole("link", { name: "Deploy", exact: true }).click();
        await page.getByLabel("Image", { exact: true }).fill("bramble/hello:1");
        await page.getByLabel("Name", { exact: true }).fill(name);
        await page.getByLabel("Port in the container").fill("8080");
        await page.getByText("Chosen", { exact: true }).click();
        for (const board of ["b1", "b2"]) await page.getByLabel(board, { exact: true }).check();
        await page.getByRole("button", { name: "Deploy" }).click();
        await podsOn(owner.lab, `app.kubernetes.io/name=${name}`, ["b1", "b2"]);
        const opened = page.context().waitForEvent("page");
        // The link leads to a node port until a board has taken the Service's own.
        const link = page.getByRole("link", { name: `Open ${name}` });
        await link.and(page.locator('[href$=":8080"]')).click();
        await using application = await opened;
        await application.getByText(`hello from ${name}-`).waitFor();
        expect(new URL(application.url()).port).toBe("8080");
      });
    });

    it("gives an application its variables, its command and a volume", async () => {
      const owner = getOwner();
      await owner.doTask(async (page) => {
        const field = (label: string) => page.getByLabel(label, { exact: true });
        await page.getByRole("link", { name: "Deploy", exact: true }).click();
        await field("Image").fill("bramble/hello:1");
        await field("Name").fill(notebook);
        await page.getByRole("button", { name: "Add variable" }).click();
        await field("Variable").fill("WORD");
        await field("Value").fill("<b>$HOME");
        await field("Secret").check();
        await page.getByText("Folders, device and command").click();
        await page.getByRole("button", { name: "Add folder" }).click();
        await field("Folder to keep").fill("/data");
        await field("Command").fill(`sh -c 'echo "$WORD $(echo kept)" > /data/note; exec sleep 600'`);
        await page.getByRole("button", { name: "Deploy" }).click();
        await page.getByRole("heading", { name: notebook, level: 1 }).waitFor();
      });
      await owner.lab.kubectl(["rollout", "status", `deployment/${notebook}`, "--timeout=90s"]);
      const readNote = () => owner.lab.kubectl(["exec", `deployment/${notebook}`, "--", "cat", "/data/note"]);
      await expect.poll(readNote, { timeout: 30_000 }).toContain("<b>$HOME kept");
    });

    it("edits an application of the earlier form with its claim's data, and then keeps its image's VOLUME", async () => {
      const owner = getOwner();
      const { lab } = owner;
      await deployEarlierDiary(lab);
      const shell = (line: string) => lab.kubectl(["exec", "deployment/diary", "--", "sh", "-c", line]);
      const listPods = () => lab.kubectl(["get", "pods", "-l", "app=diary", "-o", "name"]);
      await expect.poll(() => shell("echo old >/data/note; echo done"), soon).toContain("done");
      await expect.poll(() => lab.kubectl(["describe", "pods", "-l", "app=diary"]), soon).toContain("is in no claim");
      await owner.doTask(async (page) => {
        await page.goto(`${owner.url}#/deploy/edit/default/deployments/diary`);
        await page.getByText("VOLUME /cache is in no claim").waitFor();
        await page.getByLabel("Port in the container").first().fill("8080");
        await page.getByRole("button", { name: "Use diary.local" }).click();
        await page.getByRole("button", { name: "Save" }).click();
        await page.getByRole("heading", { name: "diary", level: 1, exact: true }).waitFor();
      });
      const { address } = boardNamed(lab.record, "b2");
      const fetchNote = (port: number) =>
        lab.on("b1")(["curl", "-sS", "-m", "5", "-H", "Host: diary.local", `http://${address}:${port}/note`]);
      for (const port of [3100, 80]) await expect.poll(() => fetchNote(port), soon).toBe("old\n");
      await shell("echo new >/cache/note");
      const before = await listPods();
      await lab.kubectl(["rollout", "restart", "deployment/diary"]);
      await expect.poll(listPods, soon).not.toContain(before);
      await expect.poll(() => shell("cat /data/note /cache/note"), soon).toBe("old\nnew\n");
    });
  });
}
