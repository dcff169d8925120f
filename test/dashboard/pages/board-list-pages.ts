/** The page of boards, and the dialogs for ticked boards. */
import type { Page } from "playwright-core";
import type { FixtureFleet } from "../fixture-fleet.ts";
import { createKiosk, sampleShops } from "../sample-shops.ts";

async function fill(fixture: FixtureFleet, boards: readonly string[]): Promise<void> {
  sampleShops(fixture, boards);
  await createKiosk(fixture, ["pi-2"]);
}

async function openPinForm(page: Page): Promise<void> {
  await page.getByLabel("Tick all").check();
  await page.getByRole("button", { name: "Pin", exact: true }).click();
  await page.getByLabel("Application").selectOption("kiosk");
  await page.getByRole("list", { name: "Effects" }).waitFor();
}

export const boardListPages = [
  { name: "boards", hash: "#/boards", fill },
  { name: "boards-pin", hash: "#/boards", fill, prepare: openPinForm },
];
