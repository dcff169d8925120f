/** The tasks on an application's page: a variable for one board, another image, and the way back. */
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { podsOn } from "../fleet-view.ts";
import type { Owner } from "./owner.ts";

const name = "gauge";
const boards = ["b1", "b2"];
const patiently = { timeout: 60_000, interval: 500 };

const container = {
  name,
  image: "bramble/hello:1",
  command: ["sh", "-c", 'echo "every $INTERVAL s"; exec sleep 86400'],
  env: [{ name: "INTERVAL", value: "60" }],
};
const daemonSet = {
  apiVersion: "apps/v1",
  kind: "DaemonSet",
  metadata: { name },
  spec: {
    selector: { matchLabels: { app: name } },
    updateStrategy: { rollingUpdate: { maxUnavailable: 2 } },
    template: {
      metadata: { labels: { app: name } },
      spec: { terminationGracePeriodSeconds: 0, containers: [container] },
    },
  },
};

export function describeApplicationTasks(getOwner: () => Owner): void {
  const kubectl = (...words: string[]) => getOwner().lab.kubectl(words);
  const readField = (board: string, path: string) =>
    kubectl(
      "get",
      "pods",
      "-l",
      `app=${name}`,
      "--field-selector",
      `spec.nodeName=${board}`,
      "-o",
      `jsonpath={.items[*]${path}}`,
    );
  const readLog = async (board: string) => kubectl("logs", await readField(board, ".metadata.name")).catch(String);
  const expectLogs = (...lines: string[]) =>
    expect
      .poll(async () => (await Promise.all(boards.map(readLog))).map((log) => log.trim()), patiently)
      .toEqual(lines);
  const readImages = (board: string) => readField(board, ".status.containerStatuses[?(@.ready==true)].image");
  const expectImage = (image: string) =>
    expect.poll(() => Promise.all(boards.map(readImages)), patiently).toEqual([image, image]);

  describe("on an application's page", () => {
    beforeAll(async () => {
      const { lab } = getOwner();
      await Promise.all(boards.map((board) => lab.docker(board, "tag", "bramble/hello:1", "bramble/gauge:2")));
      await lab.kubectl(["apply", "-f", "-"], JSON.stringify(daemonSet));
      await podsOn(lab, name, boards);
    });
    afterAll(async () => {
      const objects = [`daemonset/${name}`, `configmap/${name}-variables`, `configmap/${name}-variables-b2`];
      await kubectl("delete", "--ignore-not-found", ...objects);
    });

    it("changes a variable for one board, and later restarts only that board's pod", async () => {
      await getOwner().doTask(async (page) => {
        await openApplication(page);
        await click(page, "Change INTERVAL for all boards");
        await page.getByLabel("For", { exact: true }).selectOption({ label: "b2" });
        await page.getByLabel("Value", { exact: true }).fill("5");
        await save(page);
      });
      await expectLogs("every 60 s", "every 5 s");
      const untouched = await readField("b1", ".metadata.uid");
      await getOwner().doTask(async (page) => {
        await openApplication(page);
        await click(page, "Change INTERVAL for b2");
        await page.getByLabel("Value", { exact: true }).fill("7");
        await page.getByText("The pods on b2 restart. The others keep running.").waitFor();
        await save(page);
      });
      await expectLogs("every 60 s", "every 7 s");
      expect(await readField("b1", ".metadata.uid")).toBe(untouched);
    });

    it("changes the image, and undoes that", async () => {
      await getOwner().doTask(async (page) => {
        await openApplication(page);
        await click(page, `Change the image of ${name}`);
        await page.getByLabel("New image").fill("bramble/gauge:2");
        await save(page);
        await expectImage("bramble/gauge:2");
        await click(page, "Undo the change of the image");
        await save(page);
      });
      await expectImage("bramble/hello:1");
      await getOwner().doTask(async (page) => {
        await openApplication(page);
        await page.getByText("Revisions", { exact: true }).click();
        await page.getByRole("region", { name: "History" }).getByText("bramble/gauge:2 → bramble/hello:1").waitFor();
      });
    });
  });
}

function click(page: Page, button: string): Promise<void> {
  return page.getByRole("button", { name: button, exact: true }).click();
}

async function openApplication(page: Page): Promise<void> {
  await page.getByRole("link", { name: "Applications", exact: true }).first().click();
  await page.getByRole("link", { name, exact: true }).click();
}

async function save(page: Page): Promise<void> {
  await click(page, "Save");
  await page.getByRole("form", { name: "Save" }).waitFor({ state: "detached" });
}
