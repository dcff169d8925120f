/** Taking a newer image from a registry on the machine's end of the lab's LAN, and undoing that. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { openView } from "#test/dashboard/open-view.ts";
import { file, makeImage, shellLayer } from "#test/support/capabilities/images/board/made-image.ts";
import { type DockerRegistry, registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import { brambleProgram } from "../lab-board.ts";
import { uplinkAddress } from "../lab-names.ts";
import { trustRegistry } from "../lab-registry.ts";
import type { Owner } from "./owner.ts";

const namespace = "updates";
const patiently = { timeout: 90_000, interval: 1_000 };

export function describeUpdateTasks(getOwner: () => Owner): void {
  describe("image updates", () => {
    let registry: DockerRegistry;
    let directory: string;

    const kubectl = (line: string) => getOwner().lab.kubectl([...line.split(" "), "-n", namespace]);
    const readVersion = () =>
      kubectl("logs -l app.kubernetes.io/name=meter --tail=1").then((text) => text.trim(), String);
    const click = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
    const openApplication = async (page: Page) => {
      await openView(page, "Applications");
      await page.getByRole("link", { name: namespace, exact: true }).click();
    };
    const applyFile = () =>
      runCommand([
        brambleProgram,
        "apply",
        "-f",
        join(directory, "compose.yaml"),
        "--kubeconfig",
        getOwner().lab.kubeconfig,
      ]);

    beforeAll(async () => {
      const { lab } = getOwner();
      directory = mkdtempSync(join(tmpdir(), "update-tasks-"));
      const [address = ""] = uplinkAddress(lab.record.subnet).split("/");
      registry = await startDockerRegistry({ address, port: 5000, prefix: [] });
      await trustRegistry(lab, registry);
      for (const tag of ["1.0.0", "1.0.1"]) {
        const image = await makeImage([
          shellLayer(),
          [file("start", `echo ${tag}; trap exit TERM; sleep 86400 & wait`)],
        ]);
        await registry.upload(image, `farm/meter:${tag}`);
      }
      await kubectl(`create namespace ${namespace}`);
      await kubectl(
        `create secret docker-registry farm --docker-server=${registry.host} --docker-username=farm --docker-password=${registryPassword}`,
      );
      const account = {
        apiVersion: "v1",
        kind: "ServiceAccount",
        metadata: { name: "default", namespace },
        imagePullSecrets: [{ name: "farm" }],
      };
      await lab.kubectl(["apply", "--server-side", "-f", "-"], JSON.stringify(account));
      const meter = { image: `${registry.host}/farm/meter:1.0.0`, command: ["sh", "/start"] };
      writeFileSync(join(directory, "compose.yaml"), JSON.stringify({ name: namespace, services: { meter } }));
      await applyFile();
    });
    afterAll(async () => {
      await kubectl(`delete namespace ${namespace} --wait=false`);
      await registry?.stop();
      rmSync(directory, { recursive: true });
    });

    it("switches updates on, and takes a newer image, which the old Compose file does not take back", async () => {
      await expect.poll(readVersion, patiently).toBe("1.0.0");
      await getOwner().doTask(async (page) => {
        await openApplication(page);
        await click(page, "Look for updates");
        await click(page, "Save");
        await click(page, "Update to 1.0.1");
        await page.getByRole("list", { name: "Planned changes" }).getByText("1.0.1").last().waitFor();
        await click(page, "Update");
      });
      await expect.poll(readVersion, patiently).toBe("1.0.1");
      await applyFile();
      expect(await kubectl("get deployment meter -o jsonpath={..image}")).toContain(":1.0.1@sha256:");
    });

    it("undoes the update, which is not offered again", async () => {
      await getOwner().doTask(async (page) => {
        await openApplication(page);
        await click(page, "Undo the update to 1.0.1");
        await click(page, "Undo");
        await page.getByText("it was undone, and is not tried again").waitFor();
      });
      await expect.poll(readVersion, patiently).toBe("1.0.0");
      // The undo has returned to the first ReplicaSet, and so to the very build that ran before.
      expect((await kubectl("get replicasets -o name")).trim().split("\n")).toHaveLength(2);
    });

    it("lists the board's image with its application", async () => {
      await getOwner().doTask(async (page) => {
        await openView(page, "Images");
        await page.getByRole("row", { name: /farm\/meter:1\.0\.0.* b\d.*updates on 1 board/ }).waitFor();
      });
    });
  });
}
