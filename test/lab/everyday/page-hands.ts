import { expect } from "vitest";
import type { Owner } from "../dashboard-tasks/owner.ts";
import { nodeRedImage, postgresImage } from "../everyday-images.ts";
import type { Hands } from "./hands.ts";

export function pageHands({ page, url }: Owner): Hands {
  const field = (label: string) => page.getByLabel(label, { exact: true });
  const link = (name: string) => page.getByRole("link", { name, exact: true });
  const expectFit = async () =>
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(
      page.viewportSize()?.width ?? 0,
    );
  const press = async (name: string) => {
    await page.getByRole("button", { name, exact: true }).click();
    await expectFit();
  };
  const waitForPage = (name: string) => page.getByRole("heading", { name, level: 1, exact: true }).waitFor();
  const open = async (application: string) => {
    await page.goto(`${url}#/workloads`);
    await waitForPage("Applications");
    await link(application).click();
    await waitForPage(application);
  };
  const edit = async (application: string, change: () => Promise<void>) => {
    await open(application);
    await link("Edit").click();
    await change();
    await press("Save");
    await waitForPage(application);
  };
  const changeField = (application: string, label: string, from: string, to: string) =>
    edit(application, async () => {
      expect(await field(label).inputValue()).toBe(from);
      await field(label).fill(to);
    });
  const confirm = async (name: string, done: string) => {
    await page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
    await page.getByText(done).last().waitFor({ timeout: 120_000 });
  };
  return {
    async deployDatabase(password) {
      await page.goto(`${url}#/deploy`);
      await page.getByText("Paste a docker run line").click();
      const line = `$ docker run --name db \\\n  -e POSTGRES_PASSWORD='${password}' \\\n  -p 5432:5432 -d ${postgresImage}`;
      await field("docker run line").fill(line);
      await press("Fill in the form");
      await page.getByText("The form has everything of this line.").waitFor();
      await press("Deploy");
      await waitForPage("db");
    },
    async deployNodeRed(port) {
      await page.goto(`${url}#/deploy`);
      await field("Image").fill(nodeRedImage);
      await field("Name").fill("flows");
      await field("Port in the container").fill(String(port));
      await field("Port on the network").fill("1880");
      await press("Deploy");
      await waitForPage("flows");
    },
    async waitForVerdict(application, words) {
      await open(application);
      await page.locator(".head-verdict", { hasText: words }).waitFor({ timeout: 240_000 });
      await expectFit();
    },
    changePort: (application, from, to) => changeField(application, "Port in the container", `${from}`, `${to}`),
    changeImage: (application, from, to) => changeField(application, "Image", from, to),
    nameNodeRed: () => edit("flows", () => press("Use flows.local")),
    async editFile(application, file, change) {
      await open(application);
      await page.getByRole("link", { name: "Files of" }).click();
      await link(file).click();
      await field("Content").fill(change(await field("Content").inputValue()));
      await press("Save");
      await page.getByText(`${file} is saved.`).last().waitFor();
    },
    async undo(application) {
      await open(application);
      await press("Undo the last change");
      await confirm("Undo", `${application} returns to revision`);
    },
    async restart(application) {
      await open(application);
      await press("Restart");
      await confirm("Restart", `${application} is restarting.`);
    },
    async deleteWithData(application) {
      await open(application);
      await press("Delete");
      await page.getByLabel("Delete the data too").check();
      await confirm("Delete", `${application} is deleted.`);
    },
  };
}
