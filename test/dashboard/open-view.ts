import type { Page } from "playwright-core";

const menuEntries = ["Fleet", "Boards", "Applications", "Attention", "Settings"];

/** Opens a page by the words of its link: from the menu, or else from Settings, which also has the unused ones. */
export async function openView(page: Page, name: string): Promise<void> {
  const menu = page.getByRole("navigation", { name: "Views" });
  if (menuEntries.includes(name)) return menu.getByRole("link", { name }).click();
  await menu.getByRole("link", { name: "Settings" }).click();
  await page.locator(".page-cards").getByRole("link", { name, exact: true }).click();
}
