/** Setting up backups, and restoring a claim. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { runLongCommand } from "#platform/host/run-command.ts";
import { openView } from "#test/dashboard/open-view.ts";
import { brambleProgram } from "../lab-board.ts";
import { boardPaths } from "../lab-names.ts";
import type { Owner } from "./owner.ts";

const namespace = "diary";
const patiently = { timeout: 60_000, interval: 500 };
const labels = { app: "diary" };
const objects = [
  {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "pages" },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
  },
  {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "diary" },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          nodeSelector: { "kubernetes.io/hostname": "b1" },
          terminationGracePeriodSeconds: 1,
          volumes: [{ name: "data", persistentVolumeClaim: { claimName: "pages" } }],
          containers: [
            { name: "diary", image: "bramble/hello:1", volumeMounts: [{ name: "data", mountPath: "/data" }] },
          ],
        },
      },
    },
  },
];

export function describeBackupTasks(getOwner: () => Owner): void {
  describe("backups", () => {
    let home: string;
    const kubectl = (line: string, input?: string) =>
      getOwner().lab.kubectl([...line.split(" "), "-n", namespace], input);
    const inPod = (script: string) =>
      getOwner().lab.kubectl(["exec", "-n", namespace, "diary-0", "--", "sh", "-c", script]);
    const openBackups = (page: Page) => openView(page, "Backups");

    /** Reads the file from the claim whose name has this word. */
    async function readOtherClaim(word: string): Promise<string> {
      const [claim = ""] = new RegExp(`pages-${word}-\\S+`).exec(await kubectl("get pvc -o name")) ?? [];
      const archive = join(home, `${word}.tar`);
      const { kubeconfig } = getOwner().lab;
      await runLongCommand([
        brambleProgram,
        "volume",
        "save",
        claim,
        archive,
        "-n",
        namespace,
        "--kubeconfig",
        kubeconfig,
      ]);
      return runLongCommand(["tar", "-xOf", archive, "./note"]);
    }

    beforeAll(async () => {
      home = mkdtempSync(join(tmpdir(), "bramble-diary-"));
      await kubectl(`create namespace ${namespace}`);
      await kubectl("apply -f -", JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }));
      await vi.waitFor(() => inPod("echo first >/data/note"), patiently);
    });
    afterAll(async () => {
      await kubectl("delete backupschedule diary --ignore-not-found");
      await kubectl(`delete namespace ${namespace} --wait=false`);
      rmSync(home, { recursive: true });
    });

    it("sets up a backup, whose repository opens with the password that the form has shown", async () => {
      const repository = join(boardPaths(getOwner().lab.record.name, "b2").directory, "backups");
      const passwordFile = join(home, "password");
      await getOwner().doTask(async (page) => {
        await page.getByRole("link", { name: "Set up a backup" }).click();
        await page.getByLabel("Name", { exact: true }).fill("diary");
        await page.getByLabel("Board with the disk").selectOption("b2");
        await page.getByLabel("Folder on the disk").fill(repository);
        // A lab has no USB disk.
        await page.getByLabel("Allow the board's own disk").check();
        await page.getByLabel("Only these namespaces").fill(namespace);
        writeFileSync(passwordFile, await page.getByLabel("Password of the backups").inputValue());
        await page.getByLabel("I have stored the password").check();
        await page.getByRole("button", { name: "Set up backups" }).click();
        await page.getByText("the fleet's state and 1 claim are saved").waitFor();
      });
      const flags = ["--repository", repository, "--password-file", passwordFile];
      expect(await runLongCommand([brambleProgram, "backup", "list", ...flags])).toContain("diary/pages");
    });

    it("backs up now", async () => {
      await inPod("echo saved >/data/note");
      await getOwner().doTask(async (page) => {
        await openBackups(page);
        await page.getByRole("button", { name: "Back up now" }).click();
        await page.locator(".badge", { hasText: /Requested|Running/ }).waitFor();
        await page.locator(".badge", { hasText: "Saved" }).waitFor();
        await page.getByRole("link", { name: "Restore from" }).nth(1).waitFor();
      });
    });

    it("restores a claim beside its present data, which stays in use", async () => {
      await inPod("echo changed >/data/note");
      const readPodUid = () => kubectl("get pod diary-0 -o jsonpath={.metadata.uid}");
      const uid = await readPodUid();
      await getOwner().doTask(async (page) => {
        await openBackups(page);
        await page.getByRole("link", { name: "Restore from" }).last().click();
        await page.getByText("Beside it").click();
        await page.getByRole("button", { name: "Restore into a new claim" }).click();
        await page.getByRole("heading", { name: "The restore is finished" }).waitFor();
      });
      expect([await readOtherClaim("backup"), await inPod("cat /data/note"), await readPodUid()]).toEqual([
        "first\n",
        "changed\n",
        uid,
      ]);
    });

    it("restores a claim, and keeps its present data aside", async () => {
      await getOwner().doTask(async (page) => {
        await openView(page, "Applications");
        await page.getByRole("link", { name: "diary", exact: true }).click();
        await page.getByText("If the card or disk of b1 dies, you lose the changes of the last").waitFor();
        await page.getByRole("link", { name: "Restore", exact: true }).click();
        await page.getByText("1 pod will be stopped until the data is back: diary-0 on b1.").waitFor();
        await page.getByRole("button", { name: "Stop and restore" }).click();
        await page.getByRole("heading", { name: "The restore is finished" }).waitFor();
      });
      await expect.poll(() => inPod("cat /data/note"), patiently).toBe("saved\n");
      expect(await readOtherClaim("aside")).toBe("changed\n");
    });
  });
}
