/** The page of boards, the dialogs for ticked boards, and a rollout to these boards. */
import type { Page } from "playwright-core";
import type { FixtureFleet } from "../fixture-fleet.ts";
import { createKiosk, sampleShops, sampleStages } from "../sample-shops.ts";

async function fill(fixture: FixtureFleet, boards: readonly string[]): Promise<void> {
  sampleShops(fixture, boards);
  await createKiosk(fixture, ["pi-2"]);
  const { body } = await fixture.https.fleet.get("/apis/apps/v1/namespaces/default/daemonsets/kiosk");
  sampleStages(fixture, boards, body.metadata.uid);
}

async function openPinForm(page: Page): Promise<void> {
  await page.getByLabel("Tick all").check();
  await page.getByRole("button", { name: "Pin", exact: true }).click();
  await page.getByLabel("Application").selectOption("kiosk");
  await page.getByRole("list", { name: "Effects" }).waitFor();
}

async function openStagesForm(page: Page): Promise<void> {
  await page.getByRole("button", { name: "Change the stages of kiosk" }).click();
  await page.getByLabel("Policy", { exact: true }).selectOption("New stages…");
  await page.getByText("will be created").first().waitFor();
}

export const boardListPages = [
  { name: "boards", hash: "#/boards", fill },
  { name: "boards-pin", hash: "#/boards", fill, prepare: openPinForm },
  { name: "rollout-stages", hash: "#/workloads/default/daemonsets/kiosk", fill, prepare: openStagesForm },
];
